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
 * One record as the body of an HTTP/1.1 request (RFC 9112), on a connection of its own.
 *
 * <p>HttpURLConnection is the only client of Java 8 and Android. It has no limit for the time of a whole request, and
 * takes a proxy's password only from settings of the whole process, which a library must not change.
 */
final class HttpPost {
  private static final int LINE_MAX = 16_384;
  private static final int BODY_MAX = 131_072;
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
  /** The Basic challenge in the last response, such as 'Basic realm="office"'; null for none. */
  private String challenge;

  HttpPost(Dialer dialer, Call call, Call time, URL server) {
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
    try {
      return sendWithEitherTrust(record);
    } catch (Setback first) {
      if (proxy == null || challenge == null || !ProxyLogins.ask(proxy, server, challenge)) {
        throw first;
      }
      return sendWithEitherTrust(record);
    }
  }

  private Frame sendWithEitherTrust(Frame record) throws Setback {
    try {
      return send(record, false);
    } catch (Setback first) {
      if (first.step != Step.CERTIFICATE || !Trust.systemHasCertificates()) {
        throw first;
      }
      return send(record, true);
    }
  }

  private Frame send(Frame record, boolean bySystem) throws Setback {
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
      return post(connection, record.encode());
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

  private Frame post(Connection connection, byte[] body) throws IOException, Setback {
    boolean forwarded = proxy != null && !secure;
    String fields = "Content-Type: application/octet-stream\r\nContent-Length: " + body.length
        + "\r\nConnection: close\r\n" + (forwarded ? ProxyLogins.field(proxy, server) : "");
    connection.write(Bytes.concat(head("POST " + (forwarded ? server : server.getPath()), fields), body));
    readHead(connection.in());
    return Frame.read(chunked ? readChunks(connection.in()) : connection.in()); // a record tells its own length
  }

  private byte[] head(String request, String fields) {
    return Bytes.utf8(request + " HTTP/1.1\r\nHost: " + server.getAuthority() + "\r\n" + USER_AGENT + fields + "\r\n");
  }

  /** Reads up to the body. A status other than 200 is a setback. */
  private void readHead(InputStream in) throws IOException, Setback {
    int status;
    do {
      status = readStatus(in);
    } while (status / 100 == 1); // interim responses
    if (status != 200) {
      String what = "the answer is not from a license server: status " + status;
      Setback setback = new Setback(Step.HTTP, what, remedy(status), null);
      setback.unreadable = status == 400;
      throw setback;
    }
  }

  private int readStatus(InputStream in) throws IOException {
    String status = readLine(in);
    Malformed.unless(status.matches("HTTP/1\\.[01] [0-9]{3}( .*)?"), "the port does not speak HTTP");
    chunked = false;
    challenge = null;
    for (String field = readLine(in); !field.isEmpty(); field = readLine(in)) {
      chunked |= field.toLowerCase(Locale.ROOT).matches("transfer-encoding:.*chunked");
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

  private static InputStream readChunks(InputStream in) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (true) {
      String digits = readLine(in).split(";", 2)[0].trim();
      Malformed.unless(digits.matches("[0-9a-fA-F]{1,7}"), "the response is malformed");
      int size = Integer.parseInt(digits, 16);
      if (size == 0) {
        return new ByteArrayInputStream(body.toByteArray());
      }
      Malformed.unless(body.size() + size <= BODY_MAX, "the response is too long");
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
