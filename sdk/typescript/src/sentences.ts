// Written by "go test ./internal/sdkspec -update" from internal/sdkspec/sentences. Do not edit.

/** This is the event after a new grant. */
export const RENEWED = "the grant was renewed";
/** This has the last day of the license and the last day of its grace. */
export const IN_GRACE = (a: string | number, b: string | number): string =>
  `the license expired on ${a}; its last day of grace is ${b}`;
/** This is the event when the answer to a report has that flag. */
export const QUOTA_USED_UP = "the license's quota is used up";
/** This replaces the general text of LIMIT_EXCEEDED where the item is known to count seats. */
export const SEATS_TAKEN = "all seats are taken";
export const SEATS_TAKEN_REMEDY = "wait for a seat or tokens, have the operator free seats, or get a larger quota from the vendor";
/** This has the position, from 1. */
export const QUEUED = (a: string | number): string =>
  `this device waits for a seat, at position ${a} of the queue`;
/** This is for a client that is not valid while it is in the queue. */
export const QUEUED_REMEDY = "wait until a seat is free; the application then takes it";
/** This has the seconds waited and the last position. */
export const NO_SEAT_CAME_FREE = (a: string | number, b: string | number): string =>
  `no seat came free within ${a} s; this device was at position ${b} of the queue`;
/** This has the text of a mismatch, and the value that the application asked for. */
export const PASSED = (a: string | number, b: string | number): string =>
  `${a}; the application passed "${b}"`;
/** This replaces the text of a mismatch if the application left the option out. It has the option's name. */
export const NOT_PASSED = (a: string | number): string =>
  `the application passed no ${a}, but the license needs one`;
export const NOT_PASSED_REMEDY = (a: string | number): string =>
  `pass the ${a} in the application's options`;
/** This is that name for the day of the release. */
export const RELEASED_OPTION = "\"released\" day";
/** This is the remedy of VALIDATION_MISMATCH for an application that names no value. It has the name. */
export const ALLOW_PROCESS = (a: string | number): string =>
  `have the operator add the process name "${a}" to the project`;
/** This follows a check that has passed without a validation value. */
export const NAME_NOT_TESTED = "Not tested: only some process names, application ids or domains are served. Give yours as the validation value.";
/** This is the remedy for files that belong to another user. It has the directory. */
export const OWN_DIRECTORY = (a: string | number): string =>
  `if the program ran as root before, run: sudo chown -R $USER '${a}'`;
/** This is the remedy for a directory on a read-only file system. */
export const READ_ONLY_REMEDY = "put the directory, or XDG_STATE_HOME, on a disk that can be written and outlasts a restart";
/** This is the error of root in a user's home. */
export const OTHERS_LINK = "root does not follow another user's link";
export const OTHERS_LINK_REMEDY = "remove it, or run the program as that user";
/** This is the reason before the first check-in, and after a release. */
export const NO_GRANT = "nothing was granted yet";
export const NO_GRANT_REMEDY = "check in first";
/** This is the reason after the operator has freed the seat, and a check-in was refused. */
export const SEAT_FREED = "the operator freed this device's seat, and the license server gave it no new one";
export const SEAT_FREED_REMEDY = "ask the operator for a seat, and check in again";
/** This is the reason after another process of the directory has ended the grant. */
export const GRANT_TAKEN = "another program of this device gave the seat back";
/** This has the moment, as in 2027-03-01 12:00:00. */
export const GRANT_ENDED = (a: string | number): string =>
  `the grant ended at ${a} UTC`;
export const GRANT_ENDED_REMEDY = "check in again";
/** This has the last day. */
export const LICENSE_ENDED = (a: string | number): string =>
  `the license ended on ${a}`;
export const LICENSE_ENDED_REMEDY = "have the operator import a renewed license file";
/** This is the reason while nothing is left of the credit. */
export const CREDIT_USED = "the device has used all that was set aside for it";
export const CREDIT_USED_REMEDY = "connect to the license server, and send the waiting usage";
/** This is the reason in a directory that was copied or moved. */
export const OTHER_MACHINE = "the grant was given to another machine";
export const OTHER_MACHINE_REMEDY = "check in: this machine needs a grant of its own";
/** This has the names of the facts. Without them, the machine can't be told from another one. */
export const FACTS_UNREADABLE = (a: string | number): string =>
  `the license is bound to this machine's ${a}, which can't be read now`;
export const FACTS_UNREADABLE_REMEDY = "let the application read the machine's ids, or run it as it ran when it was licensed";
/** This has the last day. */
export const DEVICE_LICENSE_ENDED = (a: string | number): string =>
  `the device license ended on ${a}`;
