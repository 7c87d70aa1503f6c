package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import muster.client.MusterException;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.GrantSummary;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Use;

/**
 * A default directory and its siblings, which are those of the product's other projects. Usage belongs to the project
 * under which it was made. But the key of another project takes no second seat [APP-2]: a new directory inherits the
 * device from a sibling. Existing directories keep their devices.
 */
public final class Projects {
  private static final String KEY = "key";

  private final Path own;
  private final String product;
  private final LicenseKey key;
  private final boolean hosted;

  /** A hosted license has no siblings: each is a purchase of its own. */
  public Projects(Path own, String product, LicenseKey key, boolean hosted) {
    this.own = own;
    this.product = product;
    this.key = key;
    this.hosted = hosted;
  }

  /**
   * The name of a default directory, as in the other SDKs. It does not depend on addresses, passwords or vendor keys,
   * so the device stays the same when they change.
   */
  public static String nameOf(String product, String organization, String project) {
    byte[] hash = Crypto.sha256(Bytes.utf8(product + "\0" + organization + "\0" + project));
    return prefixOf(product) + Bytes.hex(Arrays.copyOf(hash, 8));
  }

  /** The beginning of all such names of a product. */
  public static String prefixOf(String product) {
    String name = product.replaceAll("[^A-Za-z0-9]+", "_");
    return name.substring(0, Math.min(32, name.length())) + "-";
  }

  private List<Path> siblings() {
    List<Path> all = hosted ? new ArrayList<>() : Disk.list(own.getParent(), prefixOf(product));
    all.remove(own);
    return all;
  }

  private Directory look(Path directory) {
    return new Directory(directory, key.servers());
  }

  /** Gives a new directory the device of the sibling with the longest seat. It takes no grant and no stream. */
  public void inherit(Facts here) throws IOException {
    if (Identity.uuidIn(own).length > 0) {
      return;
    }
    Inheritance heir = null;
    long until = 0;
    for (Path sibling : siblings()) {
      List<DeviceState> states = Identity.usedOn(sibling, here) ? look(sibling).statesOf(Identity.uuidIn(sibling))
          : Collections.emptyList();
      for (DeviceState state : states) {
        GrantSummary grant = lastSeat(state);
        boolean longTerm = !Use.shortSeat(grant.chargeWay);
        boolean better = heir == null || (longTerm == heir.longTerm ? grant.activeUntil > until : longTerm);
        if (grant.activeUntil > 0 && better) {
          String from = Inheritance.origin(sibling).getFileName().toString();
          heir = new Inheritance(state.uuid, state.deviceKey, from, longTerm);
          until = grant.activeUntil;
        }
      }
    }
    Inheritance found = heir;
    if (found != null) {
      Identity.underGate(own, () -> {
        found.write(own);
        return null;
      });
    }
  }

  /** The grant for a seat of this product and organization that lasts longest; an empty one if there is none. */
  private GrantSummary lastSeat(DeviceState state) {
    GrantSummary last = new GrantSummary(Bytes.NONE);
    for (License license : state.licenses) {
      GrantSummary grant = new GrantSummary(license.grant);
      if (grant.activeUntil > last.activeUntil && Use.countsSeats(grant.chargeWay)
          && grant.project.startsWith(key.organization + "-") && Use.decode(license.use).product.equals(product)) {
        last = grant;
      }
    }
    return last;
  }

  /** Whether a sibling with the same client UUID has borrowed a seat, or has a program that runs under it. */
  public boolean twinHolds(byte[] uuid, long item) {
    return anyTwin(uuid, store -> {
      Programs programs = new Programs(store, Bytes.NONE);
      return store.read(state -> state.hasLoan(item) || state.holding(item).stream().anyMatch(programs::runs));
    });
  }

  /** Ends the grants of those siblings, before the seat is given back. */
  public void endTwinGrants(byte[] uuid, long item) {
    anyTwin(uuid, store -> store.update(Store.WAIT_MILLIS, state -> {
      state.loseSeat(item);
      return false;
    }));
  }

  private boolean anyTwin(byte[] uuid, Predicate<Store> test) {
    return siblings().stream().anyMatch(sibling -> Identity.has(sibling, uuid) && look(sibling).test(uuid, test));
  }

  /** Lets the programs of other projects send this directory's usage. */
  public void keepKey() {
    Path path = own.resolve(KEY + "-" + key.serverName());
    LicenseKey kept = readKey(path);
    try {
      if (!hosted && (kept == null || !kept.text.equals(key.text))) {
        Purchase.replace(path, KEY, "{\"licenseKey\":" + Json.quote(key.text) + "}");
      }
    } catch (IOException e) {
      // The usage waits for its own key.
    }
  }

  private static LicenseKey readKey(Path path) {
    try {
      return LicenseKey.parse(SpoolFile.read(path, KEY).text("licenseKey"));
    } catch (IOException | Malformed | MusterException none) {
      return null;
    }
  }

  /**
   * Visits the other parts and the siblings that have usage to send, each with its own license key and today's
   * addresses. Under this program's key, the server could charge the wrong project.
   */
  public void eachWithUsage(Directory working, Store store, BiConsumer<Directory, LicenseKey> visit) {
    BiConsumer<Path, LicenseKey> parts = (directory, itsKey) -> Parts.shared(directory).stream().map(this::look)
        .filter(part -> !part.home.equals(working.home) && part.hasStates() && part.unsentElsewhere(store) > 0)
        .forEach(part -> visit.accept(part, itsKey));
    parts.accept(own, key);
    for (Path sibling : siblings()) {
      for (Path path : Disk.list(sibling, KEY + "-")) {
        LicenseKey kept = readKey(path);
        if (kept != null && !Collections.disjoint(kept.servers(), key.servers())
            && sibling.endsWith(nameOf(product, kept.organization, kept.project))) {
          kept.addresses.clear();
          kept.addresses.addAll(key.addresses);
          parts.accept(sibling, kept);
        }
      }
    }
  }

  /** Forgets a sibling's key that the server has refused. Its usage waits for a new key of that project. */
  public void forgetKey(LicenseKey refused) {
    Path sibling = own.resolveSibling(nameOf(product, refused.organization, refused.project));
    Disk.tryDelete(sibling.resolve(KEY + "-" + LicenseKey.parse(refused.text).serverName()));
  }
}
