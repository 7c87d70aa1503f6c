package muster.client;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.logging.Logger;
import muster.client.internal.Background;
import muster.client.internal.Check;
import muster.client.internal.Entered;
import muster.client.internal.Events;
import muster.client.internal.Faults;
import muster.client.internal.Problems;
import muster.client.internal.Repeats;
import muster.client.internal.Sentences;
import muster.client.internal.Session;
import muster.client.internal.Setup;
import muster.client.internal.Standing;
import muster.client.internal.Start;
import muster.client.internal.Threads;
import muster.client.internal.Timing;
import muster.client.internal.Waiter;
import muster.client.internal.net.Call;
import muster.client.internal.wire.ActivationCode;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Line;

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
 * <p>Every method may be called from every thread. Errors are {@link MusterException}s. A time-out of zero is the
 * default of 10 seconds.
 */
public final class Client implements AutoCloseable {
  private static final String VERSION = "1.4.0-dev";
  /** How long the end of a program waits for the server [SDK-7]. */

  final Repeats repeats = new Repeats(System::nanoTime);
  final List<Adder> adders = new CopyOnWriteArrayList<>();
  private final Session session;
  private final Events events;
  private final Problems problems;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Threads threads = new Threads();
  private volatile Background background;
  private volatile Thread shutdownHook;
  /** The JVM is shutting down, and adders have written their sums for the last time. */
  private volatile boolean finished;
  private ScheduledExecutorService timer;
  private Future<?> watch;
  /** Finds a deleted directory, also while the background work waits for a server. */
  private Future<?> lookout;
  /** A release has stopped the background work, which goes on with the next grant. */
  private volatile boolean paused;
  /** Null unless the client was started in one call. */
  private volatile Features features;

  private Client(Session session, Problems problems) {
    this.problems = problems;
    this.session = session;
    events = new Events(session);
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
    return start(licenseKey, vendorKey, product, options, new Problems(!options.quiet), start -> { });
  }

  private static Client start(String licenseKey, String vendorKey, String product, Options options, Problems problems,
      Consumer<Start> onBegin) {
    long wait = millis(options.startTimeout);
    Call whole = new Call(wait, wait);
    Entered entered = options.entered(licenseKey, vendorKey, product, whole);
    Setup setup = options.toStart(entered, vendorKey, product);
    Start start = new Start(setup, entered, problems, options.waitForSeat, options.onPosition);
    onBegin.accept(start);
    Client client = new Client(start.run(wait, whole), problems);
    if (!client.session.damage().isEmpty()) {
      client.problems.accept(new MusterException(Code.DISK_FAILED, client.session.damage(), "check the disk", ""));
    }
    client.problems.warnOfGrace(client.standing());
    client.session.releasesAtEnd = !options.keepSeat;
    Options kept = options.copy();
    boolean hosted = entered.hosted() != null; // the start has kept the activation code
    String key = hosted ? "" : entered.licenseKey();
    client.features = new Features(
        (module, begun) -> start(key, vendorKey, product, kept.forFeature(module, hosted), problems, begun));
    client.start();
    client.finishAtShutdown();
    return client;
  }

  /** The client stays open, so other shutdown hooks can still count. */
  private synchronized void finishAtShutdown() {
    if (shutdownHook != null) {
      return;
    }
    shutdownHook = new Thread(() -> {
      finished = true;
      try {
        finish(Adder::flush, session::end);
      } catch (MusterException e) {
        if (!borrows() || !Faults.isAway(e)) {
          problems.accept(e);
        }
      }
    }, "muster exit");
    try {
      Runtime.getRuntime().addShutdownHook(shutdownHook);
    } catch (IllegalStateException shuttingDown) {
      finished = true; // the client was started by another hook; the next run sends its usage
    }
  }

  /** While a borrowed grant lasts, a server that is away is no problem. */
  private boolean borrows() {
    try {
      return standing().borrows();
    } catch (MusterException closedOrUnreadable) {
      return false;
    }
  }

  /** The code for which a device license is issued, with the default directory. It needs no key and no network. */
  public static DeviceCode deviceCode(String product) {
    return deviceCode(product, new Options());
  }

  /**
   * The code for which a device license is issued. Give it the same directory and client UUID as the start: the
   * directory holds the device's identity, and is made if it is missing.
   */
  public static DeviceCode deviceCode(String product, Options options) {
    String code = options.toDeviceCode(product).deviceCode();
    return new DeviceCode(code, code);
  }

  /** The code of this client's device. */
  public DeviceCode deviceCode() {
    String code = session.deviceCode();
    return new DeviceCode(code, code);
  }

  /** Tests each address of a license key step by step, for at most 10 seconds. It takes no seat and counts nothing. */
  public static Diagnosis check(String licenseKey) {
    return check(licenseKey, new Options(), Duration.ZERO);
  }

