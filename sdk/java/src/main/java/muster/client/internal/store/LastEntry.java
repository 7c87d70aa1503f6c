package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.Faults;
import muster.client.internal.wire.Malformed;

/** What the user of a program with a portal has entered last. The native SDKs share its files [HOST-4]. */
public final class LastEntry {
  private static final String KIND = "entered";

  /** An activation code is in the purchase file of this portal. */
  public final String portal;
  /** The text with a license key or a device license; empty after a code. */
  public final String licenseKey;

  public LastEntry(String portal, String licenseKey) {
    this.portal = portal;
    this.licenseKey = licenseKey;
  }

  /** The owner is a vendor key in hexadecimal, or a portal. */
  public static Path fileIn(Path folder, String product, String owner) {
    return Purchase.fileIn(folder, KIND, product, owner);
  }

  /** The first intact entry, or an empty one. */
  public static LastEntry read(List<Path> files) {
    for (Path file : files) {
      try {
        Json json = SpoolFile.read(file, KIND);
        return new LastEntry(json.text("portal"), json.text("licenseKey"));
      } catch (IOException | Malformed | MusterException e) {
        continue; // missing or damaged
      }
    }
    return new LastEntry("", "");
  }

  /** Throws if the disk may hide an entry or a purchase. The user would be asked for a code that is there. */
  public static void checkReadable(Path file) {
    try {
      if (!Files.notExists(file)) {
        Disk.read(file);
      }
    } catch (IOException e) {
      throw Faults.of(Code.BAD_DIRECTORY, "the license that was entered last can't be read", e);
    }
  }

  /** Replaces the files that have another entry. */
  public void write(List<Path> files) throws IOException {
    for (Path file : files) {
      if (!read(Collections.singletonList(file)).json().equals(json())) {
        Purchase.replace(file, KIND, json());
      }
    }
  }

  private String json() {
    return "{\"portal\":" + Json.quote(portal) + ",\"licenseKey\":" + Json.quote(licenseKey) + "}";
  }
}
