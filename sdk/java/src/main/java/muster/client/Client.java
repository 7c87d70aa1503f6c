package muster.client;

import com.sun.jna.ptr.LongByReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One application on one device.
 *
 * <pre>{@code
 * Client client = Client.start(System.getenv("LICENSE_KEY"), VENDOR_KEY, "Reader");
 * client.add("QR", 1); // on disk when it returns, counted once
 * }</pre>
 *
 * <p>An application that wants to decide each step calls {@link #open} instead.
 *
 * <p>Every method may be called from every thread. Errors are {@link MusterException}s.
 */
public final class Client implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("muster");
  /** For calls without a time-out: 10 seconds. */
  private static final Duration DEFAULT = Duration.ZERO;
  private static final AtomicBoolean HOOKED = new AtomicBoolean();

  private final AtomicLong id;

  private Client(long id) {
    this.id = new AtomicLong(id);
  }

  /**
   * Licenses an application in one call. It checks in unless a stored grant is valid, renews and sends in the
   * background, and sends what waits when the JVM shuts down. The directory is one of the user for this product and
   * project. Problems of the background work go to the standard error, and to {@link #problem}.
   */
  public static Client start(String licenseKey, String vendorKey, String product) {
    return start(licenseKey, vendorKey, product, new Options());
  }

  /** Licenses an application in one call, with options. Their license key, vendor key and product are not read. */
  public static Client start(String licenseKey, String vendorKey, String product, Options options) {
    LongByReference id = new LongByReference();
    synchronized (options) { // it holds memory of the call
      call(error -> Native.LIBRARY.muster_start_client(licenseKey, vendorKey, product, options.fields, id, error));
    }
    finishAtShutdown();
    return new Client(id.getValue());
  }

  private static void finishAtShutdown() {
    if (HOOKED.getAndSet(true)) {
      return;
    }
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(Native.LIBRARY::muster_finish, "muster"));
    } catch (IllegalStateException shuttingDown) {
      // The client was started by another hook. The next run sends its usage.
    }
  }

  /** Tests each address of a license key step by step, for at most 10 seconds. It takes no seat and counts nothing. */
  public static Diagnosis check(String licenseKey) {
    return check(licenseKey, new Options(), DEFAULT);
  }

  /** Tests a license key for an application. What the options leave out fits any license. A failed step is no error. */
  public static Diagnosis check(String licenseKey, Options options, Duration timeout) {
    Native.Diagnosis found = new Native.Diagnosis();
    synchronized (options) { // it holds memory of the call
      call(error -> Native.LIBRARY.muster_check(licenseKey, options.fields, timeout.toMillis(), found, error));
    }
    return new Diagnosis(found);
  }

  /** Opens the directory. This does not connect. */
  public static Client open(Options options) {
    LongByReference id = new LongByReference();
    synchronized (options) { // it holds memory of the call
      call(error -> Native.LIBRARY.muster_open(options.fields, id, error));
    }
    return new Client(id.getValue());
  }

  /** Asks the server for a grant, for at most 10 seconds. */
  public Grant checkIn() {
    return checkIn(DEFAULT);
  }

  /** Asks the server for a grant. */
  public Grant checkIn(Duration timeout) {
    call(error -> Native.LIBRARY.muster_check_in(id.get(), timeout.toMillis(), error));
    return grant();
  }

  /** Whether the application may work now. It does not contact the server, and works offline. */
  public boolean isValid() {
    return Native.LIBRARY.muster_valid(id.get(), null) == 0;
  }

  /** Counts usage of a module, "" for none in particular. It is on disk when this returns, and is counted once. */
  public void add(String module, long count) {
    call(error -> Native.LIBRARY.muster_add(id.get(), module, count, error));
  }

  /** Sends what was added. Not needed after {@link #start()}. */
  public void send() {
    send(DEFAULT);
  }

  /** Sends what was added. */
  public void send(Duration timeout) {
    call(error -> Native.LIBRARY.muster_send(id.get(), timeout.toMillis(), error));
  }

  /** Renews the grant and sends usage in the background from now on. {@link #problem} tells what fails. */
  public void start() {
    call(error -> Native.LIBRARY.muster_start(id.get(), error));
  }

  /** Takes the oldest problem of the background work that was not read yet. */
  public Optional<MusterException> problem() {
    Native.Error error = new Native.Error();
    return Native.LIBRARY.muster_problem(id.get(), error) == 0 ? Optional.empty() : Optional.of(error.exception());
  }

  /** Sends what was added, and gives the device's seat back. */
  public void release() {
    release(DEFAULT);
  }

  /** Sends what was added, and gives the device's seat back. */
  public void release(Duration timeout) {
    call(error -> Native.LIBRARY.muster_release(id.get(), timeout.toMillis(), error));
  }

  /** Sends for at most 5 seconds, and closes. What could not be sent goes out in the next run. */
  @Override
  public void close() {
    try {
      close(Duration.ofSeconds(5));
    } catch (MusterException unsent) {
      LOG.log(System.Logger.Level.WARNING, "usage is kept on disk for the next run: " + unsent.getMessage());
    }
  }

  /** Sends for at most this long, zero not at all, and closes. An exception says that usage waits for the next run. */
  public void close(Duration sending) {
    long client = id.getAndSet(0);
    if (client != 0) {
      call(error -> Native.LIBRARY.muster_close(client, sending.toMillis(), error));
    }
  }

  /** The last grant, also one that is over. */
  public Grant grant() {
    Native.Grant grant = new Native.Grant();
    call(error -> Native.LIBRARY.muster_get_grant(id.get(), grant, error));
    List<String> modules = new ArrayList<>();
    byte[] name = new byte[256];
    for (int i = 0; i < grant.modules; i++) {
      int index = i;
      call(error -> Native.LIBRARY.muster_module(id.get(), index, name, name.length, error));
      modules.add(Native.text(name));
    }
    return new Grant(grant, Collections.unmodifiableList(modules));
  }

  /** What is known without asking the server. */
  public State state() {
    Native.State state = new Native.State();
    call(error -> Native.LIBRARY.muster_get_state(id.get(), state, error));
    return new State(state);
  }

  /** The version of the native library. */
  public static String version() {
    return Native.LIBRARY.muster_version();
  }

  private interface Call {
    int with(Native.Error error);
  }

  private static void call(Call function) {
    Native.Error error = new Native.Error();
    if (function.with(error) != 0) {
      throw error.exception();
    }
  }
}