  /** Tests a license key for an application. What the options leave out fits any license. A failed step is no error. */
  public static Diagnosis check(String licenseKey, Options options, Duration timeout) {
    long millis = millis(timeout);
    Setup setup = options.toCheck(licenseKey, new Call(millis, 0));
    return setup.hasDeviceLicense() ? DeviceCheck.of(setup, options) : new Diagnosis(Check.all(setup, millis));
  }

  /** Opens the directory. This does not connect. */
  public static Client open(Options options) {
    Problems problems = new Problems(false);
    return new Client(new Session(options.toOpen(), problems), problems);
  }

  /** Asks the server for a grant, for at most 10 seconds. */
  public Grant checkIn() {
    return checkIn(Duration.ZERO);
  }

  /** Asks the server for a grant. */
  public Grant checkIn(Duration timeout) {
    return checkIn(timeout, Duration.ZERO, null);
  }

  /**
   * Asks the server for a grant, and waits in its queue if all seats are taken. When that time is over, the code is
   * {@link Code#LIMIT_EXCEEDED}. Closing the client or interrupting the thread ends the wait with {@link Code#CLOSED}.
   * Once such a call has got a seat, the background work waits in the queue whenever the seat is lost.
   *
   * @param timeout for the first try to reach a server; further ones follow until waitForSeat is over
   * @param onPosition gets the position in the queue, from 1, whenever it changes; it may be null
   */
  public Grant checkIn(Duration timeout, Duration waitForSeat, IntConsumer onPosition) {
    talk(timeout, new Waiter(session, waitForSeat, onPosition, problems)::checkIn);
    return resume();
  }

  /**
   * Takes the seat or the tokens of a module, until the feature or this client is closed.
   *
   * <pre>{@code
   * try (Feature cfd = client.feature("CFD")) {
   *   solve();
   * }
   * }</pre>
   *
   * <p>It asks with the options of the start, and so may wait for a seat; closing this client or interrupting the
   * thread ends that wait. Features of one module share one seat. A module that this client's own grant has needs no
   * further seat, and a client holds up to 64 others.
   */
  public Feature feature(String module) {
    if (features == null) {
      throw new MusterException(
          Code.BAD_OPTION, Sentences.FEATURE_NEEDS_START, Sentences.FEATURE_NEEDS_START_REMEDY, "");
    } else if (Options.text(module).isEmpty()) {
      throw new MusterException(Code.BAD_OPTION, Sentences.FEATURE_UNNAMED, Sentences.FEATURE_UNNAMED_REMEDY, "");
    }
    return reasonFor(module).isPresent() ? features.open(module) : new Feature(module, this, () -> { });
  }

  /** Why the application may not use a module under this client's grant. */
  Optional<MusterException> reasonFor(String module) {
    try {
      Standing standing = standing();
      if (standing.valid()) {
        standing.checkModule(module);
      }
      return Optional.ofNullable(standing.reason());
    } catch (MusterException e) {
      return Optional.of(e);
    }
  }

  /** Borrows the seat until the end of a day in UTC, see {@link #borrow(Instant, Duration)}. */
  public Grant borrow(LocalDate lastDay) {
    return borrow(lastDay.plusDays(1).atStartOfDay(ZoneOffset.UTC).toInstant());
  }

  /** Borrows the seat until a moment, see {@link #borrow(Instant, Duration)}. */
  public Grant borrow(Instant until) {
    return borrow(until, Duration.ZERO);
  }

  /**
   * Keeps the seat without a server until a moment. The license has to allow that. After a refusal the client keeps the
   * grant that it has. {@link #release()} returns the seat earlier.
   */
  public Grant borrow(Instant until, Duration timeout) {
    if (until.getEpochSecond() < 1) {
      throw Faults.of(Code.BAD_OPTION, "a seat can't be borrowed until " + until);
    }
    talk(timeout, call -> session.borrow(call, until.getEpochSecond(), problems));
    return resume();
  }

  /** Returns the grant that a call has brought, and lets the background work renew it. */
  private Grant resume() {
    if (paused) {
      start();
    }
    return grant();
  }

  private void talk(Duration timeout, Consumer<Call> work) {
    long millis = millis(timeout);
    changed(); // the end of a grant is reported before what the call brings
    try {
      work.accept(new Call(millis, millis));
    } finally {
      changed();
      wakeBackground();
    }
  }

  private static long millis(Duration timeout) {
    if (timeout.isNegative() || timeout.compareTo(Duration.ofDays(1)) > 0) {
      throw Faults.of(Code.BAD_TIMEOUT, "a time of " + timeout + " is out of range");
    }
    return timeout.toMillis() == 0 ? Timing.CALL_TIMEOUT_MILLIS : timeout.toMillis();
  }

