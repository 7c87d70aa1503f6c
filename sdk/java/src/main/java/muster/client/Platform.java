package muster.client;

import java.nio.file.Path;
import java.util.List;

/** What the SDK needs of the system. It knows Linux, Windows and macOS; the library for Android brings its own. */
public interface Platform {
  /** Milliseconds since the machine was started. Nobody can set this clock. */
  long bootMillis();

  /** Whether {@link #bootMillis} goes on while the machine sleeps. */
  boolean countsSleep();

  /** A text that differs with each start of the machine; "" if there is none. */
  String bootId();

  /**
   * What tells this machine from others: the system's id, the processor, the board and a network card; "" for what is
   * not known. Only digests of them are stored and sent.
   */
  List<String> facts();

  /** What people call this machine: the default label. */
  String name();

  /** The folder below which applications keep their state for this user and machine. */
  Path stateHome();
}
