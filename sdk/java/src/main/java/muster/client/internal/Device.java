package muster.client.internal;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.store.DeviceState;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.store.Directory;
import muster.client.internal.store.Facts;
import muster.client.internal.store.Programs;
import muster.client.internal.store.Store;
import muster.client.internal.store.TimeNotes;
import muster.client.internal.store.Times;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.DeviceLicense;
import muster.client.internal.wire.GrantSummary;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Proof;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.VerifiedGrant;

/** What a device does without a server: it verifies its grant, tells whether it is valid, and counts. */
class Device {
  /** How long counting waits for another process, before it leaves its usage in the inbox. */
  private static final long ADD_WAIT_MILLIS = 1000;

  final Setup setup;
  final Store store;
  final byte[] uuid;
  /** Encoded. */
  final byte[] use;
  final ServerClock clock;
  private Facts facts;
  /** The mark of these facts, and the device code. */
  volatile long machine;
  volatile String code;
  final Programs programs;
  /** When the server last told this program the remaining uses, in unix seconds. */
  volatile long remainingAt;
  /** The refusal of the last check-in, if the server had no room; else null. */
  volatile MusterException noRoom;
  /** The answer to the last report has said so. */
  volatile boolean quotaUsedUp;
  /** Of the background work in the server's queue; 0 while it does not wait. */
  volatile int position;
  /** This program has had a grant since it last joined. */
  private boolean heldGrant;
  /** This program has released the seat. The stored grant may still serve others. */
  private volatile boolean released;

  /** The grant of another project may serve, since no server has answered [APP-9]. */
  private volatile boolean standIn;

  /** The bytes that were verified last, and their grant; null if they are none. */
  private byte[] checked = Bytes.NONE;
  private VerifiedGrant grant;
  /** The last grant that has verified, also after it is gone. */
  volatile VerifiedGrant lastGrant;
  /** Why those bytes are no grant, where a person can act on that. */
  private MusterException fault;
  /** The last add has found the lock held for long. */
  private volatile boolean stalled;

  Device(Setup setup, Facts facts, Store store, byte[] uuid, ServerClock clock) {
    this.setup = setup;
    this.store = store;
    this.uuid = uuid;
    this.clock = clock;
    clock.load(new TimeNotes(store));
    use = setup.use.encode();
    mark(facts);
    programs = new Programs(store, use);
  }

  /** Takes over the device key from a native program, or from the directory of another project [CLI-10]. */
  void findKey(Directory directory) {
    if (store.read(state -> state.deviceKey) != 0) {
      return;
    }
    long here = directory.deviceKey(uuid);
    long key = here != 0 || setup.projects() == null ? here : setup.projects().deviceKey(setup.directory, uuid);
    if (key != 0) {
      tryUpdate(Store.WAIT_MILLIS, state -> state.deviceKey = key);
    }
  }

  private void mark(Facts reading) {
    facts = reading;
    machine = reading.mark(uuid);
    code = DeviceLicense.code(uuid, Facts.toBind(machine));
  }

  /** Marks the machine by the disk and the network card that a grant is bound to, while it has them. */
  final synchronized void findParts(VerifiedGrant bound) {
    if (bound.machine != 0 && bound.machine != machine) {
      mark(facts.like(uuid, bound.machine));
    }
  }

  /** Whether a grant for another client UUID is bound to this machine. */
  final synchronized boolean hasMachineOf(VerifiedGrant other) {
    long mark = facts.like(other.uuid, other.machine).mark(other.uuid);
    return other.machine != 0 && Facts.sameMachine(other.machine, mark);
  }

  /** This program uses the device's seat from now on. */
  void join() {
    programs.join();
    released = false;
  }

  void leave() {
    synchronized (this) {
      released = true;
      heldGrant = false;
      noRoom = null;
      position = 0;
    }
    programs.leave();
  }

  synchronized boolean hasHeldGrant() {
    return heldGrant;
  }

  void close() {
    programs.leave();
    store.close();
  }

  /** Changes the state, and keeps the time with it. */
  <T> T update(long waitMillis, Function<DeviceState, T> change) {
    return store.update(waitMillis, withTime(change));
  }

  /** The same for uses under a limit, which are refused only if another process has stopped with the lock. */
  <T> T updateInTurn(Function<DeviceState, T> change) {
    return store.updateInTurn(Store.WAIT_MILLIS, withTime(change));
  }

  private <T> Function<DeviceState, T> withTime(Function<DeviceState, T> change) {
    return state -> {
      storeTime(state.times);
      return change.apply(state);
    };
  }

  void storeTime(Times kept) {
    clock.store(kept);
    clock.storeAgreed(store);
  }

  /** Verifies a grant for this device and application. It throws {@link Malformed} or {@link MusterException}. */
  synchronized VerifiedGrant verify(byte[] signed, byte[] proof) {
    VerifiedGrant verified = new VerifiedGrant(signed, new Proof(proof, setup.vendor), uuid, setup.use);
    Malformed.unless(!verified.deviceLicense, "the grant belongs to a device license");
    clock.notBefore(verified.issued * 1000, verified.bootClock);
    findParts(verified);
    checked = signed;
    grant = verified;
    fault = null;
    noRoom = null; // also where another process has got the grant
    lastGrant = verified;
    if (setup.hosted != null) {
      setup.hosted.granted();
    }
    return verified;
  }

