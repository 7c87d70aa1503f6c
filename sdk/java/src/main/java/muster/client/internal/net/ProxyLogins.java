package muster.client.internal.net;

import java.io.IOException;
import java.net.Authenticator;
import java.net.PasswordAuthentication;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import muster.client.internal.wire.Bytes;

/** The Basic login for a proxy (RFC 7617): from the proxy's URL, or else from the application's Authenticator. */
final class ProxyLogins {
  private static final Pattern REALM = Pattern.compile("(?i)realm=\"([^\"]*)\"");
  /** The Authenticator's answers, by host and port. It may show a dialog, so it is not asked for each request. */
  private static final Map<String, byte[]> ANSWERS = new ConcurrentHashMap<>();

  private ProxyLogins() {}

  /** The header field with its line end; empty while no login is known. */
  static String field(URL proxy, URL server) throws IOException {
    byte[] login = mayAsk(server) ? ANSWERS.get(proxy.getAuthority()) : null;
    if (proxy.getUserInfo() != null) {
      login = Bytes.utf8(URLDecoder.decode(proxy.getUserInfo().replace("+", "%2B"), "UTF-8"));
    }
    return login == null ? "" : "Proxy-Authorization: Basic " + Base64.getEncoder().encodeToString(login) + "\r\n";
  }

  /** Asks the Authenticator after the proxy has refused a request. Returns whether there is a new login to try. */
  static boolean ask(URL proxy, URL server, String challenge) {
    if (proxy.getUserInfo() != null || !mayAsk(server)) {
      return false;
    }
    Matcher realm = REALM.matcher(challenge);
    PasswordAuthentication answer = Authenticator.requestPasswordAuthentication(proxy.getHost(), null, proxy.getPort(),
        "http", realm.find() ? realm.group(1) : "", "basic", server, Authenticator.RequestorType.PROXY);
    if (answer == null) {
      ANSWERS.remove(proxy.getAuthority());
      return false;
    }
    boolean utf8 = challenge.matches("(?i).*charset=\"?UTF-8.*");
    byte[] login = (answer.getUserName() + ":" + new String(answer.getPassword()))
        .getBytes(utf8 ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1);
    ANSWERS.put(proxy.getAuthority(), login);
    return true;
  }

  /** What helps when a proxy wants a login. */
  static String remedy(URL server) {
    return "put the proxy's user and password into " + server.getProtocol().toUpperCase(Locale.ROOT) + "_PROXY, or set"
        + " a java.net.Authenticator" + (mayAsk(server) ? "" : " and remove Basic from " + property(server));
  }

  /** A Basic password travels unencrypted, so Java's own client sends none for a tunnel unless that is allowed. */
  private static boolean mayAsk(URL server) {
    String disabled = System.getProperty(property(server), isTunneled(server) ? "Basic" : "");
    return !Arrays.asList(disabled.toLowerCase(Locale.ROOT).trim().split("\\s*,\\s*")).contains("basic");
  }

  private static String property(URL server) {
    return "jdk.http.auth." + (isTunneled(server) ? "tunneling" : "proxying") + ".disabledSchemes";
  }

  private static boolean isTunneled(URL server) {
    return server.getProtocol().equals("https");
  }
}
