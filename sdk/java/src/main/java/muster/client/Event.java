package muster.client;

/** A change of the license that an application may want to show. See {@link Client#addListener}. */
public final class Event {
  /** What has happened. Each comes once, when its condition begins. */
  public enum Kind {
    /** A check-in has replaced an earlier grant. */
    RENEWED,
    /** The license has expired, and serves its days of grace. */
    IN_GRACE,
    /** The grant's time is over, or the device has lost a seat that the operator freed. */
    ENDED,
    /** The device's credit or the license's quota is used up. */
    USED_UP
  }

  /** To test for. */
  public final Kind kind;
  /** A sentence for people. */
  public final String text;

  /** Makes an event, as tests of an application may want to. */
  public Event(Kind kind, String text) {
    this.kind = kind;
    this.text = text;
  }

  @Override
  public String toString() {
    return kind + ": " + text;
  }
}
