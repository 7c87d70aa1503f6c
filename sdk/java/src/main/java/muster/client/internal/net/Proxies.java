package muster.client.internal.net;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Map;

/** Finds the proxy for an address: by HTTPS_PROXY, HTTP_PROXY and NO_PROXY as the other SDKs do, else as Java does. */
final class Proxies {
  private Proxies() {}

  /** The proxy, perhaps with a login; null for none. */
  static URL find(URL server, Map<String, String> environment) {
    String setting = variable(environment, server.getProtocol() + "_proxy");
    try {
      if (setting.isEmpty()) {
        return ofJava(server);
      } else if (exempt(server, variable(environment, "no_proxy"))) {
        return null;
      }
      return new URL(setting.contains("://") ? setting : "http://" + setting);
    } catch (MalformedURLException | URISyntaxException e) {
      return null; // as in Go, a setting that can't be read is none
    }
  }

  private static String variable(Map<String, String> environment, String name) {
    String upper = environment.getOrDefault(name.toUpperCase(Locale.ROOT), "");
    return upper.isEmpty() ? environment.getOrDefault(name, "") : upper;
  }

  private static URL ofJava(URL server) throws MalformedURLException, URISyntaxException {
    ProxySelector selector = ProxySelector.getDefault();
    Proxy proxy = selector == null ? Proxy.NO_PROXY : selector.select(server.toURI()).get(0);
    if (proxy.type() != Proxy.Type.HTTP) { // sockets go through a SOCKS proxy by themselves
      return null;
    }
    InetSocketAddress address = (InetSocketAddress) proxy.address();
    return new URL("http", address.getHostString(), address.getPort(), "");
  }

  /** Whether Java sends connections to a peer through a SOCKS proxy. In doubt it does. */
  static boolean usesSocks(InetSocketAddress peer) {
    String host = peer.getHostString();
    try {
      URI uri = new URI("socket://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + peer.getPort());
      ProxySelector selector = ProxySelector.getDefault();
      return selector != null && selector.select(uri).stream().anyMatch(proxy -> proxy.type() == Proxy.Type.SOCKS);
    } catch (URISyntaxException | RuntimeException e) {
      return true;
    }
  }

  private static boolean exempt(URL server, String list) {
    String host = server.getHost().toLowerCase(Locale.ROOT);
    for (String entry : ("localhost,127.0.0.0/8,::1," + list).toLowerCase(Locale.ROOT).split(",")) {
      String name = entry.trim().replaceFirst("^\\*\\.", ".").replaceFirst(":" + server.getPort() + "$", "");
      boolean below = !name.isEmpty() && host.endsWith(name.startsWith(".") ? name : "." + name);
      if (name.equals("*") || host.equals(name) || below || inNetwork(host, name)) {
        return true;
      }
    }
    return false;
  }

  /** Whether an IP address is another one, or lies in a network such as 10.0.0.0/8. */
  private static boolean inNetwork(String host, String network) {
    String[] parts = network.split("/", 2);
    byte[] address = literal(host);
    byte[] first = literal(parts[0]);
    if (address == null || first == null || address.length != first.length) {
      return false;
    }
    int bits = 8 * address.length;
    int prefix = parts.length == 2 && parts[1].matches("[0-9]{1,3}") ? Integer.parseInt(parts[1]) : bits;
    return new BigInteger(1, address).xor(new BigInteger(1, first)).bitLength() <= bits - prefix;
  }

  /** The bytes of an IP address; null for a name, which is not looked up. */
  private static byte[] literal(String text) {
    try {
      boolean literal = text.matches("([0-9]{1,3}\\.){3}[0-9]{1,3}|\\[?[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*\\]?");
      return literal ? InetAddress.getByName(text).getAddress() : null;
    } catch (UnknownHostException e) {
      return null;
    }
  }
}
