package muster.client.internal;

import java.time.Instant;
import java.time.ZoneOffset;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.store.DeviceState;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.wire.VerifiedGrant;

/** A device's grant and credit at one moment, and what follows from them. */
public final class Standing {
  static final String SEAT_LOST = "the operator freed this device's seat, and the license server gave it no new one";

  /** Null if there is none. */
  public final VerifiedGrant grant;
  /** By the server's clock, in unix milliseconds. */
  public final long now;
  /** Uses until the next contact; -1 where the license does not limit them. */
  public final long left;
  /** The time that is stored for the next run. */
  final long keptTime;
  final boolean thisMachine;
  /** The grant was dropped, since the operator had freed its seat. */
  final boolean seatLost;
  /** A check-in would bring something that the grant lacks. */
  final boolean outdated;
  final long labelMark;
  final boolean labelled;

  Standing(VerifiedGrant grant, DeviceState state, License license, long now, boolean thisMachine) {
    this.grant = grant;
    this.now = now;
    this.thisMachine = thisMachine;
    left = grant == null || grant.credit == 0 ? -1 : state.left(license);
    keptTime = state.times.seen;
    seatLost = grant == null && license.freed;
    outdated = state.outdated(license) || left == 0 && license.credit == 0;
    labelMark = state.labelMark;
    labelled = state.labelled;
  }

  public boolean valid() {
    return grant != null && thisMachine && !over() && left != 0;
  }

  /** Whether less than half of the credit is left. A report brings more. */
  public boolean runsLow() {
    return left >= 0 && left < (grant.credit + 1) / 2;
  }

  /** Throws what counting would throw for a module. */
  public void checkModule(String module) {
    Device.ordinal(grant, module);
  }

  boolean over() {
    return grant != null && now / 1000 >= grant.activeUntil;
  }

  boolean licenseOver() {
    return grant != null && now / 1000 >= grant.proof.expiry + grant.proof.grace;
  }

  boolean inGrace() {
    return grant != null && now / 1000 >= grant.proof.expiry && !licenseOver();
  }

  /** Why the application may not work; null if it may. */
  public MusterException reason() {
    if (valid()) {
      return null;
    } else if (seatLost) {
      return new MusterException(Code.NO_GRANT, SEAT_LOST, "ask the operator for a seat, and check in again", "");
    } else if (grant == null) {
      return noGrant();
    } else if (!thisMachine) {
      return new MusterException(Code.COPIED, "the grant was given to another machine",
          "check in: this machine needs a grant of its own", grant.itemName());
    } else if (licenseOver()) {
      return new MusterException(Code.GRANT_OVER, "the license ended on " + lastDay(grant.proof.expiry),
          "have the operator import a renewed license file", grant.itemName());
    } else if (over()) {
      return Faults.about(grant.itemName(), Code.GRANT_OVER, "the grant ended at "
          + Instant.ofEpochSecond(grant.activeUntil));
    }
    return creditUsed(grant, 0);
  }

  public static MusterException noGrant() {
    return Faults.of(Code.NO_GRANT, "nothing was granted yet");
  }

  static MusterException creditUsed(VerifiedGrant grant, long left) {
    return Faults.about(grant.itemName(), Code.CREDIT_USED, left == 0
        ? "the device has used all that was set aside for it" : "the device has only " + left + " uses left");
  }

  /** The day, in UTC, of the last second before an end. */
  static String lastDay(long end) {
    return Instant.ofEpochSecond(end - 1).atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }
}
