package muster.client.internal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Options.Copied;
import muster.client.internal.net.Call;
import muster.client.internal.net.Link;
import muster.client.internal.store.AwayNote;
import muster.client.internal.store.Claim;
import muster.client.internal.store.Directory;
import muster.client.internal.store.Facts;
import muster.client.internal.store.Restorer;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.DeviceLicense;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.VerifiedGrant;

/**
 * An open directory with its way to the server. Calls that talk to the server take turns; no other waits for them.
 * Under a device license there is no link, no sender and no patience.
 */
public final class Session {
  /** The application was started in one call, and does not keep its seat. */
  public volatile boolean releasesAtEnd;
  /** The grant that {@link #end} has given back. Other shutdown hooks may still count under it. */
  private volatile VerifiedGrant finalGrant;
  /** Calls that wait for a seat. */
  final Set<Waiter> waiters = Collections.newSetFromMap(new ConcurrentHashMap<>());
  /** The application waits for its seats, so the background work does that too. */
  volatile boolean waitsForSeats;
  /** Gets the problems of the directory, and that of a seat which a release leaves taken. */
  final Consumer<MusterException> problems;
  /** It ends with the session. */
  volatile Claim claim = Claim.NONE;

  private final Setup setup;
  private final Patience patience;
  private final Directory directory;
  private final ServerClock clock;
  private final ReentrantLock turn = new ReentrantLock(true);
  /** The thread that took the turn last. */
  private volatile Thread talker;
  private final Set<Call> calls = Collections.newSetFromMap(new ConcurrentHashMap<>());
  /** Guards the device, which a clone replaces, and the end. */
  private final ReadWriteLock identity = new ReentrantReadWriteLock();
  private Device device;
  private Restorer restorer;
  private Link link;
  private volatile Sender sender;
  private volatile boolean closed;

  /** Opens the directory. It does not connect. The consumer gets the problem of a deleted directory. */
  public Session(Setup setup, Consumer<MusterException> problems) {
    this.setup = setup;
    this.problems = problems;
    clock = new ServerClock(setup.platform);
    patience = setup.hasDeviceLicense() ? null : new Patience(new AwayNote(setup.directory, setup.key));
    try {
      directory = setup.openDirectory();
      become(DeviceChoice.uuidIn(setup, directory));
    } catch (IOException e) {
      throw setup.unusable(e);
    }
    standing(); // verifies the stored grant, and keeps the time: the program may be killed
  }

  private void become(byte[] deviceUuid) throws IOException {
    setup.deviceUuid = deviceUuid;
    byte[] uuid = setup.clientUuid(deviceUuid);
    if (setup.hasDeviceLicense()) {
      device = new Standalone(setup, directory.machine, directory.open(uuid), uuid, clock);
      restorer = new Restorer(directory, device.store, device.programs);
      return;
    }
    Device former = device;
    clock.roams |= directory.roams();
    device = new Device(setup, directory.machine, directory.open(uuid), uuid, clock);
    device.join();
    device.findKey(directory);
    restorer = new Restorer(directory, device.store, device.programs);
    link = new Link(setup.platform, setup.key, uuid, clock::listen);
    sender = new Sender(device, link);
    if (former != null) {
      former.close();
    }
  }

  private <T> T withDevice(Function<Device, T> work) {
    identity.readLock().lock();
    try {
      return work.apply(device);
    } finally {
      identity.readLock().unlock();
    }
  }

  /** Writes back what somebody has deleted of the directory. */
  private void restore() {
    if (withDevice(d -> !closed && restorer.restore())) {
      if (setup.hosted != null) {
        setup.hosted.restore(problems);
      }
      String text = String.format(Sentences.DIRECTORY_DELETED, setup.directory);
      problems.accept(new MusterException(Code.BAD_DIRECTORY, text, Sentences.DIRECTORY_DELETED_REMEDY, ""));
    }
  }

  public Standing standing() {
    restore();
    return withDevice(Device::standing);
  }

  /** Counts durably, and returns whether the license limits unreported use. */
  public boolean add(String module, long count) {
    restore();
    try {
      return withDevice(d -> d.add(finalGrant, module, count));
    } catch (MusterException e) {
      MusterException reason = setup.hosted != null && e.code() == Code.NO_GRANT ? standing().reason() : null;
      throw reason == null ? e : reason;
    }
  }

