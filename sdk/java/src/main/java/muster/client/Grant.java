package muster.client;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.VerifiedGrant;

/** What the application was granted. Times are those of the server's clock. */
public final class Grant {
  /** The end of the year 9999, in unix seconds: the expiry of a perpetual license. */
  private static final long NO_END = 253_402_300_799L;

  /** The id of the operator's project. */
  public final String project;
  /** The id of the vendor's license. */
  public final String licenseId;
  /** The id of the item in that license. */
  public final String itemId;
  /** As in the license, such as "scan". */
  public final String chargeWay;
  /** Empty if the item allows every module. */
  public final List<String> modules;
  /** When the server gave it. */
  public final Instant issued;
  /** The grant ends here. */
  public final Instant activeUntil;
  /** For licenses by instance. */
  public final int instances;
  /** The license had expired when the grant was given, and served its days of grace. */
  public final boolean inGrace;
  /** The first moment after the license's last day; null for a license without an end. */
  public final Instant expires;
  /** The end of its days of grace; null for a license without an end. */
  public final Instant graceUntil;
  /** How many scans, pages or seats the vendor has licensed. */
  public final long quota;
  /** The item's edition; "" if it allows any. */
  public final String edition;
  /** The vendor's own values of the item, such as MaxCores=16; empty if it has none. */
  public final Map<String, String> values;
  /** Releases from this moment on are not licensed; null if all are. */
  public final Instant updatesUntil;
  /** For how long a seat may be borrowed; zero if it may not. */
  public final Duration borrowFor;
  /** "month" or "year" if the quota starts again so often; otherwise "". */
  public final String every;
  /** The seat is borrowed: it needs no server until {@link #activeUntil}. */
  public final boolean borrowed;
  /** It comes from a device license. */
  public final boolean deviceLicense;

  Grant(VerifiedGrant grant) {
    project = grant.project;
    licenseId = grant.licenseId;
    itemId = grant.itemId;
    chargeWay = Use.CHARGE_WAYS.get(grant.chargeWay);
    modules = Collections.unmodifiableList(new ArrayList<>(grant.modules.keySet()));
    issued = Instant.ofEpochSecond(grant.issued);
    activeUntil = Instant.ofEpochSecond(grant.activeUntil);
    instances = (int) grant.instances;
    inGrace = grant.inGrace;
    expires = grant.proof.expiry >= NO_END ? null : Instant.ofEpochSecond(grant.proof.expiry);
    graceUntil = expires == null ? null : expires.plusSeconds(grant.proof.grace);
    quota = grant.proof.quota;
    edition = grant.proof.edition;
    values = Collections.unmodifiableMap(grant.proof.values);
    updatesUntil = grant.proof.updatesUntil == 0 ? null : Instant.ofEpochSecond(grant.proof.updatesUntil);
    borrowFor = Duration.ofSeconds(grant.proof.borrow);
    every = grant.proof.every;
    borrowed = grant.borrowed;
    deviceLicense = grant.deviceLicense;
  }

  @Override
  public String toString() {
    return "Grant[" + licenseId + "/" + itemId + ", project " + project + ", " + chargeWay + ", modules " + modules
        + ", until " + activeUntil + (inGrace ? ", in grace]" : "]");
  }
}
