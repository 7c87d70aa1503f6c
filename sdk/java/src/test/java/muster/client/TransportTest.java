package muster.client;

import static muster.client.ClientTest.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.DatagramSocket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import muster.client.internal.wire.LicenseKey;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reports take the cheapest way that works, and count once on each [FLEET-3]. */
class TransportTest extends WithServer {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  /** Too short for a second round, which follows after a second. */
  private static final Duration ONE_ROUND = Duration.ofMillis(900);

  private final LostSeatTest.Laptop laptop = new LostSeatTest.Laptop();
  private final Semaphore renewals = new Semaphore(0);
  private Network network;
  private Client client;

  @BeforeEach
  void open() throws IOException {
    network = new Network(server.licenseKey);
    client = open(network);
  }

  private Client open(Network... networks) {
    return Client.open(server.reader(home).licenseKey(Network.licenseKey(networks)));
  }

  @AfterEach
  void close() throws IOException {
    client.close(Duration.ZERO);
    network.close();
  }

  private void checkInAndAwaitPong() throws InterruptedException {
    client.checkIn(PATIENCE);
    network.awaitAnswer();
    network.connections.set(0);
  }

  private void report(int times) {
    for (int i = 0; i < times; i++) {
      client.add("QR", 1);
      client.send(PATIENCE);
    }
  }

  private void assertCounts(long uses, int connections, int pings) throws Exception {
    network.settle();
    assertEquals(uses, server.uses(), "uses");
    assertEquals(connections, network.connections.get(), "connections");
    assertEquals(pings, network.pings.get(), "pings");
  }

  @Test
  void asksAgainSoonWithoutAGrant() throws Exception { // [APP-5]
    client.close();
    client = Client.start(Network.licenseKey(network), server.vendorKey, "Reader",
        new Options().directory(home).version(3).quiet(true).platform(laptop));
    network.dropsConnections = true;
    network.dropsDatagrams = true;
    Duration step = Duration.ofDays(100);
    for (int round = 0; round <= 8; round++) { // by then, a pause that only doubles is over two minutes
      int before = network.connections.get();
      laptop.slept += step.toMillis();
      assertTimeoutPreemptively(PATIENCE, () -> {
        while (network.connections.get() == before || !backgroundRests()) {
          Thread.sleep(50);
        }
      });
      step = Duration.ofSeconds(20);
    }
    assertFalse(client.isValid());
  }

