package muster.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import muster.client.Client;
import muster.client.Server;
import muster.client.internal.host.Host;
import muster.client.internal.wire.Handshake;
import muster.client.internal.wire.LicenseKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server behind a reverse proxy that speaks TLS, shows it below a path, and answers in chunks. */
class HttpTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final char[] PASSWORD = "password".toCharArray();

  @TempDir static Path home;
  private static Server server;
  private static HttpsServer front;
  private static LicenseKey.Address plain;
  // Of the last request that the reverse proxy got.
  private static volatile String userAgent;
  private static volatile List<SNIServerName> serverNames;

  @BeforeAll
  static void start() throws Exception {
    server = new Server();
    plain = LicenseKey.parse(server.licenseKey).addresses.stream().filter(a -> a.transport.equals("http")).findFirst()
        .get();
    keytool("-genkeypair", "-keyalg", "EC", "-dname", "CN=test", "-ext", "san=ip:127.0.0.1,dns:licenses");
    keytool("-exportcert", "-rfc", "-file", home.resolve("issuer.pem").toString());
    Files.writeString(home.resolve("hosts"), "127.0.0.1 localhost licenses\n");
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(home.resolve("keys").toFile(), PASSWORD), PASSWORD);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    front = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    front.setHttpsConfigurator(new HttpsConfigurator(tls));
    front.createContext("/licenses/", exchange -> {
      userAgent = exchange.getRequestHeaders().getFirst("User-Agent");
      serverNames = ((ExtendedSSLSession) ((HttpsExchange) exchange).getSSLSession()).getRequestedServerNames();
      HttpRequest request = HttpRequest.newBuilder(URI.create(plain + "/"))
          .header("Content-Type", "application/octet-stream")
          .POST(HttpRequest.BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes())).build();
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody()
          .write(HttpClient.newHttpClient().sendAsync(request, HttpResponse.BodyHandlers.ofByteArray()).join().body());
      exchange.close();
    });
    front.start();
  }

  @AfterAll
  static void stop() {
    front.stop(0);
    server.close();
  }

  private static void keytool(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "keytool")
        .toString(),
        "-keystore", home.resolve("keys").toString(), "-storepass", new String(PASSWORD)));
    command.addAll(List.of(arguments));
    assertEquals(0, new ProcessBuilder(command).start().waitFor());
  }

  /** Makes a handshake, in a process with an environment of its own: license key, address, and perhaps a proxy. */
  public static void main(String[] args) throws Exception {
    if (System.getProperty(Keychain.PROPERTY) != null) {
      Keychain.install();
    }
    Authenticator.setDefault(new Authenticator() {
      @Override
      protected PasswordAuthentication getPasswordAuthentication() {
        boolean known = getRequestorType() == RequestorType.PROXY && getRequestingPrompt().equals("office");
        return known ? new PasswordAuthentication("bob", PASSWORD) : null;
      }
    });
    LicenseKey key = LicenseKey.parse(args[0]);
    Handshake handshake = new Handshake(key, key.addresses.get(0).serverKey, null, null);
    Call call = new Call(60_000, 0);
    try {
      HttpPost post = new HttpPost(new Dialer(Host.HERE), call, call, URI.create(args[1]).toURL(),
          args.length > 2 ? URI.create(args[2]).toURL() : null);
      System.out.print("code " + handshake.open(post.send(handshake.hello)).code);
    } catch (Setback setback) {
      System.out.print(setback.step);
    }
  }

  private static String greet(boolean trusted, String... arguments) throws Exception {
    return greet(List.of(), trusted, arguments);
  }

  private static String greet(List<String> properties, boolean trusted, String... arguments) throws Exception {
    ProcessBuilder java = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-cp", System.getProperty("java.class.path"), HttpTest.class.getName(), server.licenseKey);
    java.command().add(1, "-Djdk.net.hosts.file=" + home.resolve("hosts"));
    java.command().addAll(1, properties);
    java.command().addAll(List.of(arguments));
    java.environment().put("SSL_CERT_FILE", trusted ? home.resolve("issuer.pem").toString() : "");
    return new String(java.redirectErrorStream(true).start().getInputStream().readAllBytes(), UTF_8);
  }

  private static String secure(String host, String path) {
    return "https://" + host + ":" + front.getAddress().getPort() + path;
  }

  @Test
  void certificates() throws Exception {
    assertEquals("code 0", greet(true, secure("127.0.0.1", "/licenses/")));
    assertEquals("CERTIFICATE", greet(false, secure("127.0.0.1", "/licenses/")));
    assertEquals("CERTIFICATE", greet(true, secure("localhost", "/licenses/")));
    assertEquals("HTTP", greet(true, secure("127.0.0.1", "/other/")));
  }

  @Test
  void anIssuerInTheKeychain() throws Exception {
    List<String> keychain = List.of("-D" + Keychain.PROPERTY + "=" + home.resolve("issuer.pem"));
    assertEquals("code 0", greet(keychain, false, secure("127.0.0.1", "/licenses/")));
  }

  @Test
  void aRequestNamesItsClient() throws Exception {
    assertEquals("code 0", greet(true, secure("127.0.0.1", "/licenses/")));
    assertEquals("muster-java/" + Client.version(), userAgent);
    assertEquals(List.of(), serverNames);
  }

  @Test
  void aHandshakeNamesAServerWithoutADomain() throws Exception {
    assertEquals("code 0", greet(true, secure("licenses", "/licenses/")));
    assertEquals(List.of(new SNIHostName("licenses")), serverNames);
  }

  @Test
  void aProxyLoginFromTheAuthenticator() throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 0, LOOPBACK)) {
      CompletableFuture<String> asked = new CompletableFuture<>();
      new Thread(() -> tunnel(proxy, asked)).start();
      String[] way = {secure("127.0.0.1", "/licenses/"), "http://127.0.0.1:" + proxy.getLocalPort()};
      assertEquals("HTTP", greet(true, way));
      assertFalse(asked.isDone(), "the password was sent, although Java's settings forbid it");
      assertEquals("code 0", greet(List.of("-Djdk.http.auth.tunneling.disabledSchemes="), true, way));
      assertTrue(asked.get().contains(Base64.getEncoder().encodeToString("bob:password".getBytes(UTF_8))), asked.get());
    }
  }

  @Test
  void aProxyWithAPassword() throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 0, LOOPBACK)) {
      CompletableFuture<String> asked = new CompletableFuture<>();
      new Thread(() -> tunnel(proxy, asked)).start();
      assertEquals("code 0", greet(true, secure("127.0.0.1", "/licenses/"), "http://ann:a%40+b@127.0.0.1:"
          + proxy.getLocalPort()));
      assertTrue(asked.get().startsWith("CONNECT 127.0.0.1:" + front.getAddress().getPort() + " "), asked.get());
      assertTrue(asked.get().contains("Proxy-Authorization: Basic " + Base64.getEncoder()
          .encodeToString("ann:a@+b".getBytes(UTF_8))));
    }
  }

  private static void tunnel(ServerSocket proxy, CompletableFuture<String> asked) {
    while (!proxy.isClosed()) {
      try (Socket client = proxy.accept(); Socket behind = new Socket(LOOPBACK, front.getAddress().getPort())) {
        InputStream in = client.getInputStream();
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
          head.append((char) in.read());
        }
        if (head.indexOf("Proxy-Authorization") < 0) {
          client.getOutputStream().write(("HTTP/1.1 407 Login\r\nProxy-Authenticate: Negotiate\r\n"
              + "Proxy-Authenticate: Basic realm=\"office\"\r\n\r\n").getBytes(UTF_8));
          continue;
        }
        asked.complete(head.toString());
        client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
        new Thread(() -> copy(behind, client)).start();
        copy(client, behind);
      } catch (IOException e) {
        asked.completeExceptionally(e);
      }
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // One side has hung up.
    }
  }

  @Test
  void plainHttpAndASilentPort() throws Exception {
    Dialer dialer = new Dialer(Host.HERE);
    LicenseKey key = LicenseKey.parse(server.licenseKey);
    assertEquals(0, new Route(dialer, plain, new Call(60_000, 0)).greet(key, null, null).code);
    try (ServerSocket silent = new ServerSocket(0, 0, LOOPBACK)) {
      LicenseKey.Address address =
          new LicenseKey.Address("http", false, plain.serverKey, "127.0.0.1:" + silent.getLocalPort());
      assertThrows(Setback.class, () -> new Route(dialer, address, new Call(300, 0)).greet(key, null, null));
    }
  }

  @Test
  void proxiesOfTheEnvironment() throws Exception {
    Map<String, String> environment =
        Map.of("https_proxy", "proxy.example:3128", "NO_PROXY", " corp.example,.lab,10.0.0.0/8, one:443,fd00::/8");
    for (String host : List.of("corp.example", "a.corp.example", "a.lab", "10.1.2.3", "one", "[fd00::1]", "localhost",
        "127.0.0.2", "[::1]")) {
      assertNull(Proxies.find(URI.create("https://" + host + ":443/").toURL(), environment), host);
    }
    for (String host : List.of("notcorp.example:443", "lab:443", "11.1.2.3:443", "one:444")) {
      assertEquals("http://proxy.example:3128",
          String.valueOf(Proxies.find(URI.create("https://" + host + "/").toURL(), environment)), host);
    }
  }
}
