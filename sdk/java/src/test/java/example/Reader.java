package example;

import java.nio.file.Files;
import java.nio.file.Paths;
import muster.client.Client;
import muster.client.Code;
import muster.client.Grant;
import muster.client.MusterException;
import muster.client.Options;

/**
 * A small application with a license: it counts what it scans. It scans nothing; the number of scans is its argument.
 */
public final class Reader {
  public static void main(String[] args) throws Exception {
    int scans = Integer.parseInt(args[0]);
    String vendorKey = new String(Files.readAllBytes(Paths.get("vendor.key.pub")), "UTF-8"); // better built in

    Options options = new Options()
        .directory(Paths.get("reader-data"))
        .licenseKey(System.getenv("LICENSE_KEY"))
        .vendorKey(vendorKey)
        .product("Reader").version(3).modules("QR");
    try (Client client = Client.open(options)) {
      if (!client.isValid()) { // a grant of the last run may still be good
        client.checkIn();
      }
      client.start(); // renews the grant and sends usage in the background
      Grant grant = client.grant();
      System.out.println("licensed by " + grant.licenseId + "/" + grant.itemId);
      client.add("QR", scans);
    } catch (MusterException e) {
      String reason = e.code() == Code.LIMIT_EXCEEDED ? "the license is used up" : e.getMessage();
      System.err.println("reader: " + reason);
      System.exit(1);
    }
    System.out.println(scans + " scans counted");
  }
}
