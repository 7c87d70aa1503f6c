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
import java.util.stream.Collectors;

/** Linux. The facts are those that the Go SDK reads (internal/machine). */
final class LinuxHost extends Host {
  private static final long TRUSTED_MILLIS = 1000;
  private static final List<String> PROCESSOR_FIELDS = Arrays.asList(
      "vendor_id", "cpu family", "model", "model name", "stepping", "CPU implementer", "CPU part", "Serial");

  private final String sys;
  private final boolean sudo;
  private List<String> facts;
  private List<String> serials;
  private List<String> cards;
  /** The boot clock less Java's monotonic one, which stands still while the machine sleeps. */
  private long asleep = Long.MIN_VALUE;
  private long readAt;
  private long readAtWall;

  /** The arguments are where sysfs is mounted, and whether sudo has started the process. */
  LinuxHost(String sys, boolean sudo) {
    this.sudo = sudo;
    this.sys = sys;
  }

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
      String card = cards().isEmpty() ? "" : cards().get(0);
      facts = Arrays.asList(first("/etc/machine-id", "/var/lib/dbus/machine-id"), processor(), serial(serials()), card);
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

  /** Only root may read the board's serial number. Under sudo it comes last, so that a device code fits the user. */
  @Override
  public synchronized List<String> serials() {
    if (serials == null) {
      String dmi = sys + "/class/dmi/id/";
      String board = serial(Arrays.asList(first(dmi + "board_serial"), first(dmi + "product_uuid")));
      serials = new ArrayList<>(disks());
      serials.add(0, first("/proc/device-tree/serial-number"));
      serials.add(sudo ? serials.size() : 0, board);
      serials.removeIf(Host::isPlaceholder);
    }
    return serials;
  }

  private List<String> disks() {
    return entries(sys + "/block/").stream().filter(disk -> !first(disk + "/removable").equals("1"))
        .map(disk -> first(disk + "/device/wwid", disk + "/wwid", disk + "/device/serial", disk + "/serial"))
        .collect(Collectors.toList());
  }

  /** Java's own list lacks cards that have no IP address. */
  @Override
  public synchronized List<String> cards() {
    if (cards == null) {
      cards = entries(sys + "/class/net/").stream().filter(card -> new File(card, "device").exists())
          .map(card -> first(card + "/address")).filter(address -> address.length() == "00:00:00:00:00:00".length())
          .sorted().collect(Collectors.toList());
    }
    return cards;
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
