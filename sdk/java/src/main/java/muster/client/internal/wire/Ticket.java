package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.List;

/** What a handshake brings: it seals requests and opens replies (docs/internals/PROTOCOL.md, section 5). */
public final class Ticket {
  private static final int TICKET_BYTES = 24;
  private static final int NONCE_BYTES = 12;

  final byte[] ticket;
  final byte[] upKey;
  private final byte[] downKey;

  Ticket(byte[] ticket, byte[] upKey, byte[] downKey) {
    Malformed.unless(ticket.length == TICKET_BYTES && upKey.length == 16 && downKey.length == 16,
        "a ticket is malformed");
    this.ticket = ticket;
    this.upKey = upKey;
    this.downKey = downKey;
  }

  /** When the server begins to refuse it, in unix milliseconds. */
  public long end() {
    Reader fields = new Reader(ticket);
    fields.u32();
    return fields.u32() * 1000;
  }

  /** The size of the whole record for messages of so many bytes. */
  public static int sealedBytes(int messageBytes) {
    return Frame.HEADER_BYTES + TICKET_BYTES + NONCE_BYTES + messageBytes + Crypto.TAG_BYTES;
  }

  public Frame seal(byte[] messages) {
    return seal(messages, Bytes.random(NONCE_BYTES));
  }

  Frame seal(byte[] messages, byte[] nonce) {
    byte[] header = Frame.header(Frame.REQUEST, ticket.length + NONCE_BYTES + messages.length + Crypto.TAG_BYTES);
    return new Frame(Frame.REQUEST, ticket, nonce, Crypto.seal(upKey, nonce, Bytes.concat(header, ticket), messages));
  }

  public List<Answer> open(Frame reply) {
    Malformed.unless(reply.type == Frame.REPLY, "the server's answer is of another kind");
    Reader body = new Reader(reply.body);
    byte[] nonce = body.bytes(NONCE_BYTES);
    byte[] header = Frame.header(reply.type, reply.body.length);
    Reader messages = new Reader(Crypto.open(downKey, nonce, header, body.bytes(body.remaining())));
    List<Answer> answers = new ArrayList<>();
    while (messages.remaining() > 0) {
      answers.add(new Answer(new Msgpack(messages)));
    }
    return answers;
  }
}
