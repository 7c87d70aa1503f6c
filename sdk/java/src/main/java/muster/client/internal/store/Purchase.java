package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import muster.client.MusterException;
import muster.client.internal.wire.ActivationCode;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Malformed;

/** An activation code with what the portal gave for it, all of it secret. The native SDKs share its file [HOST-4]. */
public final class Purchase {
  private static final String KIND = "activation";

  public final String code;
  public final String licenseKey;
  /** The address of the buyer's page. */
  public final String page;
  /** "seats" or "uses"; empty for a license with both. */
  public final String counts;
  /** When the portal was last asked because no host answered, in unix seconds of the device. */
  public final long asked;
  /** The keys of the hosts from which the license has moved. Native programs look for their usage by them. */
  private final List<String> former;

  public Purchase(String code, String licenseKey, String page, String counts) {
    this(code, licenseKey, page, counts, 0, Collections.emptyList());
  }

  private Purchase(String code, String licenseKey, String page, String counts, long asked, List<String> former) {
    this.code = code;
    this.licenseKey = licenseKey;
    this.page = page;
    this.counts = counts;
    this.asked = asked;
    this.former = former;
  }

  public Purchase askedAt(long second) {
    return new Purchase(code, licenseKey, page, counts, second, former);
  }

  /** This purchase with the portal's newer answer. */
  public Purchase updatedBy(Purchase newer) {
    List<String> servers = LicenseKey.parse(licenseKey).servers();
    TreeSet<String> left = new TreeSet<>(former);
    if (Collections.disjoint(servers, LicenseKey.parse(newer.licenseKey).servers())) {
      left.addAll(servers);
    }
    return new Purchase(code, newer.licenseKey, newer.page, newer.counts, asked, new ArrayList<>(left));
  }

  /** This purchase with its page on another portal. */
  public Purchase moved(String from, String to) {
    return new Purchase(code, licenseKey, page.replace(from + "/c/", to + "/c/"), counts, asked, former);
  }

  /** The file for a product and a portal. */
  public static Path fileIn(Path folder, String product, String portal) {
    return fileIn(folder, KIND, product, portal);
  }

  static Path fileIn(Path folder, String kind, String product, String owner) {
    byte[] digest = Crypto.sha256(Bytes.utf8("[" + Json.quote(product) + "," + Json.quote(owner) + "]"));
    return folder.toAbsolutePath().resolve(kind + "-" + Bytes.hex(Arrays.copyOf(digest, 8)));
  }

  /** Null if the file is missing or damaged. */
  public static Purchase read(Path file) {
    try {
      Json json = SpoolFile.read(file, KIND);
      String code = json.text("code");
      LicenseKey.parse(json.text("licenseKey"));
      Malformed.unless(code.equals(ActivationCode.find(code)), "it has no code");
      return new Purchase(code, json.text("licenseKey"), json.text("page"), json.text("counts"), json.number("asked"),
          json.texts("former"));
    } catch (IOException | Malformed | MusterException | NumberFormatException e) {
      return null;
    }
  }

  /** Replaces the file in one step. Only this user can read it. */
  public void write(Path file) throws IOException {
    String json = "{\"code\":" + Json.quote(code) + ",\"licenseKey\":" + Json.quote(licenseKey) + ",\"page\":"
        + Json.quote(page) + ",\"counts\":" + Json.quote(counts) + ",\"asked\":" + asked + ",\"former\":["
        + former.stream().map(Json::quote).collect(Collectors.joining(",")) + "]}";
    replace(file, KIND, json);
  }

  static void replace(Path file, String kind, String json) throws IOException {
    Disk.makeFolder(file.getParent());
    Path draft = Files.createTempFile(file.getParent(), "new-" + kind, ""); // private, and this process's own
    OtherHome.handOver(draft);
    Disk.replace(file, draft, SpoolFile.encode(kind, json));
  }
}
