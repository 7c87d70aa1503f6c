package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import muster.client.internal.Problems;
import muster.client.internal.store.Purchase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is this SDK's own about activation codes. sdk/conformance has the cases of all SDKs. [HOST-4] */
class HostedTest {
  private static final String CODE = "7KQ2M-X4DPA-HN9WE-TRC6V-83ZJZ";
  private static final String PRODUCT = "PhotoFix";

  @TempDir Path home;
  private HttpServer stub;

  @AfterEach
  void stopStub() {
    if (stub != null) {
      stub.stop(0);
    }
  }

  private String serve(HttpHandler handler) throws IOException {
    stopStub();
    stub = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    stub.createContext("/", handler);
    stub.start();
    return "http://127.0.0.1:" + stub.getAddress().getPort() + "/shop/";
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  private static String problem(String detail) {
    return "{ \"type\": \"urn:muster:problem:revoked\", \"status\": 403, \"detail\": \"" + detail + "\" }";
  }

  private MusterException refusalOf(HttpHandler handler, Duration timeout) throws IOException {
    Options options = new Options().directory(home).portal(serve(handler)).startTimeout(timeout);
    return assertThrows(MusterException.class, () -> Client.start(CODE, "", PRODUCT, options));
  }

  @Test
  void portalWithoutAnAnswerOfItsOwnIsAway() throws Exception {
    Map<String, HttpHandler> answers = Map.of(
        "a login page", exchange -> answer(exchange, 200, "<html>"),
        "no key", exchange -> answer(exchange, 200, "{\"licenseKey\": \"muster1\"}"),
        "a proxy's problem", exchange -> answer(exchange, 502, "{\"type\": \"about:blank\", \"detail\": \"down\"}"),
        "too long", exchange -> answer(exchange, 403, problem("a; b") + " ".repeat(70_000)));
    for (String name : answers.keySet()) {
      assertTrue(refusalOf(answers.get(name), Duration.ofMinutes(1)).text().endsWith("/shop does not answer"), name);
    }
    assertEquals(Code.UNREACHABLE, refusalOf(silent -> { }, Duration.ofMillis(50)).code());
  }

  @Test
  void sentenceIsCutAndCleaned() throws Exception {
    String detail = "over\\u001b[2J\\n; " + "x".repeat(9000);
    MusterException e = refusalOf(exchange -> answer(exchange, 403, problem(detail)), Duration.ofMinutes(1));
    assertEquals(Code.INVALID_ITEM, e.code());
    assertEquals("over [2J ", e.text());
    assertEquals(600, e.getMessage().length());
  }

  @Test
  void logHasNoCode() {
    PrintStream before = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      new Problems(true).accept(new MusterException(Code.EXPIRED, "over", "see https://shop.example/c/" + CODE, ""));
    } finally {
      System.setErr(before);
    }
    assertEquals("muster: over: see https://shop.example", log.toString(UTF_8).trim());
  }

  private static Client start(Server shop, String text, Path directory, String portal) {
    return Client.start(text, shop.vendorKey, PRODUCT, new Options().directory(directory).portal(portal).quiet(true));
  }

  @Test
  void codeIsKeptInAPrivateFileThatNativeProgramsShare() throws Exception {
    try (Server shop = new Server("shop")) {
      String portal = shop.field("portal");
      Path ofGo = home.resolve("go");
      assertEquals("ok", shop.ask("start " + ofGo + " " + shop.field("code")));
      start(shop, "", ofGo, portal).close();

      start(shop, shop.field("code"), home, portal).close();
      assertEquals("ok", shop.ask("start " + home));
      Options worker = new Options().directory(home).portal(portal).vendorKey(shop.vendorKey).product(PRODUCT);
      try (Client opened = Client.open(Options.fromMap(worker.toMap()))) { // as on Android
        assertTrue(opened.isValid());
      }
      assertTrue(Client.check(shop.field("code"), new Options().portal(portal), Duration.ofMinutes(1)).ok);

      Path file = Purchase.fileIn(home, PRODUCT, portal.replaceFirst("/$", ""));
      assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
      Files.writeString(file, "muster spool 1 activation\n{");
      assertEquals(Code.BAD_CODE, assertThrows(MusterException.class, () -> start(shop, "", home, portal)).code());

      assertEquals(Code.PRODUCT_MISMATCH, assertThrows(MusterException.class,
          () -> Client.start(shop.field("code"), shop.vendorKey, "Other", worker)).code());
      assertFalse(Files.exists(Purchase.fileIn(home, "Other", portal.replaceFirst("/$", ""))));
    }
  }

  @Test
  void validGrantAsksThePortalSeldomWhileTheHostIsAway() throws Exception {
    try (Server shop = new Server("shop")) {
      AtomicInteger asked = new AtomicInteger();
      String portal = serve(exchange -> {
        asked.incrementAndGet();
        forward(exchange, shop.field("portal") + "api/v1/license-key");
      });
      start(shop, shop.field("code"), home, portal).close();
      shop.ask("stop");
      asked.set(0);
      for (int run = 0; run < 2; run++) {
        Client client = Client.open(
            new Options().directory(home).portal(portal).vendorKey(shop.vendorKey).product(PRODUCT));
        client.add("", 1);
        assertEquals(Code.UNREACHABLE,
            assertThrows(MusterException.class, () -> client.send(Duration.ofMillis(500))).code());
        assertTrue(client.isValid());
        client.close(Duration.ZERO);
      }
      assertTrue(asked.get() <= 1, "the portal was asked " + asked + " times");
    }
  }

  private static void forward(HttpExchange exchange, String url) throws IOException {
    HttpURLConnection real = (HttpURLConnection) URI.create(url).toURL().openConnection();
    real.setDoOutput(true);
    real.setRequestProperty("Content-Type", "application/json");
    exchange.getRequestBody().transferTo(real.getOutputStream());
    int status = real.getResponseCode();
    byte[] body = (status == 200 ? real.getInputStream() : real.getErrorStream()).readAllBytes();
    answer(exchange, status, new String(body, UTF_8));
  }
}