  private static boolean backgroundRests() {
    return Thread.getAllStackTraces().values().stream().flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getMethodName().equals("waitUntil"));
  }

  @Test
  void returnsFromHttpToTcp() { // [APP-5]
    LicenseKey key = LicenseKey.parse(server.licenseKey);
    String both = Keys.withAddresses(key, List.of(network.hostPort(), key.addresses.get(1).toString()));
    client.close();
    client = Client.open(server.reader(home).licenseKey(both).platform(laptop));
    network.dropsConnections = true;
    client.checkIn(PATIENCE);
    network.dropsConnections = false;
    network.connections.set(0);
    client.checkIn(PATIENCE);
    assertEquals(0, network.connections.get(), "connections right after the fallback");
    laptop.slept += Duration.ofMinutes(6).toMillis();
    client.checkIn(PATIENCE);
    assertEquals(1, network.connections.get(), "connections two slots later");
  }

  @Test
  void reportsGoByDatagramAndCheckInsByTcp() throws Exception {
    checkInAndAwaitPong();
    report(5);
    assertCounts(5, 0, 1);
    client.checkIn(PATIENCE);
    report(1);
    assertCounts(6, 1, 1);
  }

  @Test
  void aNetworkThatDropsDatagramsGetsThreePingsAndNoReport() throws Exception {
    network.dropsDatagrams = true;
    client.checkIn(PATIENCE);
    report(6);
    assertCounts(6, 7, 3);
    assertEquals(0, network.reports.size());
  }

  @Test
  void datagramsRestWhereOnlyPingsPass() throws Exception {
    network.datagramMaxBytes = Network.PING_MAX_BYTES;
    client.checkIn(PATIENCE);
    for (int i = 0; i < 3; i++) {
      network.awaitAnswer();
      report(1);
    }
    report(2);
    assertCounts(5, 6, 3);
  }

  private String keyWith(String... addresses) {
    return Keys.withAddresses(LicenseKey.parse(server.licenseKey), List.of(addresses));
  }

  @Test
  void datagramsGoToTheUdpAddressOfTheKey() throws Exception {
    try (Network direct = new Network(server.licenseKey)) {
      client.close();
      client = Client.open(server.reader(home).licenseKey(keyWith(network.hostPort(), "udp://" + direct.hostPort())));
      client.checkIn(PATIENCE);
      assertCounts(0, 1, 0);
      direct.awaitAnswer();
      report(3);
      assertCounts(3, 1, 0);
    }
  }

  @Test
  void eachNodeHasTheClosestUdpAddress() {
    LicenseKey key = LicenseKey.parse(keyWith("a:1", "a:2", "b:1", "c:1", "udp://b:9", "udp://a:2", "udp://a:1"));
    Object[] found = key.addresses.stream().limit(4).map(key::udpAddressOf).toArray();
    assertEquals("[udp://a:1, udp://a:2, udp://b:9, null]", Arrays.toString(found));
  }

  /** Replaces the client by one that holds a seat, and renews it in the background. */
  private void holdSeat() throws Exception {
    close();
    network = new Network(server.ask("item cad Cad server 1; ActiveTime: 10h"));
    client = Client.open(new Options().directory(home.resolve("cad")).licenseKey(Network.licenseKey(network))
        .vendorKey(server.vendorKey).product("Cad").version(3).platform(laptop));
    checkInAndAwaitPong();
    client.addListener(event -> renewals.release(event.kind == Event.Kind.RENEWED ? 1 : 0));
    client.start();
  }

  private void awaitRenewal() throws InterruptedException {
    State state = client.state();
    long seconds = Duration.between(state.now, state.renewAt).getSeconds() + 1;
    server.ask("step " + seconds + "s");
    laptop.slept += seconds * 1000;
    assertTrue(renewals.tryAcquire(1, TimeUnit.MINUTES), "no renewal came");
  }

  @Test
  void theBackgroundWorkRenewsByDatagram() throws Exception {
    holdSeat();
    awaitRenewal();
    assertCounts(0, 0, 1);
    assertEquals(1200, network.reports.get(0).length);
  }

  @Test
  void renewalsRestWhereLargeDatagramsAreLost() throws Exception {
    holdSeat();
    network.datagramMaxBytes = 548;
    for (int i = 0; i < 3; i++) {
      awaitRenewal();
      network.awaitAnswer();
    }
    network.reports.clear();
    awaitRenewal();
    assertEquals(0, network.reports.size(), "renewals by datagram during the rest");
    client.add("", 1);
    client.send(PATIENCE);
    assertCounts(0, 4, 4);
  }

  @Test
  void theCheckNotesWhetherUdpWorks() {
    Diagnosis open = Client.check(Network.licenseKey(network));
    assertTrue(open.ok && open.report.contains("passed   udp"), open.report);
    network.closeUdpPort();
    Diagnosis closed = Client.check(Network.licenseKey(network));
    assertTrue(closed.ok && closed.report.contains("so applications use TCP"), closed.report);
  }

  @Test
  void aClosedUdpPortIsNoError() throws Exception {
    checkInAndAwaitPong();
    network.closeUdpPort();
    report(5);
    assertEquals(5, server.uses());
    assertEquals(5, network.connections.get());
  }

  @Test
  void aReportIsSentAgainUntilItsOwnAnswerComes() throws Exception {
    checkInAndAwaitPong();
    report(1);
    network.reports.clear();
    network.answersToSpoil.set(1);
    report(1);
    assertCounts(2, 0, 1);
    assertFalse(Arrays.equals(network.reports.get(0), network.reports.get(1)), "a resend has a new nonce");
  }

  @Test
  void datagramsStopAndComeBack() throws Exception {
    checkInAndAwaitPong();
    network.dropsDatagrams = true;
    report(1);
    assertCounts(1, 1, 2);
    assertTrue(network.reports.size() <= 2, network.reports.size() + " datagrams before the connection");
    network.reports.clear();
    network.dropsDatagrams = false;
    report(1);
    network.awaitAnswer();
    assertEquals(0, network.reports.size(), "reports by datagram before a Ping was answered");
    report(3);
    assertCounts(5, 2, 3);
  }

  @Test
  void afterAnOutageTheDeviceComesBackByDatagram() throws Exception {
    checkInAndAwaitPong();
    network.dropsDatagrams = true;
    network.dropsConnections = true;
    client.add("QR", 1);
    refused(Code.UNREACHABLE, () -> client.send(ONE_ROUND));
    server.ask("restart");
    network.dropsDatagrams = false;
    network.dropsConnections = false;
    network.connections.set(0);
    report(1);
    assertCounts(2, 0, 1);
  }

  @Test
  void aServerThatDoesNotServeLeadsToTheNextAddress() throws Exception {
    try (Network second = new Network(server.licenseKey)) {
      client.close();
      client = open(network, second);
      checkInAndAwaitPong();
      server.ask("suspend");
      client.add("QR", 1);
      refused(Code.NOT_SERVING, () -> client.send(Duration.ofSeconds(3)));
      assertTrue(second.connections.get() > 0);
      assertEquals(0, network.connections.get());
      server.ask("resume");
      client.send(PATIENCE);
      assertEquals(1, server.uses());
    }
  }

  @Test
  void anInterruptedThreadReportsByDatagram() throws Exception {
    checkInAndAwaitPong();
    Thread.currentThread().interrupt();
    report(2);
    assertTrue(Thread.interrupted());
    assertCounts(2, 0, 1);
  }

  @Test
  void closingTriesOneDatagramAndLeavesNoSocket() throws Exception {
    checkInAndAwaitPong();
    network.dropsDatagrams = true;
    client.add("QR", 1);
    client.close(PATIENCE);
    assertCounts(1, 1, 1);
    assertEquals(1, network.reports.size());
    new DatagramSocket(network.device).close();
  }

  @Test
  void closingFreesThePortOfWorkingDatagrams() throws Exception {
    checkInAndAwaitPong();
    client.close();
    new DatagramSocket(network.device).close();
  }

  /** The last send has no second round, so it fails unless the connection is replaced at once [FLEET-2]. */
  @Test
  void aConnectionThatTheServerClosedIsReplaced() throws Exception {
    client.checkIn(PATIENCE);
    client.close();
    network.closesAfterEachAnswer = true;
    client = open(network);
    client.add("QR", 1);
    client.close(PATIENCE);
    assertEquals(1, server.uses());
  }
}
