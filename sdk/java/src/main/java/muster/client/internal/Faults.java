package muster.client.internal;

import java.util.Arrays;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.wire.Answer;

/** Makes the errors that applications get: what happened, and what to do next. */
public final class Faults {
  static final String LARGER_QUOTA = "get a larger quota from the vendor";

  private Faults() {}

  /** An error of the SDK itself. */
  public static MusterException of(Code code, String text) {
    return new MusterException(code, text, remedy(code), "");
  }

  public static MusterException of(Code code, String text, Exception cause) {
    MusterException fault = of(code, text + ": " + cause.getMessage());
    fault.initCause(cause);
    return fault;
  }

  public static MusterException missing(String option) {
    return of(Code.BAD_OPTION, "the " + option + " is missing");
  }

  /** An error about a license item, "LicenseId/ItemId". */
  static MusterException about(String item, Code code, String text) {
    return new MusterException(code, text, remedy(code), item);
  }

  /** What a server has answered. */
  public static MusterException refusal(int code, String item) {
    String[] texts = Refusals.of(code);
    return new MusterException(code, texts[0], texts[1], item);
  }

  /** The same, worded by the cause that the server names [SOLD-2]. */
  static MusterException refusal(Answer answer) {
    return refusal(answer, Refusals.of(answer.code));
  }

  /** The same, with texts in place of the code's general ones. A cause that the server names still goes first. */
  static MusterException refusal(Answer answer, String[] narrowed) {
    String[] ofCause = texts(answer.code, answer.cause);
    boolean known = answer.cause != 0 && !Arrays.equals(ofCause, Refusals.UNKNOWN);
    String[] texts = known ? ofCause : narrowed;
    String text = texts[0].replace("{amount}", Long.toString(answer.amount));
    String remedy = texts[1].replace("{amount}", Long.toString(answer.amount));
    if (answer.nextPeriod != 0) {
      text += Refusals.NEXT_PERIOD[0] + Standing.lastDay(answer.nextPeriod + 1);
      remedy = Refusals.NEXT_PERIOD[1] + (known ? remedy : LARGER_QUOTA);
    }
    return new MusterException(answer.code, text, remedy, answer.itemName);
  }

  /** Why there is no grant after a revision has ended it. */
  static MusterException revoked() {
    String[] texts = texts(Code.SEAT_FREED.number, Answer.CAUSE_REVOKED);
    return new MusterException(Code.NO_GRANT, texts[0], texts[1], "");
  }

  private static String[] texts(int code, int cause) {
    return Refusals.of(100_000 * cause + code);
  }

  /** Whether an error says that no server was there that serves. */
  public static boolean isAway(MusterException error) {
    return error.code() == Code.UNREACHABLE || error.code() == Code.SERVER_BUSY || error.code() == Code.NOT_SERVING;
  }

  /** What usually helps. */
  public static String remedy(Code code) {
    switch (code) {
      case BAD_OPTION: return "correct the option";
      case BAD_COUNT: return "count from 1 to 1073741824 at once";
      case BAD_TIMEOUT: return "give a time from 0 to one day; 0 is the default of 10 seconds";
      case BAD_LICENSE_KEY: return "copy the license key again as a whole, or ask the operator for a new one";
      case NEWER_LICENSE_KEY: return "update the application";
      case BAD_VENDOR_KEY:
        return "pass the text of the vendor's public key file, whose name ends in .key.pub";
      case UNKNOWN_VENDOR_KEY: return "build the application with the vendor key that signed the license";
      case NOT_GENUINE: return "ask the vendor; the license server may have been tampered with";
      case BAD_DIRECTORY: return "give a directory on a local disk that this user may write to, or set XDG_STATE_HOME";
      case DISK_FAILED: return "free some space or repair the disk, and call again";
      case SPOOL_FULL: case CREDIT_USED: return Sentences.CREDIT_USED_REMEDY;
      case NEWER_FILES: return "update the application, or give it another directory";
      case TOO_MANY_PROCESSES: return "continue or end the stopped process";
      case COPIED:
        return "ask a person whether the other machine goes on, then open again with another choice for copies";
      case CLOSED: return "open a new client";
      case NO_GRANT: return Sentences.NO_GRANT_REMEDY;
      case GRANT_OVER: return Sentences.GRANT_ENDED_REMEDY;
      case NO_SUCH_MODULE: return Sentences.NO_MODULE_REMEDY;
      case UNREACHABLE: return "check the network and the addresses of the license key";
      case SERVER_BUSY: return "try again later";
      case SERVER_CLOCK: return "have the operator set the license server's clock right";
      default: return "report this to the maker of the application";
    }
  }
}
