package muster.client.internal;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.store.DeviceState;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.store.Facts;
import muster.client.internal.wire.VerifiedGrant;

/** A device's grant and credit at one moment, and what follows from them. */
public final class Standing {
  private static final DateTimeFormatter MOMENT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Null if there is none. */
  public final VerifiedGrant grant;
  /** By the server's clock, in unix milliseconds. */
  public final long now;
  /** Uses until the next contact; -1 where the license does not limit them. */
  public final long left;
  /** Uses that are left of the quota or the device license; -1 where that is not known. */
  public final long remaining;
  /** The time that is stored for the next run. */
  final long keptTime;
  final boolean thisMachine;
  /** The grant was dropped, since the operator had freed its seat. */
  final boolean seatLost;
  /** A new revision of the license was the cause of that. */
  final boolean revoked;
  /** Another process has ended the grant. */
  final boolean taken;
  /** See {@link Device#noRoom} and the fields beside it. */
  final MusterException noRoom;
  final boolean quotaUsedUp;
  final int position;
  /** A check-in would bring something that the grant lacks. */
  final boolean outdated;
  final long labelMark;
  final boolean labelled;
  /** Null unless the license is hosted. */
  final Buyer buyer;
  private final String deviceCode;
  /** Null unless the machine only seems to be another one. */
  private final MusterException unreadable;
  /** Why there is no grant, where the device has one that it can't use; else null. */
  private final MusterException fault;

  Standing(Device device, VerifiedGrant grant, MusterException fault, DeviceState state, long left) {
    License license = state.license(device.use);
    this.grant = grant;
    this.fault = fault;
    this.left = left;
    now = device.clock.now();
    deviceCode = device.code;
    thisMachine = grant == null || Facts.sameMachine(grant.machine, device.machine);
    unreadable = thisMachine ? null : device.setup.unreadableFacts(grant, device.machine);
    boolean current = grant != null && now < nextStart(Math.max(grant.issued, device.remainingAt));
    remaining = grant != null && grant.deviceLicense ? left : current ? state.remaining(license) : -1;
    keptTime = state.times.seen;
    seatLost = grant == null && license.freed;
    revoked = license.revoked();
    taken = device.hasHeldGrant() && license.givenBack();
    noRoom = device.noRoom;
    quotaUsedUp = device.quotaUsedUp;
    position = device.position;
    outdated = state.outdated(license) || left == 0 && license.credit == 0;
    labelMark = state.labelMark;
    labelled = state.labelled;
    buyer = device.setup.hosted == null ? null : device.setup.hosted.buyer();
  }

