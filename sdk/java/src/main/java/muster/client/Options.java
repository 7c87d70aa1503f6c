package muster.client;

import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import muster.client.internal.Entered;
import muster.client.internal.Faults;
import muster.client.internal.Setup;
import muster.client.internal.host.Host;
import muster.client.internal.net.Call;
import muster.client.internal.wire.Use;

/**
 * What a client is opened with. {@link Client#open} needs directory, license key, vendor key and product.
 * Product, version, edition, deployment, modules and charge way have to match an item of the
 * license.
 */
public final class Options {
  private Path directory;
  private String licenseKey = "";
  private String portal = "";
  private String vendorKey = "";
  private String product = "";
  private int version;
  private String released = "";
  private String edition = "";
  private String deployment = "";
  private String modules = "";
  private String chargeWay = "";
  private String validation = "";
  private String clientUuid = "";
  private String user = "";
  private int instances;
  private Copied copied = Copied.CONTINUES;
  private String label;
  private Platform platform;
  boolean quiet;
  boolean keepSeat;
  Duration startTimeout = Duration.ZERO;
  Duration waitForSeat = Duration.ZERO;
  IntConsumer onPosition;

  /** Options with nothing set. */
  public Options() {}

  /** A directory on a local disk, this application's own. Any number of processes share it. */
  public Options directory(Path directory) {
    this.directory = directory;
    return this;
  }

  /** The string that the operator gives, or a device license: a setting of the application. */
  public Options licenseKey(String key) {
    licenseKey = text(key);
    return this;
  }

  /**
   * The address of your customers' portal, if you host licenses. A start in one call then takes a text with an
   * activation code in place of the license key, or an empty one for the code that was entered last. On
   * {@link Code#BAD_CODE}, ask the user for a code. {@link Client#open} takes only the code that a start has kept.
   *
   * <p>Errors and events are then worded for the buyer. They may have the address of his page, which is as secret as
   * the code: show them, and do not log them.
   */
  public Options portal(String address) {
    portal = text(address);
    return this;
  }

  /** The text of the vendor's .key.pub file, built into the application. */
  public Options vendorKey(String text) {
    vendorKey = text(text);
    return this;
  }

  /** As in the license. */
  public Options product(String name) {
    product = text(name);
    return this;
  }

  /** The product's major version. */
  public Options version(int major) {
    version = major;
    return this;
  }

  /** The day of this release, such as "2027-03-01". A license with UpdatesUntil refuses later releases. */
  public Options released(String day) {
    released = text(day);
    return this;
  }

  /** For licenses that name an edition. */
  public Options edition(String name) {
    edition = text(name);
    return this;
  }

  /** browser, mobile, server, desktop or embedded. */
  public Options deployment(String kind) {
    deployment = text(kind);
    return this;
  }

  /** The modules that the license has to have. */
  public Options modules(String... names) {
    modules = String.join(",", names);
    return this;
  }

  /** As in the license, such as "scan"; without it: any. */
  public Options chargeWay(String name) {
    chargeWay = text(name);
    return this;
  }

  /** An application id for projects that ask for one; default: the process name. */
  public Options validation(String name) {
    validation = text(name);
    return this;
  }

  /** A UUID, or "hard-bound" to derive it from this machine; without it: one that is kept in the directory. */
  public Options clientUuid(String uuid) {
    clientUuid = text(uuid);
    return this;
  }

  /**
   * The person who works with the application: at most 64 bytes, on one line. The seat then belongs to this name, on
   * any machine, and the label is "user@label". Several users may share the directory. Under a device license it has
   * no effect.
   */
  public Options user(String name) {
    user = text(name);
    return this;
  }

  /** Instances that this device runs, for licenses by instance. */
  public Options instances(int count) {
    instances = count;
    return this;
  }

  /** What to do with a directory that comes from another machine. */
  public Options copied(Copied choice) {
    copied = Objects.requireNonNull(choice);
    return this;
  }

  /**
   * What people call this device. It goes only to a server whose operator has allowed that. Without it, a client
   * that is started in one call sends the host name; "" is none.
   */
  public Options label(String text) {
    label = text;
    return this;
  }

  /** Whether a client that is started in one call keeps its problems off the standard error. */
  public Options quiet(boolean quiet) {
    this.quiet = quiet;
    return this;
  }

  /**
   * How long a start in one call tries to get a grant, such as 2 seconds for a command-line tool. The default is 10.
   */
  public Options startTimeout(Duration longest) {
    startTimeout = Objects.requireNonNull(longest);
    return this;
  }

  /** How long a start in one call waits in the server's queue if all seats are taken. The default is not at all. */
  public Options waitForSeat(Duration longest) {
    return waitForSeat(longest, null);
  }

  /**
   * As {@link #waitForSeat(Duration)}. The callback gets the position in the queue, from 1, whenever it changes.
   * Interrupting the thread ends the wait with {@link Code#CLOSED}. If the seat is lost later, the background work
   * waits again, and tells its position by {@link Event.Kind#QUEUED}.
   */
  public Options waitForSeat(Duration longest, IntConsumer position) {
    waitForSeat = Objects.requireNonNull(longest);
    onPosition = position;
    return this;
  }

  /**
   * Whether floating and server seats stay taken when a started client or a feature ends, until their grants end.
   * Otherwise the device's last program gives them back, unless they are borrowed, or it has a client UUID or a user.
   */
  public Options keepSeat(boolean keep) {
    keepSeat = keep;
    return this;
  }

  /** The system's clock, ids and folders, where the SDK does not know them itself. */
  public Options platform(Platform system) {
    platform = system;
    return this;
  }