  /** Counts uses that an adder has taken under a grant, which may be gone by now. */
  public void addUnder(VerifiedGrant grant, String module, long count) {
    restore();
    withDevice(d -> d.addUnder(grant, module, count));
  }

  public String uuid() {
    return withDevice(d -> Bytes.uuid(d.uuid));
  }

  public String deviceCode() {
    if (setup.user != null) { // a device license is for the device, whoever works there
      return DeviceLicense.code(setup.deviceUuid, Facts.toBind(directory.machine.mark(setup.deviceUuid)));
    }
    return withDevice(d -> d.code);
  }

  /** Uses of this device that no server has acknowledged, also those of processes that have ended. */
  public long unsent() {
    return withDevice(d -> d.store.unsent() + directory.unsentElsewhere(d.store));
  }

  /** Whether there is usage to send, also of other machines and projects. */
  public boolean hasUsageToSend() {
    return unsent() > 0 || withDevice(d -> new OthersUsage(d, directory).waitsInOtherDirectories());
  }

  boolean hasCoveringGrant() {
    return !setup.hasDeviceLicense() && withDevice(d -> d.store.read(d::coveringIn).isPresent());
  }

  /** Makes a call that the application can do without, see {@link Patience}. */
  void briefly(long millis, Consumer<Call> work) {
    if (patience != null) {
      patience.call(millis, work);
    }
  }

  /** Calls {@link #end(Call)} for a program that has named no time to wait. */
  public void end() {
    briefly(Timing.LAST_SEND_MILLIS, this::end);
  }

  /** Sends at the end of a program, and releases if {@link #givesSeatBack} is true. */
  public void end(Call call) {
    if (givesSeatBack()) {
      finalGrant = standing().grant;
      release(call);
    } else {
      send(call);
    }
  }

  /**
   * Only a floating or server seat is given back at the end [APP-11]. A release would end a loan, and that of any other
   * seat counts against FreeCap. A shared client UUID may have a valid grant in another directory [SOLD-6].
   */
  public boolean givesSeatBack() {
    if (!releasesAtEnd || setup.hasDeviceLicense() || setup.sharesUuid()) {
      return false;
    }
    VerifiedGrant grant = standing().grant;
    return grant != null && Use.shortSeat(grant.chargeWay)
        && !withDevice(d -> d.store.read(state -> state.hasLoan(grant.item)));
  }

  /** Files that were found damaged, each on a line. */
  public String damage() {
    return String.join("\n", setup.damage);
  }

  /** From now on, the background work waits in the server's queue whenever the seat is lost. */
  void waitForLostSeats() {
    waitsForSeats = true;
  }

  /** Notes the position of the background work in that queue; 0 when it has left. */
  void notePosition(int position) {
    withDevice(d -> d.position = position);
  }

  /** Asks for a new revision if that is due [SOLD-4]. The grant is still valid, so a failure is no problem. */
  void refresh(Call call, Consumer<MusterException> problems) {
    List<MusterException> refusals = new ArrayList<>();
    try {
      talk(call, refusals, () -> sender.refresh(call));
    } catch (MusterException e) {
      call.checkCanceled();
    }
    refusals.forEach(problems);
  }

  /** Asks for a new revision now, unless the start checks in anyway. */
  void refreshAtStart(Consumer<MusterException> problems) {
    Standing standing = standing();
    if (standing.valid() && standing.now < renewAt(standing)) {
      sender.refreshDue = true;
      refresh(new Call(Timing.START_RENEWAL_MILLIS, 0), problems);
    }
  }

  /** Whether the background work checks in. It leaves that to a call that waits for a seat. */
  boolean renews() {
    return !setup.hasDeviceLicense() && waiters.isEmpty();
  }

  /** When to check in again, by the server's clock; 0 for now. Each device has another moment [GRANT-1]. */
  public long renewAt(Standing standing) {
    VerifiedGrant grant = standing.grant;
    if (grant != null && grant.deviceLicense) {
      return grant.activeUntil * 1000;
    } else if (grant == null || standing.outdated || !standing.thisMachine || hasNews(standing)) {
      return 0;
    } else if (grant.issued * 1000 > standing.now + ServerClock.BACK_MAX) { // the server's clock was ahead
      return 0;
    }
    long draw = new Reader(Crypto.sha256(grant.signed)).u64() >>> 1;
    long moment = Pauses.renewal(grant, draw);
    long first = standing.nextStart(grant.issued);
    if (first < moment && !grant.borrowed) {
      moment = Math.min(moment, first + draw % Timing.PERIOD_SPREAD_MILLIS);
    }
    return moment;
  }