  /**
   * When the quota may start again after a unix second, in milliseconds [PER-2]. That is the first of any month before
   * the expiry, as in the other SDKs.
   */
  long nextStart(long after) {
    if (grant.proof.every.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long first = Instant.ofEpochSecond(after).atOffset(ZoneOffset.UTC).toLocalDate().withDayOfMonth(1).plusMonths(1)
        .atStartOfDay(ZoneOffset.UTC).toEpochSecond();
    return first < grant.proof.expiry ? first * 1000 : Long.MAX_VALUE;
  }

  public boolean valid() {
    return grant != null && thisMachine && !over() && left != 0;
  }

  /** Whether less than half of the credit is left. A report brings more. */
  public boolean runsLow() {
    return left >= 0 && !grant.deviceLicense && left < (grant.credit + 1) / 2;
  }

  /** Whether a borrowed grant lasts. A server that is away is no problem then. */
  public boolean borrows() {
    return valid() && grant.borrowed;
  }

  /** Whether the device has a grant, or knows why its grant does not serve. */
  boolean knowsGrant() {
    return grant != null || fault != null;
  }

  /** Throws what counting would throw for a module. */
  public void checkModule(String module) {
    if (grant == null && (fault != null || buyer != null)) {
      throw reason();
    }
    Device.ordinal(grant, module);
  }

  boolean over() {
    return grant != null && now / 1000 >= grant.activeUntil;
  }

  boolean licenseOver() {
    return grant != null && now / 1000 >= grant.proof.expiry + grant.proof.grace;
  }

  String graceText() {
    long expiry = grant.proof.expiry;
    return String.format(Sentences.IN_GRACE, lastDay(expiry), lastDay(expiry + grant.proof.grace));
  }

  boolean inGrace() {
    return grant != null && now / 1000 >= grant.proof.expiry && !licenseOver();
  }

  /** Why the application may not work; null if it may. */
  public MusterException reason() {
    MusterException cause = cause();
    boolean lacksGrant = grant == null ? !revoked && fault == null : thisMachine && over();
    if (buyer != null && position == 0 && (lacksGrant || revoked)) {
      return buyer.reason(cause, this);
    } else if (!lacksGrant || position == 0 && noRoom == null) {
      return cause;
    }
    boolean refused = noRoom != null && !seatLost; // the text of a lost seat names the refusal already
    String text = cause.text() + (refused ? ", and " + noRoom.text() : "") + (position > 0 ? "; " + queued() : "");
    String remedy = position > 0 ? Sentences.QUEUED_REMEDY : refused ? noRoom.remedy() : cause.remedy();
    return new MusterException(cause.number(), text, remedy, cause.item());
  }

  String queued() {
    return String.format(Sentences.QUEUED, position);
  }

  /** The reason without the server's refusal and the position in its queue. */
  MusterException cause() {
    if (valid()) {
      return null;
    } else if (revoked) {
      return Faults.revoked();
    } else if (seatLost) {
      return new MusterException(Code.NO_GRANT, Sentences.SEAT_FREED, Sentences.SEAT_FREED_REMEDY, "");
    } else if (taken) {
      return new MusterException(Code.NO_GRANT, Sentences.GRANT_TAKEN, Sentences.GRANT_ENDED_REMEDY, "");
    } else if (grant == null) {
      return fault == null ? noGrant()
          : new MusterException(fault.number(), fault.text(), fault.remedy(), fault.item());
    } else if (unreadable != null) {
      return unreadable;
    } else if (!thisMachine) {
      return new MusterException(Code.COPIED, Sentences.OTHER_MACHINE, Sentences.OTHER_MACHINE_REMEDY,
          grant.itemName());
    } else if (over() && grant.deviceLicense) {
      return deviceLicenseEnded();
    } else if (licenseOver()) {
      return new MusterException(Code.GRANT_OVER, String.format(Sentences.LICENSE_ENDED, lastDay(grant.proof.expiry)),
          Sentences.LICENSE_ENDED_REMEDY, grant.itemName());
    } else if (over()) {
      return Faults.about(grant.itemName(), Code.GRANT_OVER,
          String.format(Sentences.GRANT_ENDED, MOMENT.format(Instant.ofEpochSecond(grant.activeUntil))));
    }
    return usedUp();
  }

  /** Names the clock if that is before the license's end. */
  private MusterException deviceLicenseEnded() {
    String text = String.format(Sentences.DEVICE_LICENSE_ENDED, lastDay(grant.activeUntil));
    long wall = System.currentTimeMillis() / 1000;
    if (wall >= grant.activeUntil) {
      return new MusterException(Code.GRANT_OVER, text, newLicense(deviceCode), grant.itemName());
    }
    text += "; " + String.format(Sentences.CLOCK_WAS_AHEAD, lastDay(now / 1000 + 1), lastDay(wall + 1));
    return new MusterException(Code.GRANT_OVER, text + "; its code is " + deviceCode, Sentences.CLOCK_WAS_AHEAD_REMEDY,
        grant.itemName());
  }

  /** The error for a device that has no uses left. */
  MusterException usedUp() {
    return grant.deviceLicense ? usesSpent(grant, 0, deviceCode) : creditUsed(grant, 0);
  }

  static MusterException usesSpent(VerifiedGrant license, long left, String deviceCode) {
    String text = left == 0 ? Sentences.DEVICE_LICENSE_USED_UP : "the device license has only " + uses(left);
    return new MusterException(Code.CREDIT_USED, text, newLicense(deviceCode), license.itemName());
  }

  private static String newLicense(String deviceCode) {
    return "get a new device license for the code " + deviceCode;
  }

  public static MusterException noGrant() {
    return Faults.of(Code.NO_GRANT, Sentences.NO_GRANT);
  }

  static MusterException creditUsed(VerifiedGrant grant, long left) {
    return Faults.about(grant.itemName(), Code.CREDIT_USED, left == 0
        ? Sentences.CREDIT_USED : "the device has only " + uses(left));
  }

  private static String uses(long left) {
    return left + (left == 1 ? " use left" : " uses left");
  }

  /** The day, in UTC, of the last second before an end. */
  static String lastDay(long end) {
    return Instant.ofEpochSecond(end - 1).atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }
}
