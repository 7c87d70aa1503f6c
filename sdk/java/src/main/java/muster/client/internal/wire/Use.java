package muster.client.internal.wire;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** What an application is and needs. It has to match an item of the license. */
public final class Use {
  /** The names of the charge ways by their numbers; 0 is any. */
  public static final List<String> CHARGE_WAYS = Collections.unmodifiableList(Arrays.asList("", "scan", "page",
      "device-yearly", "device-quarterly", "device-monthly", "device-daily", "concurrent-device", "server", "domain",
      "concurrent-instance"));

  public String product = "";
  public long version;
  public String edition = "";
  public String deployment = "";
  public List<String> modules = Collections.emptyList();
  public int chargeWay;
  public String validation = "";
  public long instances;
  /** The day of the release in days since 1970, or 0. It is not stored, so an update keeps its grant. */
  public long released;

  /** Whether a charge way counts scans or pages, not seats. */
  public static boolean metered(int chargeWay) {
    return chargeWay == 1 || chargeWay == 2;
  }

  /** Whether a charge way is known to count seats. */
  public static boolean countsSeats(int chargeWay) {
    return chargeWay != 0 && !metered(chargeWay) && chargeWay != CHARGE_WAYS.indexOf("domain");
  }

  /** Whether the seats of a charge way end soon after their programs: floating and server seats. */
  public static boolean shortSeat(int chargeWay) {
    return chargeWay < CHARGE_WAYS.size() && countsSeats(chargeWay) && !CHARGE_WAYS.get(chargeWay).startsWith("device");
  }

  /** Whether the name of the process replaces the validation value [PRJ-5]. */
  public boolean goesByProcess() {
    return validation.isEmpty() && !deployment.equals("browser") && !deployment.equals("mobile");
  }

  public static Use decode(byte[] bytes) {
    Reader in = new Reader(bytes);
    Use use = new Use();
    use.product = in.string8();
    use.version = in.u32();
    use.edition = in.string8();
    use.deployment = in.string8();
    use.modules = in.list8(Reader::string8);
    use.chargeWay = in.u8();
    use.validation = in.string8();
    use.instances = in.u32();
    return use;
  }

  /** The use as it is stored. Equal uses have equal bytes. */
  public byte[] encode() {
    Writer out = new Writer().string8(product).u32(version).string8(edition).string8(deployment).u8(modules.size());
    for (String module : modules) {
      out.string8(module);
    }
    return out.u8(chargeWay).string8(validation).u32(instances).done();
  }
}
