package example;

import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import muster.client.Client;
import muster.client.DeviceCode;
import muster.client.Grant;
import muster.client.Options;

/** A desktop program that works with a license key or a device license. Its arguments are the two keys. */
public final class Workstation {
  private Workstation() {}

  public static void main(String[] args) {
    String licenseKey = args[0];
    String vendorKey = args[1];
    if (licenseKey.isEmpty()) {
      DeviceCode code = Client.deviceCode("Cad").withPortal("https://licenses.example.com");
      System.out.println("Get a device license for " + code + "\n" + code.qrText());
      return;
    }
    Options options = new Options().version(3).released("2027-03-01")
        .waitForSeat(Duration.ofMinutes(10), position -> System.out.println("waiting at position " + position));
    Client client = Client.start(licenseKey, vendorKey, "Cad", options);
    Grant grant = client.grant();
    System.out.println("cores: " + grant.values.getOrDefault("MaxCores", "any"));
    if (!grant.deviceLicense && !grant.borrowFor.isZero()) {
      client.borrow(LocalDate.now(ZoneOffset.UTC).plusDays(3));
    }
  }
}
