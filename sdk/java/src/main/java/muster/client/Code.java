package muster.client;

/** What is wrong. Codes from 100 on are answers of the license server. All SDKs have the same codes. */
public enum Code {
  OK(0),
  NULL_ARGUMENT(1),
  STRUCT_SIZE(2),
  NOT_UTF8(3),
  BAD_OPTION(4),
  BAD_COUNT(5),
  BAD_TIMEOUT(6),
  BAD_LICENSE_KEY(10),
  NEWER_LICENSE_KEY(11),
  BAD_VENDOR_KEY(12),
  UNKNOWN_VENDOR_KEY(13),
  NOT_GENUINE(14),
  /** The activation code is missing, mistyped or unknown: ask the user for it. */
  BAD_CODE(15),
  BAD_DIRECTORY(20),
  DISK_FAILED(21),
  SPOOL_FULL(22),
  NEWER_FILES(23),
  TOO_MANY_PROCESSES(24),
  COPIED(25),
  CLOSED(30),
  FORKED(31),
  NO_GRANT(40),
  GRANT_OVER(41),
  NO_SUCH_MODULE(42),
  CREDIT_USED(43),
  UNREACHABLE(50),
  SERVER_BUSY(51),
  SERVER_CLOCK(52),
  INTERNAL(99),
  NOT_SERVING(100),
  NO_SUCH_PROJECT(101),
  WRONG_PASSWORD(102),
  DOMAIN_MISMATCH(103),
  NOTHING_FITS(104),
  BAD_PROJECT_ID(105),
  PRODUCT_MISMATCH(106),
  VERSION_MISMATCH(107),
  DEPLOYMENT_MISMATCH(108),
  EDITION_MISMATCH(109),
  EXPIRED(111),
  NOT_YET_EFFECTIVE(112),
  INVALID_ITEM(113),
  VALIDATION_MISMATCH(114),
  CHARGE_WAY_MISMATCH(115),
  LIMIT_EXCEEDED(120),
  NO_DEFAULT_PROJECT(121),
  PROJECT_OF_OTHER(122),
  NO_PROJECT_GIVEN(123),
  REQUIREMENT_MISSING(124),
  UPDATES_ENDED(125),
  BORROW_NOT_LICENSED(126),
  BORROW_TOO_LONG(127),
  MORE_THAN_QUOTA(130),
  TOO_MANY_MACHINES(131),
  CLONE(151),
  SEAT_FREED(160),
  CLIENT_BLOCKED(161),
  PROJECT_DISABLED(162),
  BORROW_FORBIDDEN(163),
  NOT_ALLOWED(164),
  /** Of a newer server; {@link MusterException#number()} tells it. */
  UNKNOWN(-1);

  /** The number, which never changes its meaning. */
  public final int number;

  Code(int number) {
    this.number = number;
  }

  static Code of(int number) {
    for (Code code : values()) {
      if (code.number == number) {
        return code;
      }
    }
    return UNKNOWN;
  }
}