  /** Tells the listeners what is new. */
  private void changed() {
    try {
      if (events.look()) {
        wakeBackground();
      }
    } catch (MusterException closedMeanwhile) {
      // A closed client has no events.
    }
  }

  private void wakeBackground() {
    Background working = background;
    if (working != null) {
      working.wake();
    }
  }

  private Standing standing() {
    return session.standing();
  }

  boolean finished() {
    return finished;
  }

  /** Whether the application may work now. It does not contact the server, and works offline. */
  public boolean isValid() {
    try {
      return standing().valid();
    } catch (MusterException closedOrUnreadable) {
      return false;
    }
  }

  /**
   * Why the client is not valid: {@link Code#NO_GRANT}, {@link Code#GRANT_OVER}, {@link Code#CREDIT_USED},
   * {@link Code#COPIED}, {@link Code#UPDATES_ENDED} or {@link Code#CLOSED}; for a device license also why it does not
   * verify. Empty while it is valid.
   */
  public Optional<MusterException> reason() {
    try {
      return Optional.ofNullable(standing().reason());
    } catch (MusterException closedOrUnreadable) {
      return Optional.of(closedOrUnreadable);
    }
  }

  /** How many uses are left until the device has to reach the server. Empty where the license does not limit that. */
  public OptionalLong left() {
    long left = standing().left;
    return left < 0 ? OptionalLong.empty() : OptionalLong.of(left);
  }

  /** How many uses are left of the quota, or of a device license. Empty where that is not known, as for seats. */
  public OptionalLong remaining() {
    long remaining = standing().remaining;
    return remaining < 0 ? OptionalLong.empty() : OptionalLong.of(remaining);
  }

  /** Counts usage of a module, "" for none in particular. It is on disk when this returns, and is counted once. */
  public void add(String module, long count) {
    checkCount(count);
    if (session.add(Options.text(module), count)) {
      Background working = background;
      if (working != null && !closed.get() && standing().runsLow()) {
        working.hurry();
      }
      changed();
    }
  }

  static void checkCount(long count) {
    if (count < 1 || count > Line.COUNT_MAX) {
      throw Faults.of(Code.BAD_COUNT, "a count of " + count);
    }
  }

  /**
   * Counts one use and returns true, unless the same code of this module was seen within the last three seconds. So a
   * code that stays before a camera counts once. Codes go neither to the disk nor to the server.
   */
  public boolean addCode(String module, String code) {
    return addCode(module, Bytes.utf8(code));
  }

  /** Counts one use unless the code is a repetition, see {@link #addCode(String, String)}. */
  public boolean addCode(String module, byte[] code) {
    return repeats.once(Options.text(module), code, () -> add(module, 1));
  }

  /** An adder that writes its sums once a second. */
  public Adder adder() {
    return adder(Duration.ZERO);
  }

  /** An adder that writes its sums once an interval. A process that is killed loses that much. */
  public Adder adder(Duration interval) {
    Adder adder = new Adder(this, session);
    adder.flushedBy(every(interval.isZero() ? Timing.ADDER_INTERVAL_MILLIS : millis(interval), adder::flush));
    adders.add(adder);
    finishAtShutdown();
    return adder;
  }

  private synchronized Future<?> every(long millis, Runnable work) {
    if (closed.get()) {
      throw Faults.of(Code.CLOSED, "this client was closed");
    } else if (timer == null) {
      timer = new ScheduledThreadPoolExecutor(1, run -> threads.create("muster timer", run));
    }
    return timer.scheduleWithFixedDelay(() -> {
      try {
        work.run();
      } catch (MusterException e) {
        problems.accept(e);
      }
    }, millis, millis, TimeUnit.MILLISECONDS);
  }

  /**
   * Calls a listener at each {@link Event}, and at once for the conditions that hold already. It runs on a thread of
   * the SDK or inside a call of yours, and should return soon.
   */
  public void addListener(Consumer<Event> listener) {
    synchronized (this) {
      watch = watch == null ? every(1000, this::changed) : watch;
    }
    events.listen(listener);
  }

  /** Ends the calls of a listener. */
  public void removeListener(Consumer<Event> listener) {
    events.remove(listener);
  }

  /** Sends what was added. Not needed after {@link #start()}. */
  public void send() {
    send(Duration.ZERO);
  }

  /** Sends what was added. */
  public void send(Duration timeout) {
    try {
      talk(timeout, session::send);
    } catch (MusterException e) {
      Background working = background;
      if (working != null && !Faults.isAway(e)) { // a refusal of a report calls for a check-in
        working.hurry();
      }
      throw e;
    }
  }

