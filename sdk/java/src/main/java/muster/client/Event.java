package muster.client;

/** A change of the license that an application may want to show. See {@link Client#addListener}. */
public final class Event {
  /** What has happened. Each comes once, when its condition begins. */
  public enum Kind {
    /** A check-in has replaced an earlier grant, or brought one after {@link #ENDED} or a refusal. */
    RENEWED,
    /** The license has expired, and serves its days of grace. */
    IN_GRACE,
    /** The grant's time is over, or the device has lost a seat that the operator freed or another program returned. */
    ENDED,
    /** The device's credit or the license's quota is used up. */
    USED_UP,
    /** The background work waits for a seat that was lost. It comes with each new position. */
    QUEUED
  }

  /** To test for. */
  public final Kind kind;
  /** A sentence for people. */
  public final String text;
  /** The position in the server's queue, from 1; 0 unless the kind is {@link Kind#QUEUED}. */
  public final int position;

  /** Makes an event, as tests of an application may want to. */
  public Event(Kind kind, String text) {
    this(kind, text, 0);
  }

  /** Makes an event with a position in the queue. */
  public Event(Kind kind, String text, int position) {
    this.kind = kind;
    this.text = text;
    this.position = position;
  }

  @Override
  public String toString() {
    return kind + ": " + text;
  }
}
