package muster.client.internal;

import java.util.Arrays;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.store.DeviceState;
import muster.client.internal.store.Facts;
import muster.client.internal.store.Spent;
import muster.client.internal.store.Store;
import muster.client.internal.store.TimeNotes;
import muster.client.internal.store.Times;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Proof;
import muster.client.internal.wire.VerifiedGrant;

/** A device under a device license. It verifies the license and counts its uses, without any server [ALONE-3]. */
final class Standalone extends Device {
  /** Null if the license does not hold here; the fault says why. */
  private VerifiedGrant license;
  private MusterException fault;
  /** When the directory's newest license was issued, as this program found it. */
  private long newest;

  Standalone(Setup setup, Facts facts, Store store, byte[] uuid, ServerClock clock) {
    super(setup, facts, store, uuid, clock);
    try {
      license = forThisDevice(verified(setup));
    } catch (MusterException e) {
      fault = e;
      return;
    }
    adopt();
    clock.vouchFor(license.issued * 1000);
    if (!store.read(state -> state.spent.begun()) || !store.hasCounted()) {
      begin();
    }
  }

  private static VerifiedGrant verified(Setup setup) {
    try {
      Proof proof = new Proof(setup.deviceLicense.proof, setup.vendor);
      VerifiedGrant grant = new VerifiedGrant(setup.deviceLicense.grant, proof, null, setup.use);
      Malformed.unless(grant.deviceLicense, "it holds the grant of a license server");
      return grant;
    } catch (Malformed e) {
      throw notGenuine(e);
    }
  }

  static MusterException notGenuine(Malformed cause) {
    return new MusterException(Code.NOT_GENUINE, "the device license is not valid for this application: "
        + cause.getMessage(), "ask the vendor for a device license for it", "");
  }

  /** A license without a mark would hold on every copy of the directory, so a machine that has a mark refuses it. */
  private VerifiedGrant forThisDevice(VerifiedGrant grant) {
    findParts(grant);
    boolean here = grant.machine == 0 ? Facts.toBind(machine) == 0 : Facts.sameMachine(grant.machine, machine);
    if (here && Arrays.equals(grant.uuid, uuid)) {
      return grant;
    }
    MusterException unreadable = Arrays.equals(grant.uuid, uuid) ? setup.unreadableFacts(grant, machine) : null;
    if (unreadable != null) {
      throw unreadable;
    }
    boolean moved = hasMachineOf(grant);
    String parts = !Facts.sameSystem(grant.machine, machine) ? ""
        : " (the network address and the board or disk differ; on Linux, only root can read the board's serial)";
    throw new MusterException(Code.COPIED, "the device license is for another device"
        + (moved ? " (" + Sentences.OTHER_DIRECTORY + ")" : parts) + "; this one has the code " + code,
        (moved ? "restore the directory, or " : "") + "get a device license for this code", grant.itemName());
  }

  /** A newer license takes back the leaps of the stored time, before the clock reads that. */
  private void adopt() {
    try {
      if (new TimeNotes(store).isNewer(license)) {
        store.update(Store.WAIT_MILLIS, state -> {
          TimeNotes notes = new TimeNotes(store);
          state.times.seen -= notes.isNewer(license) ? Math.min(state.times.seen, notes.adopt(license)) : 0;
          return null;
        });
      }
    } catch (MusterException fullDisk) {
      // An application also starts on a full disk.
    }
    newest = new TimeNotes(store).issued;
  }

  /** A program whose time a newer license has taken back does not bring it again. */
  @Override
  void storeTime(Times kept) {
    clock.load(kept);
    if (clock.now() > kept.seen + Timing.LEAP_MILLIS) {
      TimeNotes notes = new TimeNotes(store);
      long leap = notes.leap(kept.seen, clock.now());
      if (leap > 0 && notes.issued != newest) {
        return;
      } else if (leap > 0 && notes.issued != 0) {
        notes.leaps += leap;
        notes.write();
      }
    }
    clock.store(kept);
  }

  /** The state is stored before the note of it: a kill in between must not look like lost counts. */
  private void begin() {
    try {
      update(Store.WAIT_MILLIS, this::spent);
      update(Store.WAIT_MILLIS, state -> {
        store.noteCounted();
        return null;
      });
    } catch (MusterException fullDisk) {
      // Counting tries again, and reports the disk.
    }
  }

  private Spent spent(DeviceState state) {
    if (!state.spent.begun()) {
      state.spent.begin(store.hasCounted() ? clock.now() / 1000 : 0);
    }
    return state.spent;
  }

  @Override
  Standing standingIn(DeviceState state) {
    boolean limited = license != null && license.credit > 0;
    long left = !limited ? -1 : !state.spent.begun() && store.hasCounted() ? 0 : state.spent.left(license);
    return new Standing(this, license, fault, state, left);
  }

  @Override
  boolean add(VerifiedGrant earlier, String module, long count) {
    if (license == null) {
      throw fault;
    }
    ordinal(license, module);
    long left = license.credit == 0 ? count : updateInTurn(state -> spend(state, count));
    if (left < count) {
      throw Standing.usesSpent(license, left, code);
    }
    return license.credit > 0;
  }

  /** Counts if so many uses are left, and returns how many were left before. */
  private long spend(DeviceState state, long count) {
    long left = spent(state).left(license);
    if (count <= left) {
      state.spent.add(license, count, (state.times.seen - new TimeNotes(store).leaps) / 1000);
    }
    return left;
  }

  /** The error of a call that needs a license server. */
  static MusterException needsServer(String call) {
    return new MusterException(Code.BAD_OPTION, "a device license has no seat to " + call + ": it holds until its end",
        "use a license key of a license server for that", "");
  }
}
