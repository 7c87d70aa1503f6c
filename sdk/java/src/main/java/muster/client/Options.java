package muster.client;

import java.nio.file.Path;

/**
 * What a client is opened with. {@link Client#open} needs directory, license key, vendor key and product.
 * Product, version, edition, deployment, modules and charge way have to match an item of the
 * license.
 */
public final class Options {
  final Native.Options fields = new Native.Options();

  /** A directory on a local disk, this application's own. Any number of processes share it. */
  public Options directory(Path directory) {
    fields.directory = directory.toString();
    return this;
  }

  /** The string that the operator gives: a setting of the application. */
  public Options licenseKey(String key) {
    fields.licenseKey = key;
    return this;
  }

  /** The text of the vendor's .key.pub file, built into the application. */
  public Options vendorKey(String text) {
    fields.vendorKey = text;
    return this;
  }

  public Options product(String name) {
    fields.product = name;
    return this;
  }

  /** The product's major version. */
  public Options version(int major) {
    fields.version = major;
    return this;
  }

  public Options edition(String name) {
    fields.edition = name;
    return this;
  }

  /** browser, mobile, server, desktop or embedded. */
  public Options deployment(String kind) {
    fields.deployment = kind;
    return this;
  }

  public Options modules(String... names) {
    fields.modules = String.join(",", names);
    return this;
  }

  /** As in the license, such as "scan"; without it: any. */
  public Options chargeWay(String name) {
    fields.chargeWay = name;
    return this;
  }

  /** An application id or process name, if the project asks for one. */
  public Options validation(String name) {
    fields.validation = name;
    return this;
  }

  /** A UUID, or "hard-bound" to derive it from this machine; without it: one that is kept in the directory. */
  public Options clientUuid(String uuid) {
    fields.clientUuid = uuid;
    return this;
  }

  /** Instances that this device runs, for licenses by instance. */
  public Options instances(int count) {
    fields.instances = count;
    return this;
  }

  /** What to do with a directory that comes from another machine. */
  public Options copied(Copied choice) {
    fields.copied = choice.ordinal();
    return this;
  }

  /**
   * What people call this device. It goes only to a server whose operator has allowed that. Without it, a client
   * that is started in one call sends the host name; "" is none.
   */
  public Options label(String text) {
    fields.label = text;
    fields.noLabel = "".equals(text) ? 1 : 0;
    return this;
  }

  /** Whether a client that is started in one call keeps its problems off the standard error. */
  public Options quiet(boolean quiet) {
    fields.quiet = quiet ? 1 : 0;
    return this;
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
