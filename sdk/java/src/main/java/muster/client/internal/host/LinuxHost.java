package muster.client.internal.host;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Linux. The facts are those that the Go SDK reads (internal/machine). */
final class LinuxHost extends Host {
  private static final long TRUSTED_MILLIS = 1000;
  private static final List<String> PROCESSOR_FIELDS = Arrays.asList(
      "vendor_id", "cpu family", "model", "model name", "stepping", "CPU implementer", "CPU part", "Serial");

  private List<String> facts;
  /** The boot clock less Java's monotonic one, which stands still while the machine sleeps. */
  private long asleep = Long.MIN_VALUE;
  private long readAt;
  private long readAtWall;

  /** Reading the system's clock takes as long as the rest of an add, so it is read about once a second. */
  @Override
  public synchronized long bootMillis() {
    long awake = super.bootMillis();
    long wall = System.currentTimeMillis();
    if (awake - readAt > TRUSTED_MILLIS || Math.abs(wall - readAtWall) > TRUSTED_MILLIS) {
      String seconds = first("/proc/uptime").split(" ")[0];
      readAt = awake;
      readAtWall = wall;
      awake = super.bootMillis(); // else a pause before the read would count as sleep, and the maximum would keep it
      asleep = seconds.isEmpty() ? 0 : Math.max(asleep, (long) (Double.parseDouble(seconds) * 1000) - awake);
    }
    return awake + asleep;
  }

  @Override
  public boolean countsSleep() {
    return true;
  }

  @Override
  public String bootId() {
    return first("/proc/sys/kernel/random/boot_id");
  }

  @Override
  public String name() {
    return first("/proc/sys/kernel/hostname");
  }

  @Override
  public synchronized List<String> facts() {
    if (facts == null) {
      facts = Arrays.asList(first("/etc/machine-id", "/var/lib/dbus/machine-id"), processor(), board(), networkCard());
    }
    return facts;
  }

  private static String processor() {
    Set<String> entries = new LinkedHashSet<>();
    for (String line : first("/proc/cpuinfo").split("\n")) {
      String[] field = line.split(":", 2);
      if (field.length == 2 && PROCESSOR_FIELDS.contains(field[0].trim())) {
        entries.add(field[0].trim() + "=" + field[1].trim());
      }
    }
    return String.join(";", entries);
  }

  /** Applications usually may not read the board's serial number: then a disk's is used. */
  private static String board() {
    List<String> serials = new ArrayList<>(Arrays.asList(first("/sys/class/dmi/id/board_serial"),
        first("/sys/class/dmi/id/product_uuid"), first("/proc/device-tree/serial-number")));
    for (String disk : entries("/sys/block/")) {
      if (!first(disk + "/removable").equals("1")) {
        serials.add(first(disk + "/device/wwid", disk + "/wwid", disk + "/device/serial", disk + "/serial"));
      }
    }
    return serial(serials);
  }

  /** The lowest address of a physical card. Java's own list lacks cards that have no IP address. */
  private static String networkCard() {
    TreeSet<String> addresses = new TreeSet<>();
    for (String card : entries("/sys/class/net/")) {
      if (new File(card, "device").exists() && first(card + "/address").length() == "00:00:00:00:00:00".length()) {
        addresses.add(first(card + "/address"));
      }
    }
    return addresses.isEmpty() ? "" : addresses.first();
  }

  private static Set<String> entries(String folder) {
    Set<String> paths = new TreeSet<>();
    String[] names = new File(folder).list();
    for (String name : names == null ? new String[0] : names) {
      paths.add(folder + name);
    }
    return paths;
  }

  /** The content of the first file that has one. */
  private static String first(String... paths) {
    for (String path : paths) {
      try {
        String content = new File(path).canRead() ? readAll(new FileInputStream(path)).trim() : "";
        if (!content.isEmpty()) {
          return content;
        }
      } catch (IOException e) {
        // The next file may serve.
      }
    }
    return "";
  }
}
