package muster.client.internal.wire;

import static muster.client.internal.wire.Bytes.NONE;
import static muster.client.internal.wire.Bytes.concat;
import static muster.client.internal.wire.Bytes.utf8;

import java.util.Arrays;

/** One Hello and its reply (docs/internals/PROTOCOL.md, section 4): HPKE of RFC 9180 in base mode, for one message. */
public final class Handshake {
  private static final byte[] KEM = utf8("KEM\0\40");
  private static final byte[] SUITE = utf8("HPKE\0\40\0\1\0\1");
  private static final byte[] VERSION = utf8("HPKE-v1");
  private static final int COOKIE_BYTES = 16;

  public final Frame hello;
  private final byte[] enc;
  private final byte[] replySecret;

  /** The client UUID may be null, and so may the ticket that the new one replaces. */
  public Handshake(LicenseKey key, byte[] serverKey, byte[] uuid, Ticket former) {
    this(serverKey, Curves.agree(serverKey), Msgpack.pack(key.project, key.organization, key.password, uuid,
        former == null ? null : concat(former.ticket, former.upKey)));
  }

  Handshake(byte[] serverKey, Curves.Agreement agreement, byte[] plain) {
    enc = agreement.publicKey;
    byte[] material = extract(KEM, NONE, "eae_prk", agreement.secret);
    byte[] secret = extract(SUITE, expand(KEM, material, "shared_secret", concat(enc, serverKey), 32), "secret", NONE);
    byte[] context = concat(new byte[1], extract(SUITE, NONE, "psk_id_hash", NONE),
        extract(SUITE, NONE, "info_hash", utf8("muster hello v1")));
    byte[] key = expand(SUITE, secret, "key", context, 16);
    hello = new Frame(Frame.HELLO, enc,
        Crypto.seal(key, expand(SUITE, secret, "base_nonce", context, 12), NONE, plain));
    replySecret = expand(SUITE, expand(SUITE, secret, "exp", context, 32), "sec", utf8("muster hello reply v1"), 16);
  }

  private static byte[] extract(byte[] suite, byte[] salt, String label, byte[] material) {
    return Crypto.extract(salt, concat(VERSION, suite, utf8(label), material));
  }

  private static byte[] expand(byte[] suite, byte[] key, String label, byte[] info, int size) {
    return Crypto.expand(key, concat(new Writer().u16(size).done(), VERSION, suite, utf8(label), info), size);
  }

  /** The Hello once more, if a server under load has answered with a cookie; otherwise null. */
  public Frame again(Frame reply) {
    if (reply.rejection() != Frame.BUSY || reply.body.length != 1 + COOKIE_BYTES) {
      return null;
    }
    return new Frame(Frame.HELLO_AGAIN, Arrays.copyOfRange(reply.body, 1, reply.body.length), hello.body);
  }

  public Welcome open(Frame reply) {
    Malformed.unless(reply.type == Frame.HELLO_REPLY, "the server's answer is of another kind");
    Reader body = new Reader(reply.body);
    byte[] secret = Crypto.extract(concat(enc, body.bytes(16)), replySecret);
    byte[] key = Crypto.expand(secret, utf8("key"), 16);
    byte[] nonce = Crypto.expand(secret, utf8("nonce"), 12);
    return new Welcome(new Msgpack(new Reader(Crypto.open(key, nonce, NONE, body.bytes(body.remaining())))));
  }

  /** What the server said to a Hello. */
  public static final class Welcome {
    /** 0, or why the server refuses. */
    public final int code;
    /** Null unless the code is 0. */
    public final Ticket ticket;
    /** The server's clock, in unix milliseconds. */
    public final long time;

    Welcome(Msgpack fields) {
      code = (int) fields.number(0);
      ticket = code == 0 ? new Ticket(fields.bytes(1), fields.bytes(2), fields.bytes(3)) : null;
      time = fields.number(4);
    }
  }
}
