package muster.client;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import muster.client.internal.Faults;

/** Holds the seat or the tokens of one module, until it is closed. {@link Client#feature} makes one. */
public final class Feature implements AutoCloseable {
  private final String module;
  /** The child, or the parent if its grant has the module. */
  private final Client client;
  private final Runnable release;
  private final AtomicBoolean closed = new AtomicBoolean();

  Feature(String module, Client client, Runnable release) {
    this.module = module;
    this.client = client;
    this.release = release;
  }

  /** Whether the application may use the module now. It does not contact the server. */
  public boolean isValid() {
    return !reason().isPresent();
  }

  /** Why the feature is not valid, as {@link Client#reason}. Empty while it is valid. */
  public Optional<MusterException> reason() {
    return closed.get() ? Optional.of(closedFault()) : client.reasonFor(module);
  }

  /** Counts usage of the module, as {@link Client#add} does. */
  public void add(long count) {
    if (closed.get()) {
      throw closedFault();
    }
    client.add(module, count);
  }

  private static MusterException closedFault() {
    return Faults.of(Code.CLOSED, "this feature was closed");
  }

  /** Ends the feature. The last one of its module gives the seat back, as {@link Client#close()} does. */
  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      release.run();
    }
  }
}