  /** Whether a check-in would tell the server something. Grants may last for months. */
  private boolean hasNews(Standing standing) {
    VerifiedGrant grant = standing.grant;
    long machine = withDevice(d -> Facts.toBind(d.machine));
    boolean details = !sender.machineSent && grant.machine != 0 && machine != 0 && grant.machine != machine
        || !sender.labelSent && sender.labelDue(standing.labelMark, standing.labelled);
    return !setup.key.project.isEmpty() && !setup.key.project.equals(grant.project) || details && !grant.borrowed;
  }

  /** Asks for a grant. Refusals of earlier changes that it meets on the way go to the consumer. */
  void checkIn(Call call, Consumer<MusterException> problems) {
    checkIn(call, new Wish(), problems);
  }

  /** Under a device license, it only says whether the license holds. */
  void checkIn(Call call, Wish wish, Consumer<MusterException> problems) {
    if (!setup.hasDeviceLicense()) {
      askForGrant(call, problems, () -> sender.checkIn(call, wish));
      return;
    }
    MusterException reason = standing().reason();
    if (reason != null) {
      throw reason;
    }
  }

  /** Asks for a grant that needs no server until a unix second. */
  public void borrow(Call call, long until, Consumer<MusterException> problems) {
    needServer("borrow");
    askForGrant(call, problems, () -> sender.borrow(call, until));
  }

  /** Fails under a device license. The verb says what the application wants to do with its seat. */
  public void needServer(String verb) {
    if (setup.hasDeviceLicense()) {
      throw Standalone.needsServer(verb);
    }
  }

  void askPosition(Call call, Wish wish) {
    talk(call, new ArrayList<>(), () -> sender.askPosition(call, wish));
  }

  private void askForGrant(Call call, Consumer<MusterException> problems, Runnable checkIn) {
    List<MusterException> refusals = new ArrayList<>();
    try {
      talk(call, refusals, () -> {
        if (setup.use.instances > 0) { // usage counts with the instances of the newest check-in [INST-2]
          sendAll(call, refusals);
        }
        try {
          checkIn.run();
        } catch (MusterException e) {
          if (e.code() != Code.CLONE || setup.copied != Copied.IS_NEW || setup.sharesUuid()) {
            throw e;
          }
          startOver(call);
          checkIn.run();
        }
      });
    } catch (MusterException e) {
      if (Faults.isAway(e) && !closed) {
        withDevice(d -> d).takeCoveringGrant();
      } else if (Hosted.isRefusal(e)) {
        withDevice(d -> d).noteRefusal();
      }
      throw e;
    } finally {
      refusals.forEach(problems);
    }
  }

  /** Becomes another device after a refusal as a clone. Reports of a clone count, so they go out first [CLI-5]. */
  private void startOver(Call call) {
    for (boolean done = false; !done; ) {
      sender.send(call);
      List<MusterException> refusals = sender.takeRefusals();
      identity.writeLock().lock();
      try {
        done = device.store.unsent() == 0;
        if (done) {
          link.close();
          link.hangUp();
          become(directory.uuidAfter(device.uuid));
        } else if (!refusals.isEmpty()) {
          throw refusals.get(0);
        }
      } catch (IOException e) {
        throw Faults.of(Code.DISK_FAILED, "the directory " + setup.directory + " can't be written", e);
      } finally {
        identity.writeLock().unlock();
      }
    }
  }

  /** Sends all usage. A refusal is thrown when all was sent that can be. */
  public void send(Call call) {
    if (setup.hasDeviceLicense()) {
      standing(); // fails if the client is closed
      return;
    }
    talk(call, new ArrayList<>(), () -> {
      List<MusterException> refusals = new ArrayList<>();
      sendAll(call, refusals);
      refusals.addAll(sender.takeRefusals());
      if (!refusals.isEmpty() && setup.hosted != null && !setup.hosted.closing() && standing().revoked) {
        sender.checkIn(call, new Wish()); // its refusal tells a refund from a move
      } else if (!refusals.isEmpty()) {
        throw refusals.get(0);
      }
    });
  }

  private void sendAll(Call call, List<MusterException> refusals) {
    sender.send(call);
    new OthersUsage(device, directory).send(call, link, refusals);
  }

