package muster.client.internal.net;

import muster.client.Code;

/** One address does not serve now. Another one may, or the same one later. */
public final class Setback extends Exception {
  private static final long serialVersionUID = 1;

  /** The steps on the way to a license, in their order. */
  public enum Step { NAME, TCP, CERTIFICATE, HTTP, HANDSHAKE, PROJECT, QUOTA }

  static final String ASK_FOR_KEY = "ask the operator whether this address is still right";

  public final Step step;
  public final String remedy;
  /** What the application gets if all addresses fail like this. */
  Code code = Code.UNREACHABLE;
  /** Milliseconds to wait at least. */
  long retryAfter;
  /** The host and port of the node of a cluster that serves, if the server named it. */
  String servedAt = "";

  Setback(Step step, String what, String remedy, Throwable cause) {
    super(what, cause);
    this.step = step;
    this.remedy = remedy;
  }

  public boolean notServing() {
    return code == Code.NOT_SERVING;
  }
}
