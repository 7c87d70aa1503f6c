package muster.client.internal.net;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import muster.client.Client;
import muster.client.internal.net.Setback.Step;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Frame;
import muster.client.internal.wire.Malformed;

/**
 * One record, or JSON for the portal, as the body of an HTTP/1.1 request (RFC 9112), on a connection of its own.
 *
 * <p>HttpURLConnection is the only client of Java 8 and Android. It has no limit for the time of a whole request, and
 * takes a proxy's password only from settings of the whole process, which a library must not change.
 */
public final class HttpPost {
  private static final int LINE_MAX = 16_384;
  private static final int BODY_MAX = 131_072;
  private static final int JSON_MAX = 65_536;
  private static final Pattern BASIC_CHALLENGE = Pattern.compile("(?i)proxy-authenticate:(?:.*,)?\\s*(basic\\b.*)");
  private static final String CHECK_PROXY = "check the proxy settings of this machine, or ask who runs the proxy";
  /** Web application firewalls refuse requests without it. */
  private static final String USER_AGENT = "User-Agent: muster-java/" + Client.version() + "\r\n";

  private final Dialer dialer;
  private final Call call;
  private final Call time;
  private final URL server;
  private final boolean secure;
  /** Null for none. */
  private final URL proxy;
  private boolean chunked;
  /** Of the last response's body; -1 if it does not tell. */
  private int length;
  /** The Basic challenge in the last response, such as 'Basic realm="office"'; null for none. */
  private String challenge;

  /** What the portal has answered. */
  public static final class Response {
    public final int status;
    public final byte[] body;

    Response(int status, byte[] body) {
      this.status = status;
      this.body = body;
    }
  }

  /** The request and its response, on a connection that is ready for them. */
  private interface Exchange<T> {
    T on(Connection connection) throws IOException, Setback;
  }

  /** The call can end it, and the time limits it. */
  public HttpPost(Dialer dialer, Call call, Call time, URL server) {
    this(dialer, call, time, server, Proxies.find(server, System.getenv()));
  }

  HttpPost(Dialer dialer, Call call, Call time, URL server, URL proxy) {
    this.dialer = dialer;
    this.call = call;
    this.time = time;
    this.server = server;
    this.proxy = proxy;
    secure = server.getProtocol().equals("https");
  }

  Frame send(Frame record) throws Setback {
    return send(connection -> {
      post(connection, "application/octet-stream", record.encode());
      readHead(connection.in());
      InputStream in = connection.in();
      return Frame.read(chunked ? new ByteArrayInputStream(readChunks(in, BODY_MAX)) : in); // it tells its own length
    });
  }

  /** The response may have any status. A redirect is not followed. */
  public Response sendJson(byte[] json) throws Setback {
    return send(connection -> {
      post(connection, "application/json", json);
      int status = readFinalStatus(connection.in());
      if (status == 407) {
        throw unexpected(status);
      }
      return new Response(status, chunked ? readChunks(connection.in(), JSON_MAX) : readBody(connection.in()));
    });
  }

  private <T> T send(Exchange<T> exchange) throws Setback {
    try {
      return sendWithEitherTrust(exchange);
    } catch (Setback first) {
      if (proxy == null || challenge == null || !ProxyLogins.ask(proxy, server, challenge)) {
        throw first;
      }
      return sendWithEitherTrust(exchange);
    }
  }

  private <T> T sendWithEitherTrust(Exchange<T> exchange) throws Setback {
    try {
      return send(exchange, false);
    } catch (Setback first) {
      if (first.step != Step.CERTIFICATE || !Trust.systemHasCertificates()) {
        throw first;
      }
      return send(exchange, true);
    }
  }

  private <T> T send(Exchange<T> exchange, boolean bySystem) throws Setback {
    URL peer = proxy == null ? server : proxy;
    try (Connection connection = dialer.connect(call, time, peer.getHost(), port(peer))) {
      if (peer != server && peer.getProtocol().equals("https")) {
        secure(connection, peer, bySystem);
      }
      if (secure && proxy != null) {
        connection.write(head("CONNECT " + server.getAuthority(), ProxyLogins.field(proxy, server)));
        readHead(connection.in());
      }
      if (secure) {
        secure(connection, server, bySystem);
      }
      return exchange.on(connection);
    } catch (IOException | Malformed | IllegalArgumentException e) {
      throw new Setback(Step.HTTP, "the HTTP request failed: " + Connection.reason(e),
          "try again; if it fails again, " + Setback.ASK_FOR_KEY, e);
    }
  }

