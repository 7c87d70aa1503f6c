package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Directories that the native SDKs have written, as did earlier versions of this one. */
class UpgradeTest extends WithServer {
  @Test
  void grantAndUsageOfAllProcessesGoOn() throws Exception {
    try (Application first = Application.ofGo(server.reader(home)); Application second =
        Application.ofGo(server.reader(home))) {
      first.add(1);
      second.add(2);
    }
    String device = Files.readString(home.resolve("device"));
    server.ask("suspend");
    try (Client client = Client.open(server.reader(home))) {
      assertTrue(client.isValid());
      assertTrue(device.contains(client.state().clientUuid));
      client.add("QR", 4);
      assertEquals(7, client.state().unsent);
      server.ask("resume");
    }
    assertEquals(7, server.uses());
    assertEquals(device, Files.readString(home.resolve("device")), "both read the same facts of this machine");
    try (Application again = Application.ofGo(server.reader(home))) {
      again.add(8).run("send");
    }
    assertEquals(15, server.uses());
  }

  @Test
  void aUserKeepsTheGrantAndTheUsageOfANativeProgram() throws Exception {
    for (String name : List.of("anna", "bob")) {
      try (Application program = Application.ofGo(server.reader(home).user(name))) {
        program.add(2);
      }
    }
    try (Client client = Client.open(server.reader(home))) {
      assertFalse(client.isValid());
      client.close(Duration.ZERO);
    }
    try (Client client = Client.open(server.reader(home).user("Anna"))) {
      assertTrue(client.isValid());
      client.add("QR", 1);
      client.send();
    }
    assertEquals(5, server.uses());
  }

  /** The folder is put back as it was while its report was under way. */
  @Test
  void aReportWhoseAnswerWasLostCountsOnce() throws Exception {
    byte[] underWay;
    try (Application old = Application.ofGo(server.reader(home))) {
      server.ask("suspend");
      old.add(5).fails("send");
      underWay = Files.readAllBytes(home.resolve("1/state"));
      server.ask("resume");
      old.run("send");
    }
    Files.write(home.resolve("1/state"), underWay);
    try (Client client = Client.open(server.reader(home))) {
      assertEquals(5, client.state().unsent);
      client.send();
      assertEquals(List.of(0L, 5L), List.of(client.state().unsent, server.uses()));
    }
  }

  @Test
  void aProcessThatStillRunsKeepsItsFolder() throws Exception {
    try (Client client = server.checkedIn(home)) {
      try (Application old = Application.ofGo(server.reader(home))) {
        old.add(1);
        client.send();
        assertEquals(0, server.uses());
        old.add(2);
      }
      client.send();
      assertEquals(3, server.uses());
    }
  }

  @Test
  void aCreditGoesOn() throws Exception {
    Options few = server.reader(home).licenseKey(server.ask("credit 20"));
    try (Application old = Application.ofGo(few)) {
      old.add(15);
    }
    try (Client client = Client.open(few)) {
      assertEquals(5, client.left().getAsLong());
      client.add("QR", 5);
      assertFalse(client.isValid());
      client.send(Duration.ofMinutes(1));
      assertEquals(List.of(20L, "20"), List.of(client.left().getAsLong(), server.ask("uses few")));
    }
  }

  @Test
  void aProcessThatStillRunsKeepsItsCredit() throws Exception {
    Options few = server.reader(home).licenseKey(server.ask("credit 20"));
    try (Application old = Application.ofGo(few); Client client = Client.open(few)) {
      client.checkIn();
      client.add("QR", 20);
      old.add(20);
    }
  }

  /** Earlier versions kept a credit in the folder of each process. */
  @Test
  void usageUnderTheCreditOfAProcessIsSent() throws Exception {
    try (Client client = besideNativeCredit(4)) {
      Files.move(home.resolve("25"), home.resolve("7"));
      assertEquals(4, client.state().unsent);
      client.send();
      assertEquals(List.of(0L, "4"), List.of(client.state().unsent, server.ask("uses few")));
    }
  }

  @Test
  void aSharedCreditWaitsAMonthForItsProgram() throws Exception {
    try (Client client = besideNativeCredit(4)) {
      client.send();
      assertEquals("0", server.ask("uses few"));
      Files.setLastModifiedTime(home.resolve("25"), FileTime.from(Instant.now().minus(Duration.ofDays(31))));
      client.send();
      assertEquals("4", server.ask("uses few"));
    }
  }

  /** A client in a directory where a native program has ended with unsent uses under its own credit. */
  private Client besideNativeCredit(int uses) throws Exception {
    Options few = server.reader(home).licenseKey(server.ask("credit 20"));
    Client client = Client.open(few);
    try (Application old = Application.ofGo(few)) {
      old.add(uses);
    }
    return client;
  }

  @Test
  void aHardBoundUuidStays() throws Exception {
    Path program = Files.writeString(home.resolve("main.go"), "package main\nimport (\"fmt\"; \"muster/client\")\n"
        + "func main() { uuid, _ := client.HardBound(); fmt.Print(uuid) }");
    Process go = new ProcessBuilder("go", "run", program.toString()).redirectErrorStream(true).start();
    String theirs = new String(go.getInputStream().readAllBytes(), UTF_8);
    Options options = server.reader(home).clientUuid("hard-bound");
    if (theirs.startsWith("00000000-")) { // a machine without an id
      ClientTest.refused(Code.BAD_OPTION, () -> Client.open(options));
      return;
    }
    try (Client client = Client.open(options)) {
      assertEquals(theirs, client.state().clientUuid);
    }
  }
}