  /** Sends all usage, and gives the seat back [CLI-6]. */
  public void release(Call call) {
    List<MusterException> refusals = new ArrayList<>();
    talk(call, refusals, () -> {
      sendAll(call, refusals);
      if (device.noRoom != null) { // a wait for a seat may have left its last check-in unanswered
        refusals.addAll(sender.takeRefusals());
        refusals.removeIf(refusal -> refusal.code() == Code.LIMIT_EXCEEDED);
      }
      if (sender.release(call)) {
        String remedy = setup.hosted == null ? Sentences.SEAT_KEPT_REMEDY : Sentences.BUYER_SEAT_KEPT_REMEDY;
        problems.accept(new MusterException(Code.LIMIT_EXCEEDED, Sentences.SEAT_KEPT, remedy, ""));
      }
    });
    refusals.removeIf(refusal -> refusal.code() == Code.SEAT_FREED); // the seat is gone either way
    if (!refusals.isEmpty()) {
      throw refusals.get(0);
    }
  }

  private void talk(Call call, List<MusterException> refusals, Runnable work) {
    restore();
    calls.add(call);
    try {
      takeTurn(call);
      try {
        call.checkCanceled(); // a release may have had the turn meanwhile
        if (setup.hosted == null) {
          work.run();
        } else {
          setup.hosted.contact(this, call, work);
        }
      } finally {
        refusals.addAll(sender.takeRefusals());
        refusals.replaceAll(this::forBuyer);
        link.hangUp();
        turn.unlock();
      }
    } catch (MusterException e) {
      throw e.code() == Code.UNREACHABLE && !closed ? withStanding(e) : e;
    } finally {
      calls.remove(call);
      if (call.answered()) {
        patience.answered(call);
      }
    }
  }

  /** Words a refusal for the buyer, if the license is hosted. */
  MusterException forBuyer(MusterException refusal) {
    return setup.hosted == null ? refusal
        : setup.hosted.buyer().refusal(refusal, device.lastGrant != null || setup.use.chargeWay != 0);
  }

  /** Goes on with a newer license key of the same project. The caller has the turn. */
  void rekey(String licenseKey) {
    List<String> former = setup.key.servers();
    setup.key = Setup.usableKey(licenseKey);
    link.use(setup.key);
    if (Collections.disjoint(former, setup.key.servers())) {
      sender.changeHost();
    }
  }

  /** Ends the grant, also for other processes and the next run, as a revocation does [HOST-6]. */
  void endGrant() {
    withDevice(d -> d.update(Timing.CALL_TIMEOUT_MILLIS, state -> {
      state.license(d.use).revoke();
      return null;
    }));
  }

  private void takeTurn(Call call) {
    for (boolean first = true; !closed && (first || call.remaining() > 0); first = false) {
      call.checkCanceled();
      if (Waits.despiteInterrupts(() -> turn.tryLock(Math.min(50, call.remaining()), TimeUnit.MILLISECONDS))) {
        talker = Thread.currentThread();
        return;
      }
    }
    if (closed) {
      throw Faults.of(Code.CLOSED, "this client was closed");
    } else if (talker != null) {
      withDevice(d -> d.store).checkNotWaiting(talker);
    }
    throw Faults.of(Code.UNREACHABLE, "no license server has answered an earlier call yet");
  }

  /** Says what a server that is away means for the application. */
  private MusterException withStanding(MusterException away) {
    Standing standing = standing();
    String text = standing.valid() || !standing.knowsGrant() ? "" : standing.cause().text() + ", and ";
    String remedy = standing.valid() ? "; " + Sentences.WORK_GOES_ON : "";
    MusterException told = new MusterException(away.code(), text + away.text(), away.remedy() + remedy, away.item());
    told.initCause(away.getCause());
    return told;
  }

  /** Says that only the last usage remains to be sent. */
  public void prepareClose() {
    withLink(Link::prepareClose);
    if (setup.hosted != null) {
      setup.hosted.prepareClose();
    }
  }

  private void withLink(Consumer<Link> work) {
    withDevice(d -> {
      if (link != null) {
        work.accept(link);
      }
      return null;
    });
  }

  /** Ends the calls that talk to the server, and gives the socket and the files back. */
  public void close() {
    restore();
    closed = true;
    waiters.forEach(Waiter::cancel);
    calls.forEach(Call::cancel);
    withLink(Link::close);
    withDevice(d -> {
      d.keepTime();
      d.close();
      return null;
    });
    claim.drop();
  }
}
