package muster.client.internal;

/** Calls of the SDK end by their time-out or by closing the client. An interrupt is kept for the application. */
public final class Waits {
  private Waits() {}

  /** Something that waits, and that may be tried again. */
  public interface Wait<T, E extends Exception> {
    T run() throws E, InterruptedException;
  }

  public static <T, E extends Exception> T despiteInterrupts(Wait<T, E> wait) throws E {
    boolean interrupted = Thread.interrupted();
    try {
      while (true) {
        try {
          return wait.run();
        } catch (InterruptedException e) {
          interrupted = true;
          Thread.interrupted(); // a channel leaves the flag set
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
