package muster.client;

/** Something is wrong. The message says what, and what to do. */
public final class MusterException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int number;
  private final String text;
  private final String remedy;
  private final String item;

  /** Makes an error, as tests of an application may want to. */
  public MusterException(Code code, String text, String remedy, String item) {
    this(code.number, text, remedy, item);
  }

  /** Makes an error by the number of its code. */
  public MusterException(int number, String text, String remedy, String item) {
    super(text + ": " + remedy);
    this.number = number;
    this.text = text;
    this.remedy = remedy;
    this.item = item;
  }

  /** To test for, such as {@link Code#LIMIT_EXCEEDED}. */
  public Code code() {
    return Code.of(number);
  }

  /** The code's number. */
  public int number() {
    return number;
  }

  /** What happened. */
  public String text() {
    return text;
  }

  /** What a person can do next. */
  public String remedy() {
    return remedy;
  }

  /** The license item that it is about, "LicenseId/ItemId", or "". */
  public String item() {
    return item;
  }
}
