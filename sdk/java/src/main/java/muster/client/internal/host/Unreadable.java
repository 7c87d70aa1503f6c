package muster.client.internal.host;

import muster.client.Code;
import muster.client.MusterException;

/** The machine has ids, but the programs that read them have failed. That does not make it another machine. */
public final class Unreadable extends Exception {
  private static final long serialVersionUID = 1;

  private final String programs;

  Unreadable(String why, String programs) {
    super("this machine's ids can't be read (" + why + ")");
    this.programs = programs;
  }

  /** The error for the application. The consequence says what fails without the ids. */
  public MusterException asError(Code code, String consequence, String item) {
    return new MusterException(code, consequence + ", because " + getMessage(),
        "ask the administrator to let this application run " + programs, item);
  }
}
