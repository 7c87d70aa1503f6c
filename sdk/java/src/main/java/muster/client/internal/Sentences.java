// Written by "go test ./internal/sdkspec -update" from internal/sdkspec/sentences. Do not edit.
package muster.client.internal;

/** Constants that all SDKs share. */
public final class Sentences {
  /** This is the event after a new grant. */
  public static final String RENEWED =
      "the grant was renewed";
  /** This has the last day of the license and the last day of its grace. */
  public static final String IN_GRACE =
      "the license expired on %s; its last day of grace is %s";
  /** This is the event when the answer to a report has that flag. */
  public static final String QUOTA_USED_UP =
      "the license's quota is used up";
  /** This replaces the general text of LIMIT_EXCEEDED where the item is known to count seats. */
  public static final String SEATS_TAKEN =
      "all seats are taken";
  public static final String SEATS_TAKEN_REMEDY =
      "wait for a seat or tokens, have the operator free seats, or get a larger quota from the vendor";
  /** This has the position, from 1. */
  public static final String QUEUED =
      "this device waits for a seat, at position %s of the queue";
  /** This is for a client that is not valid while it is in the queue. */
  public static final String QUEUED_REMEDY =
      "wait until a seat is free; the application then takes it";
  /** This has the seconds waited and the last position. */
  public static final String NO_SEAT_CAME_FREE =
      "no seat came free within %s s; this device was at position %s of the queue";
  /** This has the text of a mismatch, and the value that the application asked for. */
  public static final String PASSED =
      "%s; the application passed \"%s\"";
  /** This replaces the text of a mismatch if the application left the option out. It has the option's name. */
  public static final String NOT_PASSED =
      "the application passed no %s, but the license needs one";
  public static final String NOT_PASSED_REMEDY =
      "pass the %s in the application's options";
  /** This is that name for the day of the release. */
  public static final String RELEASED_OPTION =
      "\"released\" day";
  /** This is the remedy of VALIDATION_MISMATCH for an application that names no value. It has the name. */
  public static final String ALLOW_PROCESS =
      "have the operator add the process name \"%s\" to the project";
  /** This follows a check that has passed without a validation value. */
  public static final String NAME_NOT_TESTED =
      "Not tested: only some process names, application ids or domains are served. Give yours as the validation value.";
  /** This is the remedy for files that belong to another user. It has the directory. */
  public static final String OWN_DIRECTORY =
      "if the program ran as root before, run: sudo chown -R $USER '%s'";
  /** This is the remedy for a directory on a read-only file system. */
  public static final String READ_ONLY_REMEDY =
      "put the directory, or XDG_STATE_HOME, on a disk that can be written and outlasts a restart";
  /** This is the error of root in a user's home. */
  public static final String OTHERS_LINK =
      "root does not follow another user's link";
  public static final String OTHERS_LINK_REMEDY =
      "remove it, or run the program as that user";
  /** This is the reason before the first check-in, and after a release. */
  public static final String NO_GRANT =
      "nothing was granted yet";
  public static final String NO_GRANT_REMEDY =
      "check in first";
  /** This is the reason after the operator has freed the seat, and a check-in was refused. */
  public static final String SEAT_FREED =
      "the operator freed this device's seat, and the license server gave it no new one";
  public static final String SEAT_FREED_REMEDY =
      "ask the operator for a seat, and check in again";
  /** This is the reason after another process of the directory has ended the grant. */
  public static final String GRANT_TAKEN =
      "another program of this device gave the seat back";
  /** This has the moment, as in 2027-03-01 12:00:00. */
  public static final String GRANT_ENDED =
      "the grant ended at %s UTC";
  public static final String GRANT_ENDED_REMEDY =
      "check in again";
  /** This has the last day. */
  public static final String LICENSE_ENDED =
      "the license ended on %s";
  public static final String LICENSE_ENDED_REMEDY =
      "have the operator import a renewed license file";
  /** This is the reason while nothing is left of the credit. */
  public static final String CREDIT_USED =
      "the device has used all that was set aside for it";
  public static final String CREDIT_USED_REMEDY =
      "connect to the license server, and send the waiting usage";
  /** This is the reason in a directory that was copied or moved. */
  public static final String OTHER_MACHINE =
      "the grant was given to another machine";
  public static final String OTHER_MACHINE_REMEDY =
      "check in: this machine needs a grant of its own";
  /** This has the names of the facts. Without them, the machine can't be told from another one. */
  public static final String FACTS_UNREADABLE =
      "the license is bound to this machine's %s, which can't be read now";
  public static final String FACTS_UNREADABLE_REMEDY =
      "let the application read the machine's ids, or run it as it ran when it was licensed";
  /** This has the last day. */
  public static final String DEVICE_LICENSE_ENDED =
      "the device license ended on %s";
  /** This is added while the clock is before the license's end. It has the latest day and the clock's day. */
  public static final String CLOCK_WAS_AHEAD =
      "this device's clock has shown %s, and now shows %s";
  public static final String CLOCK_WAS_AHEAD_REMEDY =
      "if the clock was ahead, have the license reissued for this code; it takes no second seat";
  /** This explains a device license for another device whose mark is that of this machine. */
  public static final String OTHER_DIRECTORY =
      "it is for this machine, but the application's directory is new or another one";
  /** This is the reason while it has no uses left. */
  public static final String DEVICE_LICENSE_USED_UP =
      "the device license has no uses left";
  /** This follows a count for a module that the grant lacks. */
  public static final String NO_MODULE_REMEDY =
      "count through a feature of this module, or ask for the module at the start";
  /** This has the limit. */
  public static final String TOO_MANY_FEATURES =
      "a client holds at most %s features";
  public static final String TOO_MANY_FEATURES_REMEDY =
      "close a feature first";
  /** This is the error of a client that the application has opened step by step. */
  public static final String FEATURE_NEEDS_START =
      "only a client that was started in one call has features";
  public static final String FEATURE_NEEDS_START_REMEDY =
      "call start instead of open";
  /** This is the error for an empty name. */
  public static final String FEATURE_UNNAMED =
      "the feature's module is missing";
  public static final String FEATURE_UNNAMED_REMEDY =
      "name it as the license does";
  /** This is the problem of a program that ends without an answer from a server. */
  public static final String UNSENT =
      "usage is kept on disk for the next run";
  /** This follows the remedy of UNREACHABLE while the client is valid. */
  public static final String WORK_GOES_ON =
      "work goes on while the grant is valid";
  /** This follows a release beyond the license's FreeCap. Its code is LIMIT_EXCEEDED. */
  public static final String SEAT_KEPT =
      "the seat stays taken until its grant would have ended, as too many were freed in 30 days";
  public static final String SEAT_KEPT_REMEDY =
      "have the operator free it later, or as soon as the vendor has raised FreeCap";
  /** This has the path. The running program has written its state back. */
  public static final String DIRECTORY_DELETED =
      "%s was deleted, and this program wrote its state back; other usage in it is lost";
  public static final String DIRECTORY_DELETED_REMEDY =
      "keep cleaning tools away from this directory";
  /** This is the error of a start without a code, if none is kept. */
  public static final String CODE_MISSING =
      "no activation code was entered";
  public static final String CODE_MISSING_REMEDY =
      "enter the code from your purchase";
  /** This is for a text without an intact code. Its remedy has the portal's address. */
  public static final String CODE_MISTYPED =
      "the activation code has a typing fault";
  public static final String CODE_MISTYPED_REMEDY =
      "copy it again from your email, or ask for it at %s";
  /** This is for an application that gets a code and has no portal. */
  public static final String CODE_NEEDS_PORTAL =
      "this is an activation code, and the application names no portal to ask for its license key";
  /** This has the portal's address. */
  public static final String PORTAL_AWAY =
      "the activation server %s does not answer";
  public static final String PORTAL_AWAY_REMEDY =
      "connect to the internet, and try again";
  /** This has the portal's address. The code is a secret, so it goes to no other address. */
  public static final String PORTAL_REDIRECTS =
      "the activation server %s redirects";
  public static final String PORTAL_REDIRECTS_REMEDY =
      "update the program, or try another network";
  /** This has the error of a start with the license key or device license that was entered last. */
  public static final String KEPT_KEY_FAILS =
      "the license that was entered last does not work (%s)";
  public static final String KEPT_KEY_FAILS_REMEDY =
      "try again, or enter a new one";
  /** This follows SeatsTaken. It has the buyer's page. */
  public static final String BUYER_SEATS_REMEDY =
      "free a device at %s";
  /** This follows SeatKept. */
  public static final String BUYER_SEAT_KEPT_REMEDY =
      "ask the vendor to free it";
  /** This follows any other refusal. It has the buyer's page. */
  public static final String BUYER_REMEDY =
      "see your license at %s";
  /** This is for a license with seats and uses: the refusal does not say which are gone. */
  public static final String BUYER_SEATS_OR_QUOTA =
      "all seats are taken, or the quota is used up";
  public static final String BUYER_DEVICE_FREED =
      "this device was removed from the license";
  public static final String BUYER_NOT_ACCEPTED =
      "the license server does not accept this license now";
  public static final String BUYER_OTHER_PRODUCT =
      "the license is not for this product";
  public static final String BUYER_NO_MODULES =
      "the license does not have the modules that this program needs";
  public static final String BUYER_EXPIRED =
      "the license has expired";
  public static final String BUYER_REVOKED =
      "the license is no longer valid";
  public static final String BUYER_SUSPENDED =
      "the license is suspended";
  public static final String BUYER_NOT_ALLOWED =
      "this user or device may not use the license";
  public static final String BUYER_TOO_MANY_MACHINES =
      "this user has the license on too many computers";

  private Sentences() {}
}