/** This is added while the clock is before the license's end. It has the latest day and the clock's day. */
export const CLOCK_WAS_AHEAD = (a: string | number, b: string | number): string =>
  `this device's clock has shown ${a}, and now shows ${b}`;
export const CLOCK_WAS_AHEAD_REMEDY = "if the clock was ahead, have the license reissued for this code; it takes no second seat";
/** This explains a device license for another device whose mark is that of this machine. */
export const OTHER_DIRECTORY = "it is for this machine, but the application's directory is new or another one";
/** This is the reason while it has no uses left. */
export const DEVICE_LICENSE_USED_UP = "the device license has no uses left";
/** This follows a count for a module that the grant lacks. */
export const NO_MODULE_REMEDY = "count through a feature of this module, or ask for the module at the start";
/** This has the limit. */
export const TOO_MANY_FEATURES = (a: string | number): string =>
  `a client holds at most ${a} features`;
export const TOO_MANY_FEATURES_REMEDY = "close a feature first";
/** This is the error of a client that the application has opened step by step. */
export const FEATURE_NEEDS_START = "only a client that was started in one call has features";
export const FEATURE_NEEDS_START_REMEDY = "call start instead of open";
/** This is the error for an empty name. */
export const FEATURE_UNNAMED = "the feature's module is missing";
export const FEATURE_UNNAMED_REMEDY = "name it as the license does";
/** This is the problem of a program that ends without an answer from a server. */
export const UNSENT = "usage is kept on disk for the next run";
/** This follows the remedy of UNREACHABLE while the client is valid. */
export const WORK_GOES_ON = "work goes on while the grant is valid";
/** This follows a release beyond the license's FreeCap. Its code is LIMIT_EXCEEDED. */
export const SEAT_KEPT = "the seat stays taken until its grant would have ended, as too many were freed in 30 days";
export const SEAT_KEPT_REMEDY = "have the operator free it later, or as soon as the vendor has raised FreeCap";
/** This has the path. The running program has written its state back. */
export const DIRECTORY_DELETED = (a: string | number): string =>
  `${a} was deleted, and this program wrote its state back; other usage in it is lost`;
export const DIRECTORY_DELETED_REMEDY = "keep cleaning tools away from this directory";
/** This is the error of a start without a code, if none is kept. */
export const CODE_MISSING = "no activation code was entered";
export const CODE_MISSING_REMEDY = "enter the code from your purchase";
/** This is for a text without an intact code. Its remedy has the portal's address. */
export const CODE_MISTYPED = "the activation code has a typing fault";
export const CODE_MISTYPED_REMEDY = (a: string | number): string =>
  `copy it again from your email, or ask for it at ${a}`;
/** This is for an application that gets a code and has no portal. */
export const CODE_NEEDS_PORTAL = "this is an activation code, and the application names no portal to ask for its license key";
/** This has the portal's address. */
export const PORTAL_AWAY = (a: string | number): string =>
  `the activation server ${a} does not answer`;
export const PORTAL_AWAY_REMEDY = "connect to the internet, and try again";
/** This has the portal's address. The code is a secret, so it goes to no other address. */
export const PORTAL_REDIRECTS = (a: string | number): string =>
  `the activation server ${a} redirects`;
export const PORTAL_REDIRECTS_REMEDY = "update the program, or try another network";
/** This has the error of a start with the license key or device license that was entered last. */
export const KEPT_KEY_FAILS = (a: string | number): string =>
  `the license that was entered last does not work (${a})`;
export const KEPT_KEY_FAILS_REMEDY = "try again, or enter a new one";
/** This follows SeatsTaken. It has the buyer's page. */
export const BUYER_SEATS_REMEDY = (a: string | number): string =>
  `free a device at ${a}`;
/** This follows SeatKept. */
export const BUYER_SEAT_KEPT_REMEDY = "ask the vendor to free it";
/** This follows any other refusal. It has the buyer's page. */
export const BUYER_REMEDY = (a: string | number): string =>
  `see your license at ${a}`;
/** This is for a license with seats and uses: the refusal does not say which are gone. */
export const BUYER_SEATS_OR_QUOTA = "all seats are taken, or the quota is used up";
export const BUYER_DEVICE_FREED = "this device was removed from the license";
export const BUYER_NOT_ACCEPTED = "the license server does not accept this license now";
export const BUYER_OTHER_PRODUCT = "the license is not for this product";
export const BUYER_NO_MODULES = "the license does not have the modules that this program needs";
export const BUYER_EXPIRED = "the license has expired";
export const BUYER_REVOKED = "the license is no longer valid";
export const BUYER_SUSPENDED = "the license is suspended";
export const BUYER_NOT_ALLOWED = "this user or device may not use the license";
export const BUYER_TOO_MANY_MACHINES = "this user has the license on too many computers";