  private static int port(URL url) {
    return url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
  }

  private static void secure(Connection connection, URL peer, boolean bySystem) throws IOException, Setback {
    try {
      connection.use(Trust.handshake(connection.socket(), peer.getHost(), port(peer), bySystem));
    } catch (SSLException e) {
      throw new Setback(Step.CERTIFICATE, "no TLS connection: " + Connection.reason(e),
          "add the issuer to this machine's trusted certificates, or have the operator check the certificate", e);
    }
  }

  private void post(Connection connection, String type, byte[] body) throws IOException {
    boolean forwarded = proxy != null && !secure;
    String fields = "Content-Type: " + type + "\r\nContent-Length: " + body.length
        + "\r\nConnection: close\r\n" + (forwarded ? ProxyLogins.field(proxy, server) : "");
    connection.write(Bytes.concat(head("POST " + (forwarded ? server : server.getPath()), fields), body));
  }

  private byte[] head(String request, String fields) {
    return Bytes.utf8(request + " HTTP/1.1\r\nHost: " + server.getAuthority() + "\r\n" + USER_AGENT + fields + "\r\n");
  }

  /** Reads up to the body. A status other than 200 is a setback. */
  private void readHead(InputStream in) throws IOException, Setback {
    int status = readFinalStatus(in);
    if (status != 200) {
      throw unexpected(status);
    }
  }

  private int readFinalStatus(InputStream in) throws IOException {
    int status;
    do {
      status = readStatus(in);
    } while (status / 100 == 1); // interim responses
    return status;
  }

  private Setback unexpected(int status) {
    String what = "the answer is not from a license server: status " + status;
    return new Setback(Step.HTTP, what, remedy(status), null);
  }

  private int readStatus(InputStream in) throws IOException {
    String status = readLine(in);
    Malformed.unless(status.matches("HTTP/1\\.[01] [0-9]{3}( .*)?"), "the port does not speak HTTP");
    chunked = false;
    length = -1;
    challenge = null;
    for (String field = readLine(in); !field.isEmpty(); field = readLine(in)) {
      chunked |= field.toLowerCase(Locale.ROOT).matches("transfer-encoding:.*chunked");
      if (field.matches("(?i)content-length:\\s*[0-9]{1,9}")) {
        length = Integer.parseInt(field.replaceAll("[^0-9]", ""));
      }
      Matcher basic = BASIC_CHALLENGE.matcher(field);
      if (status.startsWith("407", 9) && basic.matches()) {
        challenge = basic.group(1);
      }
    }
    return Integer.parseInt(status.substring(9, 12));
  }

  private String remedy(int status) {
    if (status == 407) {
      return ProxyLogins.remedy(server);
    } else if (status == 403) {
      return CHECK_PROXY;
    }
    return status >= 500
        ? "start the server; if it runs, check where the proxy in front of it sends requests"
        : "log in if this network has a login page; have a reverse proxy remove its path; or " + Setback.ASK_FOR_KEY;
  }

  /** A body without a length ends with the connection. */
  private byte[] readBody(InputStream in) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (body.size() != length) {
      int c = in.read();
      if (c < 0) {
        break;
      }
      Malformed.unless(body.size() < JSON_MAX, "the response is too long");
      body.write(c);
    }
    return body.toByteArray();
  }

  private static byte[] readChunks(InputStream in, int most) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (true) {
      String digits = readLine(in).split(";", 2)[0].trim();
      Malformed.unless(digits.matches("[0-9a-fA-F]{1,7}"), "the response is malformed");
      int size = Integer.parseInt(digits, 16);
      if (size == 0) {
        return body.toByteArray();
      }
      Malformed.unless(body.size() + size <= most, "the response is too long");
      for (int i = 0; i < size; i++) {
        body.write(readByte(in));
      }
      readLine(in);
    }
  }

  private static String readLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = readByte(in); c != '\n'; c = readByte(in)) {
      Malformed.unless(line.length() < LINE_MAX, "the port does not speak HTTP");
      line.append((char) c);
    }
    return line.toString().trim();
  }

  private static int readByte(InputStream in) throws IOException {
    int c = in.read();
    if (c < 0) {
      throw new EOFException();
    }
    return c;
  }
}