  /** Renews the grant and sends usage in the background from now on. {@link #problem} tells what fails. */
  public void start() {
    standing(); // fails if the client is closed
    synchronized (this) {
      if (background == null && !closed.get()) {
        background = new Background(session, problems, this::changed, threads);
        paused = false;
        lookout = lookout == null ? every(Timing.LOOK_MILLIS, this::isValid) : lookout;
      }
    }
  }

  /** Returns whether it was running. */
  private synchronized boolean stopBackground() {
    Background working = background;
    background = null;
    if (working != null) {
      working.stop();
    }
    return working != null;
  }

  /** Takes the oldest problem of the background work that was not read yet. */
  public Optional<MusterException> problem() {
    return closed.get() ? reason() : problems.take();
  }

  /** Sends what was added, and gives the device's seat back, unless other programs still use it. */
  public void release() {
    release(Duration.ZERO);
  }

  /** Sends what was added, and gives the device's seat back. If that fails, the background work goes on. */
  public void release(Duration timeout) {
    millis(timeout);
    session.needServer("release");
    adders.forEach(Adder::flush);
    boolean worked = stopBackground();
    paused |= worked;
    try {
      talk(timeout, session::release);
    } catch (MusterException e) {
      if (worked && !closed.get() && standing().grant != null) { // without a grant, only the answer is missing
        start();
      }
      throw e;
    }
  }

  /**
   * Sends for at most 5 seconds, and closes. What could not be sent goes out in the next run. It waits for the client's
   * threads to end, but at most 5 seconds for a listener that is still running.
   *
   * <p>It also closes the features. After a start in one call, it gives seats back, see {@link Options#keepSeat}.
   */
  @Override
  public void close() {
    boolean borrows = borrows();
    try {
      close(session::end, Client::close);
    } catch (MusterException unsent) {
      if (!borrows || !Faults.isAway(unsent)) {
        Logger.getLogger("muster").warning(ActivationCode.hide(unsent.getMessage()));
      }
    }
  }

  /** Sends for at most this long, zero not at all, and closes. An exception says that usage waits for the next run. */
  public void close(Duration sending) {
    close(sending.isZero() ? null : () -> session.end(new Call(millis(sending), 0)), child -> child.close(sending));
  }

  /** With null it sends nothing. */
  private void close(Runnable sending, Consumer<Client> closeChild) {
    if (closed.getAndSet(true)) {
      if (!threads.includeCurrent()) { // else the first call may be waiting for this thread
        threads.awaitEnd();
      }
      return;
    }
    try {
      if (features != null) {
        features.close(closeChild);
      }
      finish(Adder::close, sending);
    } finally {
      session.close();
      endThreads();
      threads.awaitEnd();
    }
  }

  /** Ends the background work, writes the adders' sums, and sends. An adder that fails holds up nothing else. */
  private void finish(Consumer<Adder> write, Runnable sending) {
    session.prepareClose();
    stopBackground();
    MusterException lost = null;
    for (Adder adder : adders) {
      try {
        write.accept(adder);
      } catch (MusterException e) {
        lost = prefixed("the sums of an adder are lost: ", e);
      }
    }
    try {
      if (sending != null) {
        sendLast(sending);
      }
    } catch (MusterException e) {
      throw lost == null ? e : lost;
    }
    if (lost != null) {
      throw lost;
    }
  }

  private static MusterException prefixed(String prefix, MusterException e) {
    return new MusterException(e.number(), prefix + e.text(), e.remedy(), e.item());
  }

  /** Asks each server once: a program should not end later because it is offline. */
  private void sendLast(Runnable sending) {
    try {
      if (session.hasUsageToSend() || session.givesSeatBack()) {
        sending.run();
      }
    } catch (MusterException e) {
      if (session.unsent() > 0) {
        throw prefixed(Sentences.UNSENT + ": ", e);
      } else if (!Faults.isAway(e) && e.code() != Code.SEAT_FREED) { // the next run asks for another seat
        throw e;
      }
    }
  }

  private synchronized void endThreads() {
    if (timer != null) {
      timer.shutdown();
    }
    try {
      if (shutdownHook != null) {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
      }
    } catch (IllegalStateException shuttingDown) {
      // The hook runs already.
    }
  }

  /** The last grant, also one that is over. */
  public Grant grant() {
    Standing standing = standing();
    if (standing.grant == null) {
      throw standing.reason();
    }
    return new Grant(standing.grant);
  }

  /** What is known without asking the server. */
  public State state() {
    return new State(session);
  }

  /** The version of this SDK. */
  public static String version() {
    return VERSION;
  }

  @Override
  public String toString() {
    String state = reason().map(MusterException::text).orElse("valid");
    return "Client[" + session.uuid() + ", " + ActivationCode.hide(state) + "]";
  }
}
