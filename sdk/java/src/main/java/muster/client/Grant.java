package muster.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
  }

  @Override
  public String toString() {
    return "Grant[" + licenseId + "/" + itemId + ", project " + project + ", " + chargeWay + ", modules " + modules
        + ", until " + activeUntil + (inGrace ? ", in grace]" : "]");
  }
}
