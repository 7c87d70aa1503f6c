package muster.client.internal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Options.Copied;
import muster.client.internal.store.Claim;
import muster.client.internal.store.Facts;
import muster.client.internal.store.Inheritance;
import muster.client.internal.store.Parts;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.VerifiedGrant;

/**
 * Starts in a default directory that several machines may see, as in a network home [APP-1]. A machine's facts can't
 * tell that from a move, after which the directory has to keep its seat. Simultaneous use and the server's refusal can.
 * In these two cases the machine goes on in a part of the directory, with a client UUID of its own.
 */
public final class Machines {
  /** Opens a session in the setup's directory, and gets a grant. After a failure, the session is closed. */
  public interface Starter {
    Session start(boolean mayWait);
  }

  private final Setup setup;
  private final Starter starter;
  private final int askedWay;
  private boolean mayWait = true;

  private Machines(Setup setup, Starter starter) {
    this.setup = setup;
    this.starter = starter;
    askedWay = setup.use.chargeWay;
  }

  public static Session start(Setup setup, Starter starter) {
    boolean chosen = setup.defaultDirectory == null || setup.sharesUuid() || setup.copied != Copied.CONTINUES;
    return chosen ? starter.start(true) : new Machines(setup, starter).onMachine(setup.defaultDirectory);
  }

  private Session onMachine(Path directory) {
    Optional<Path> served = Parts.served(directory, setup.machine);
    try {
      return onSeat(served.orElse(directory));
    } catch (MusterException refusal) {
      if (served.isPresent() || !needsOwnDevice(directory, refusal)) {
        throw refusal;
      }
      mayWait = refusal.code() != Code.LIMIT_EXCEEDED; // else the time to wait is over
    }
    try {
      Path part = Parts.makeBound(directory, setup.machine);
      Session session = onSeat(part);
      Parts.markServed(part);
      return session;
    } catch (IOException e) {
      throw setup.unusable(e);
    }
  }

  /**
   * Whether a refusal concerns only the directory's client UUID. That of a clone names no item. Servers of 1.1.0 also
   * refuse an inherited seat whose former project has no room.
   */
  private boolean needsOwnDevice(Path directory, MusterException refusal) {
    if (refusal.code() == Code.CLONE) {
      return !refusal.item().isEmpty() && Facts.toBind(setup.machine.mark(setup.deviceUuid)) != 0;
    }
    return refusal.code() == Code.LIMIT_EXCEEDED && Inheritance.of(directory).longTerm;
  }

  /** Learns the charge way from the directory's own grant, and leaves a short seat to the machine that was first. */
  private Session onSeat(Path directory) {
    Session joined = join(directory);
    if (joined != null) {
      return joined;
    }
    Session session = in(directory, askedWay);
    VerifiedGrant grant = session.standing().grant;
    if (grant == null || !Use.shortSeat(grant.chargeWay)) {
      return session;
    }
    Claim claim = claim(directory, grant.chargeWay);
    if (claim.seat == 0) {
      session.claim = claim;
      return session;
    }
    session.close();
    try {
      return inSeat(directory, claim, grant.chargeWay);
    } catch (MusterException e) {
      if (!isOfDisk(e)) {
        throw e;
      }
      return in(directory, askedWay); // [APP-6]
    }
  }

  /** Starts in the part in which this machine works already; null if there is none for this application. */
  private Session join(Path directory) {
    Claim claim = claim(directory, 0);
    if (claim.seat == 0 || askedWay != 0 && askedWay != claim.chargeWay) {
      claim.drop();
      return null;
    }
    try {
      return inSeat(directory, claim, claim.chargeWay);
    } catch (MusterException e) {
      if (isOfDisk(e) || Hosted.isRefusal(e) && e.code() != Code.LIMIT_EXCEEDED) {
        return null;
      }
      throw e;
    }
  }

  private static boolean isOfDisk(MusterException e) {
    return e.code() == Code.DISK_FAILED || e.code() == Code.BAD_DIRECTORY;
  }

  /** The boot id is the same in all containers of a host, and differs between the nodes of one image. */
  private Claim claim(Path directory, int chargeWay) {
    return Claim.take(Inheritance.origin(directory), chargeWay, () -> {
      String boot = setup.platform.bootId();
      return Bytes.hex(Crypto.sha256(Bytes.utf8(boot.isEmpty() ? setup.platform.name() : boot))).substring(0, 16);
    });
  }

  /** A part asks only for one charge way, so it never takes a long-term seat. */
  private Session inSeat(Path directory, Claim claim, int chargeWay) {
    try {
      Session session = in(Parts.seat(directory, claim.seat), chargeWay);
      session.claim = claim;
      return session;
    } catch (RuntimeException e) {
      claim.drop();
      throw e;
    }
  }

  private Session in(Path directory, int chargeWay) {
    setup.directory = directory;
    setup.use.chargeWay = chargeWay;
    return starter.start(mayWait);
  }
}