  /** The stored grant. One that does not verify, as after the vendor's key was replaced, is none. */
  private synchronized VerifiedGrant grantOf(License license) {
    if (!Arrays.equals(license.grant, checked)) {
      checked = license.grant;
      grant = null;
      fault = null;
      try {
        verify(license.grant, license.proof);
      } catch (Malformed e) {
        // The next check-in brings another one, or says what is wrong.
      } catch (MusterException e) {
        fault = e.code() == Code.UPDATES_ENDED ? e : new MusterException(Code.NO_GRANT, e.text(), e.remedy(), e.item());
      }
    }
    boolean serves = !released && grant != null && (standIn || !ofOtherProject(grant));
    heldGrant |= serves;
    return serves ? grant : null;
  }

  private boolean ofOtherProject(VerifiedGrant other) {
    return !setup.key.project.isEmpty() && !setup.key.project.equals(other.project);
  }

  /** Keeps the grant of another project from serving again. A default directory never has one. */
  void noteRefusal() {
    standIn = false;
    if (setup.defaultDirectory == null) {
      store.noteRefused(setup.key.project);
    }
  }

  synchronized Standing standingIn(DeviceState state) {
    License license = state.license(use);
    VerifiedGrant held = grantOf(license);
    return new Standing(this, held, fault, state, held == null || held.credit == 0 ? -1 : state.left(license));
  }

  /** A valid grant for another use or project, such as an earlier version, that covers this one too [APP-3]. */
  Optional<License> coveringIn(DeviceState state) {
    License own = state.license(use);
    if (own.freed || own.givenBack()) {
      return Optional.empty();
    } else if (covers(own, setup.use)) {
      return grantOf(own) == null ? Optional.of(own) : Optional.empty();
    }
    return state.otherLicense(use, this::covers);
  }

  private synchronized boolean covers(License license, Use asked) {
    if (!asked.validation.equals(setup.use.validation) || asked.instances < setup.use.instances) {
      return false; // the server checks these
    } else if (!new GrantSummary(license.grant).mayPermit(setup.use.modules)) {
      return false;
    }
    try {
      VerifiedGrant other = new VerifiedGrant(license.grant, new Proof(license.proof, setup.vendor), uuid, setup.use);
      return clock.now() < other.activeUntil * 1000 && (other.machine == 0 || hasMachineOf(other))
          && !(ofOtherProject(other) && store.wasRefused(setup.key.project));
    } catch (Malformed | MusterException none) {
      return false;
    }
  }

  /** Follows a check-in without an answer. That one stays in the queue, so the server decides when it is back. */
  void takeCoveringGrant() {
    if (!standing().valid() && store.read(this::coveringIn).isPresent()) {
      standIn = true;
      update(Store.WAIT_MILLIS, state -> {
        coveringIn(state).ifPresent(other -> state.shareGrant(use, other));
        return null;
      });
    }
  }

  /** How things stand now. */
  Standing standing() {
    Standing standing = store.read(state -> {
      clock.load(state.times);
      return standingIn(state);
    });
    if (standing.grant != null && standing.now > standing.keptTime + Line.SLOT_MILLIS) {
      keepTime();
    }
    return standing;
  }

  /** Stores the time, so that the next run does not go back behind it. A full disk is no reason to stop. */
  void keepTime() {
    tryUpdate(0, state -> null);
  }

  private void tryUpdate(long waitMillis, Function<DeviceState, Object> change) {
    try {
      update(waitMillis, change);
    } catch (MusterException e) {
      // The next call tries again.
    }
  }

  /**
   * Counts durably, and returns whether the license limits unreported use. The uses are those of an earlier grant
   * without such a limit, or with null those of the present one.
   */
  boolean add(VerifiedGrant earlier, String module, long count) {
    Function<DeviceState, Boolean> counting =
        state -> count(state, earlier == null ? grantOf(state.license(use)) : earlier, module, count);
    try {
      boolean limited = update(stalled ? 0 : ADD_WAIT_MILLIS, counting);
      stalled = false;
      return limited;
    } catch (MusterException held) {
      if (held.code() != Code.TOO_MANY_PROCESSES) {
        throw held;
      }
    }
    VerifiedGrant under = earlier == null ? standing().grant : earlier;
    if (under != null && under.credit > 0) { // the limit holds only under the lock
      return updateInTurn(counting);
    }
    stalled = true;
    store.leave(line(under, module, count, clock.now()));
    return false;
  }

  /** Counts the uses of an earlier grant. If the license has moved since, they get the numbers of the new host. */
  boolean addUnder(VerifiedGrant earlier, String module, long count) {
    if (setup.hosted == null) {
      return add(earlier, module, count);
    }
    standing(); // verifies a grant that another process has got
    VerifiedGrant newest = lastGrant;
    if (newest.proof.sameServer(earlier.proof)) {
      return add(earlier, module, count);
    }
    return add(newest, newest.modules.containsKey(module) ? module : "", count);
  }

  private boolean count(DeviceState state, VerifiedGrant under, String module, long count) {
    Line line = line(under, module, count, state.times.seen);
    if (under.credit > 0 && state.left(state.license(use)) < count) {
      throw Standing.creditUsed(under, state.left(state.license(use)));
    }
    state.count(line);
    return under.credit > 0;
  }

  private static Line line(VerifiedGrant under, String module, long count, long now) {
    int ordinal = ordinal(under, module);
    return new Line(under.item, now / Line.SLOT_MILLIS, ordinal, count);
  }

  /** The number of a module in reports. It throws if there is no grant, or no such module in it. */
  static int ordinal(VerifiedGrant under, String module) {
    if (under == null) {
      throw Standing.noGrant();
    }
    Integer ordinal = module.isEmpty() || under.modules.isEmpty() ? Integer.valueOf(0) : under.modules.get(module);
    if (ordinal == null) {
      throw Faults.about(under.itemName(), Code.NO_SUCH_MODULE, "the grant has no module \"" + module + '"');
    }
    return ordinal;
  }
}
