package muster.client;

import static muster.client.ClientTest.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** A directory that is deleted, moved away or replaced while its programs run. */
class DeletedDirectoryTest extends WithServer {
  private static final String GIVEN_UUID = "00000000-0000-0000-0000-000000000001";

  private Path directory() {
    return home.resolve("state");
  }

  private Options reader() {
    return server.reader(directory());
  }

  private void shell(String script) throws Exception {
    assertEquals(0, new ProcessBuilder("sh", "-ec", script).directory(home.toFile()).inheritIO().start().waitFor());
  }

  private static Client checkedIn(Options options) {
    Client client = Client.open(options);
    client.checkIn();
    return client;
  }

  @Test
  void closeWritesItBack() throws Exception {
    Client client = checkedIn(reader());
    String code = client.deviceCode().text;
    client.add("QR", 3);
    shell("rm -r state");
    client.close(Duration.ZERO);
    assertTrue(Files.exists(directory().resolve("device")));
    try (Client next = Client.open(reader())) {
      assertTrue(next.isValid());
      assertEquals(code, next.deviceCode().text);
    }
    assertEquals(3, server.uses());
  }

  @Test
  void theNewestStateComesBackAlthoughAnotherProcessWroteIt() throws Exception {
    try (Client client = checkedIn(reader())) {
      client.add("QR", 1);
      try (Application other = Application.ofJava(reader())) {
        other.run("send").add(10);
      }
      shell("rm -r state");
      client.add("QR", 100);
      MusterException problem = client.problem().get();
      assertEquals(Code.BAD_DIRECTORY, problem.code());
      assertTrue(problem.text().startsWith(directory() + " was deleted"), problem.text());
      assertTrue(client.problem().isEmpty());
    }
    assertEquals(111, server.uses());
  }

  @Test
  void nothingCountsTwiceFromTheTrash() throws Exception {
    try (Client client = checkedIn(reader())) {
      client.add("QR", 3);
      shell("mv state trash");
      client.send();
    }
    shell("rm -r state; mv trash state");
    checkedIn(reader()).close();
    assertEquals(3, server.uses());
  }

  @Test
  void anOlderCopyBringsNoUsageAndNoCreditBack() throws Exception {
    try (Client client = checkedIn(reader().licenseKey(server.ask("credit 5")))) {
      client.add("", 1);
      shell("cp -r state copy");
      client.send();
      client.add("", 5);
      shell("rm -r state; mv copy state");
      refused(Code.CREDIT_USED, () -> client.add("", 1));
    }
    assertEquals("6", server.ask("uses few"));
  }

  @Test
  void aCopyThatAnotherProgramHasSentFromStays() throws Exception {
    try (Client client = checkedIn(reader())) {
      client.add("QR", 3);
      shell("cp -r state copy; rm -r state; mv copy state");
      Client.open(reader()).close();
      client.add("QR", 10);
    }
    assertEquals(13, server.uses());
  }

  @Test
  void anotherProgramMakesItAgainFirst() throws Exception {
    long counted = 0;
    for (String uuid : new String[] {"", GIVEN_UUID}) {
      String own;
      try (Client client = checkedIn(reader().clientUuid(uuid))) {
        own = client.state().clientUuid;
        client.add("QR", 1);
        shell("rm -r state");
        Client other = checkedIn(reader().clientUuid(uuid));
        other.add("QR", 10);
        other.close(Duration.ZERO);
        client.add("QR", 100);
      }
      try (Client next = Client.open(reader().clientUuid(uuid))) {
        assertEquals(own, next.state().clientUuid);
      }
      counted += 111;
      assertEquals(counted, server.uses());
    }
  }

  @Test
  void theUsesOfADeviceLicenseDoNotComeBack() throws Exception {
    Options options = reader().licenseKey(server.ask("device scans " + Client.deviceCode("Reader", reader()) + " 5"));
    try (Client first = Client.open(options); Client second = Client.open(options)) {
      first.add("", 2);
      shell("mv state trash");
      second.add("", 1);
      assertEquals(2, first.left().getAsLong());
    }
    try (Client next = Client.open(options)) {
      assertEquals(2, next.left().getAsLong());
    }
    shell("rm -r state; mv trash state");
    try (Client next = Client.open(options)) {
      assertEquals(0, next.left().getAsLong());
    }
  }

  @Test
  void theDeviceCanStillGiveItsSeatBack() throws Exception {
    String key = server.ask("item one Reader concurrent-device 1; OveruseBudget: 0; Borrow: 14d; Machine: bound");
    try (Client client = checkedIn(reader().licenseKey(key))) {
      client.borrow(Instant.now().plusSeconds(86_400));
      shell("rm -r state");
      client.release();
    }
    checkedIn(server.reader(home.resolve("other")).licenseKey(key)).close();
  }
}