  /** The options as texts, to open a client with later, as background work on a phone does. It has the license key. */
  public Map<String, String> toMap() {
    Map<String, String> map = new TreeMap<>();
    map.put("directory", hasDirectory() ? directory.toString() : "");
    map.put("licenseKey", licenseKey);
    map.put("portal", portal);
    map.put("vendorKey", vendorKey);
    map.put("product", product);
    map.put("version", String.valueOf(version));
    map.put("released", released);
    map.put("edition", edition);
    map.put("deployment", deployment);
    map.put("modules", modules);
    map.put("chargeWay", chargeWay);
    map.put("validation", validation);
    map.put("clientUuid", clientUuid);
    map.put("user", user);
    map.put("instances", String.valueOf(instances));
    map.put("copied", copied.name());
    map.put("label", startLabel());
    return map;
  }

  /** The options of {@link #toMap}. The platform is not among them. */
  public static Options fromMap(Map<String, String> map) {
    return new Options().directory(Paths.get(map.get("directory"))).licenseKey(map.get("licenseKey"))
        .vendorKey(map.get("vendorKey")).product(map.get("product")).version(Integer.parseInt(map.get("version")))
        .edition(map.get("edition")).deployment(map.get("deployment")).modules(map.get("modules"))
        .chargeWay(map.get("chargeWay")).validation(map.get("validation")).clientUuid(map.get("clientUuid"))
        .instances(Integer.parseInt(map.get("instances"))).copied(Copied.valueOf(map.get("copied")))
        .label(map.get("label")).released(map.get("released")).portal(map.get("portal")).user(map.get("user"));
  }

  /** The application may change its options after the start. */
  Options copy() {
    Options copy = fromMap(toMap()).directory(directory).platform(platform).quiet(quiet).keepSeat(keepSeat);
    return copy.startTimeout(startTimeout).waitForSeat(waitForSeat, onPosition);
  }

  /** The options of a feature's child. Only an activation code still needs the portal. */
  Options forFeature(String module, boolean hosted) {
    return copy().modules(module).portal(hosted ? portal : "");
  }

  /** Null is a text that is left out. */
  static String text(String given) {
    return given == null ? "" : given;
  }

  /** The license that a text stands for. Without a call, the portal is not asked. */
  Entered entered(String pasted, String vendor, String productName, Call call) {
    Entered entered = new Entered(text(pasted));
    if (!portal.isEmpty()) {
      entered.resolve(portal, text(vendor), text(productName), hasDirectory() ? directory : null, platform(), call);
    }
    return entered;
  }

  Setup toCheck(String key, Call call) {
    boolean isKey = Entered.isKey(text(key)); // it needs no files, so the user may have no home
    return setup(isKey ? new Entered(key) : entered(key, vendorKey, product, call), vendorKey, product);
  }

  private Setup setup(Entered entered, String vendor, String productName) {
    return new Setup(entered.licenseKey(), text(vendor), use(text(productName)), clientUuid, platform())
        .under(entered.hosted()).as(user);
  }

  Setup toOpen() {
    if (!hasDirectory()) {
      throw Faults.missing("directory");
    }
    return toCheck(licenseKey, null).forClient(directory, text(label), copied);
  }

  Setup toStart(Entered entered, String vendor, String productName) {
    return setup(entered, vendor, productName).forClient(hasDirectory() ? directory : null, startLabel(), copied);
  }

  Setup toDeviceCode(String productName) {
    return inDirectory(new Setup(null, "", use(text(productName)), clientUuid, platform()));
  }

  /** Gives a setup the directory that a start would use. */
  Setup inDirectory(Setup setup) {
    return setup.in(hasDirectory() ? directory : null, copied);
  }

  private String startLabel() {
    String name = label == null ? platform().name() : label;
    return label != null || Setup.isLabel(name) ? name : "";
  }

  private boolean hasDirectory() {
    return directory != null && !directory.toString().isEmpty();
  }

  private Platform platform() {
    return platform == null ? Host.HERE : platform;
  }

  private Use use(String name) {
    Use use = new Use();
    use.product = name;
    use.version = Integer.toUnsignedLong(version);
    use.released = released.isEmpty() ? 0 : releaseDay();
    use.edition = edition;
    use.deployment = deployment;
    use.modules = new ArrayList<>();
    for (String module : modules.split(",")) {
      if (!module.trim().isEmpty()) {
        use.modules.add(module.trim());
      }
    }
    use.chargeWay = Use.CHARGE_WAYS.indexOf(chargeWay);
    if (use.chargeWay < 0) {
      throw Faults.of(Code.BAD_OPTION, '"' + chargeWay + "\" is none of the charge ways "
          + String.join(", ", Use.CHARGE_WAYS.subList(1, Use.CHARGE_WAYS.size())));
    }
    use.validation = validation;
    use.instances = Integer.toUnsignedLong(instances);
    return use;
  }

  private long releaseDay() {
    try {
      long day = LocalDate.parse(released).toEpochDay();
      if (day > 0 && released.length() == "2027-03-01".length()) {
        return day;
      }
    } catch (DateTimeParseException e) {
      // The error below shows the form.
    }
    throw Faults.of(Code.BAD_OPTION, "the day of release \"" + released + "\" is no day such as 2027-03-01");
  }

  /** It leaves out the license key, which holds a password. */
  @Override
  public String toString() {
    return "Options[product " + product + ", version " + version + ", modules " + modules + ", directory " + directory
        + "]";
  }

  /** The choices for a directory that comes from another machine. */
  public enum Copied {
    /** Go on as that device: right after a move. */
    CONTINUES,
    /** Throw a {@link MusterException} with {@link Code#COPIED}. */
    FAILS,
    /** Become a new device with a seat of its own. */
    IS_NEW
  }
}
