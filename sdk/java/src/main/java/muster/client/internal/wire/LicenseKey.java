package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.Faults;
import muster.client.internal.Sentences;

/** The string that an operator gives (docs/internals/PROTOCOL.md, section 3). It holds a password: never log it. */
public final class LicenseKey {
  /** What it was read from. */
  public final String text;
  public final String project;
  public final String organization;
  final String password;
  /** The mains, then the standbys. */
  public final List<Address> addresses = new ArrayList<>();

  /** Where a server is, and its key for handshakes. */
  public static final class Address {
    private static final String[] TRANSPORTS = {"", "tcp", "udp", "https", "http"};

    /** Empty for one of a later version. */
    public final String transport;
    public final boolean standby;
    public final byte[] serverKey;
    /** Of https and http perhaps with a path behind it. */
    public final String hostPort;

    public Address(String transport, boolean standby, byte[] serverKey, String hostPort) {
      this.transport = transport;
      this.standby = standby;
      this.serverKey = serverKey;
      this.hostPort = hostPort;
    }

    static Address read(Reader in, List<byte[]> keys) {
      int kind = in.u8();
      int key = in.u8();
      Malformed.unless(key < keys.size(), "an address has no key");
      String transport = (kind & 0x7f) < TRANSPORTS.length ? TRANSPORTS[kind & 0x7f] : "";
      return new Address(transport, kind >= 0x80, keys.get(key), in.string8());
    }

    /** Whether this SDK can connect to it. */
    public boolean usable() {
      return transport.equals("tcp") || transport.startsWith("http");
    }

    /** 2 for the same host and port, 1 for the same host, and otherwise 0. */
    private int closeness(Address other) {
      return hostPort.equals(other.hostPort) ? 2 : host().equals(other.host()) ? 1 : 0;
    }

    private String host() {
      return hostPort.replaceFirst("(:\\d+)?(/.*)?$", "");
    }

    public boolean isTcp() {
      return transport.equals("tcp");
    }

    @Override
    public String toString() {
      return transport + "://" + hostPort;
    }
  }

  private LicenseKey(String text, Reader in) {
    this.text = text;
    int flags = in.u8();
    if (flags > 1) {
      throw newer();
    }
    project = in.string8();
    organization = in.string8();
    password = flags == 1 ? in.string8() : "";
    List<byte[]> keys = in.blocks8(32);
    addresses.addAll(in.list8(r -> Address.read(r, keys)));
    addresses.sort((a, b) -> Boolean.compare(a.standby, b.standby));
    in.end();
  }

  public static LicenseKey parse(String text) {
    try {
      if (Word.isNewer(text)) {
        throw newer();
      }
      return new LicenseKey(text, new Reader(Word.bodyIn(text, Word.KEY)));
    } catch (Malformed e) {
      if (ActivationCode.find(text) != null) {
        throw new MusterException(Code.BAD_LICENSE_KEY, Sentences.CODE_NEEDS_PORTAL,
            "start the client in one call, with the option portal", "");
      }
      throw Faults.of(Code.BAD_LICENSE_KEY, "the license key can't be read: " + e.getMessage());
    }
  }

  private static RuntimeException newer() {
    return Faults.of(Code.NEWER_LICENSE_KEY, "the license key was made by a newer version of muster");
  }

  /** A short name of the first server, for the names of files. */
  public String serverName() {
    return Bytes.hex(addresses.get(0).serverKey).substring(0, 16);
  }

  /** The UDP address of the server at an address; null if the key names none. */
  public Address udpAddressOf(Address server) {
    return addresses.stream().filter(udp -> udp.transport.equals("udp") && belongsTo(udp, server))
        .max(Comparator.comparingInt(server::closeness)).orElse(null);
  }

  /** The nodes of a cluster share their handshake key, so the address must not be closer to another node. */
  private boolean belongsTo(Address udp, Address server) {
    boolean ofOtherNode = addresses.stream()
        .anyMatch(other -> other.transport.equals(server.transport) && udp.closeness(other) > udp.closeness(server));
    return Arrays.equals(udp.serverKey, server.serverKey) && udp.standby == server.standby && !ofOtherNode;
  }

  /** The servers' keys in hexadecimal, each once. Streams and numbers of items mean something to these alone. */
  public List<String> servers() {
    List<String> keys = new ArrayList<>();
    for (Address address : addresses) {
      String key = Bytes.hex(address.serverKey);
      if (!keys.contains(key)) {
        keys.add(key);
      }
    }
    return keys;
  }
}
