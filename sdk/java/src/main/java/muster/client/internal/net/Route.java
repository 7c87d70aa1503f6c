package muster.client.internal.net;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.SocketException;
import java.net.URL;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.Faults;
import muster.client.internal.net.Setback.Step;
import muster.client.internal.wire.Answer;
import muster.client.internal.wire.Frame;
import muster.client.internal.wire.Handshake;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Ticket;

/** Talks to the server at one address, for one call. It connects when it first has to. */
public final class Route implements Closeable {
  final LicenseKey.Address address;
  private final Dialer dialer;
  private final Call call;
  private Call time;
  /** The time for an answer, until the server has given one. */
  private long firstMillis = Long.MAX_VALUE;
  private boolean answered;
  private Connection connection;

  public Route(Dialer dialer, LicenseKey.Address address, Call call) {
    this.dialer = dialer;
    this.address = address;
    this.call = call;
    time = call;
  }

  /** Gives what follows so many milliseconds. A server that has not answered yet gets only the first ones [APP-5]. */
  void limit(long first, long millis) {
    firstMillis = first;
    time = new Call(Math.min(millis, call.remaining()), 0);
  }

  /** The IP address and port of the open TCP connection; null without one. */
  InetSocketAddress peer() {
    return connection == null ? null : connection.peer();
  }

  /** Whether datagrams for this server have a place to go. */
  public boolean getsDatagrams(LicenseKey key) {
    return key.udpAddressOf(address) != null || peer() != null;
  }

  /** That place: the key's UDP address, or else the peer of the connection. Null: its name was not found. */
  InetSocketAddress datagramPeer(LicenseKey key) {
    LicenseKey.Address udp = key.udpAddressOf(address);
    return udp == null ? peer() : Dialer.lookUp(call, udp.hostPort);
  }

  /** Sends a Ping there, and waits for the Pong. */
  public boolean answersDatagrams(LicenseKey key, Ticket ticket) {
    InetSocketAddress peer = datagramPeer(key);
    long millis = Math.min(Link.DATAGRAM_MILLIS, call.remaining());
    return peer != null && !Proxies.usesSocks(peer) && Datagrams.answers(peer, call, ticket, millis);
  }

  /** Makes a handshake. A refusal other than "not serving" is a {@link MusterException}. */
  public Handshake.Welcome greet(LicenseKey key, byte[] uuid, Ticket former) throws Setback {
    try {
      Handshake handshake = new Handshake(key, address.serverKey, uuid, former);
      Frame reply = exchange(handshake.hello);
      if (handshake.again(reply) != null) {
        reply = exchange(handshake.again(reply));
      }
      if (reply.rejection() == Frame.UNREADABLE) {
        throw new Setback(Step.HANDSHAKE, "a muster server answers, but not the one that the license key names",
            "ask the operator for a current license key", null);
      }
      Handshake.Welcome welcome = handshake.open(unlessBusy(reply));
      if (welcome.code == Code.NOT_SERVING.number) {
        throw notServing("");
      } else if (welcome.code != 0) {
        throw Faults.refusal(welcome.code, "");
      }
      return welcome;
    } catch (IOException | Malformed e) {
      throw unanswered(e);
    }
  }

  /** Sends a request and brings its answer. Null: the server does not take the ticket. */
  public Answer ask(Ticket ticket, Request request, long id) throws Setback {
    try {
      Frame reply = exchange(ticket.seal(request.encode(id)));
      for (; reply.rejection() == 0; reply = receive()) { // a network may double an earlier reply
        for (Answer answer : ticket.open(reply)) {
          if (answer.id == id) {
            return decided(answer);
          }
        }
      }
      close();
      if (unlessBusy(reply).rejection() == Frame.NO_TICKET) {
        return null;
      }
      throw unanswered(new Malformed("the server can't read the request"));
    } catch (IOException | Malformed e) {
      throw unanswered(e);
    }
  }

  /** Passes an answer on, unless it says that the server has decided nothing. */
  static Answer decided(Answer answer) throws Setback {
    if (answer.type == Answer.BUSY) {
      throw busy(answer.retryAfter);
    } else if (answer.code == Code.NOT_SERVING.number) {
      throw notServing(answer.itemName);
    }
    return answer;
  }

  private Frame exchange(Frame record) throws IOException, Setback {
    long began = System.nanoTime();
    try {
      Frame reply = exchange(record, answered ? time : time.withWaitsOf(Math.min(firstMillis, call.silenceLeft())));
      answered = true;
      return reply;
    } finally {
      call.noteWait(began, answered);
    }
  }

  private Frame exchange(Frame record, Call limit) throws IOException, Setback {
    URL url = url();
    if (!address.isTcp()) {
      return new HttpPost(dialer, call, limit, url).send(record);
    }
    if (connection != null) {
      try {
        return exchangeOnConnection(record, limit);
      } catch (EOFException | SocketException closed) { // a full server closes idle connections [FLEET-2]
        call.checkCanceled();
        close();
      }
    }
    connection = dialer.connect(call, limit, url.getHost(), url.getPort());
    return exchangeOnConnection(record, limit);
  }

  private Frame exchangeOnConnection(Frame record, Call limit) throws IOException {
    connection.limit(limit);
    connection.write(record.encode());
    return receive();
  }

  private Frame receive() throws IOException {
    Malformed.unless(connection != null, "the server answered something else");
    return Frame.read(connection.in());
  }

  /** A URI would refuse host names with an underscore, as containers often have. */
  private URL url() throws Setback {
    try {
      return new URL((address.transport.equals("https") ? "https://" : "http://") + address.hostPort + "/");
    } catch (MalformedURLException e) {
      throw new Setback(Step.NAME, "the address is malformed", Setback.ASK_FOR_KEY, e);
    }
  }

  private static Frame unlessBusy(Frame reply) throws Setback {
    if (reply.rejection() == Frame.BUSY) {
      throw busy(0);
    }
    return reply;
  }

  private static Setback busy(long retryAfter) {
    Setback setback = new Setback(Step.HANDSHAKE,
        "the server is busy, or has had too many wrong passwords from this network", "try again in a minute", null);
    setback.code = Code.SERVER_BUSY;
    setback.retryAfter = retryAfter;
    return setback;
  }

  private static Setback notServing(String servedAt) {
    MusterException refusal = Faults.refusal(Code.NOT_SERVING.number, "");
    Setback setback = new Setback(Step.PROJECT, refusal.text(), refusal.remedy(), null);
    setback.code = Code.NOT_SERVING;
    setback.servedAt = servedAt;
    return setback;
  }

  private static Setback unanswered(Exception cause) {
    return new Setback(Step.HANDSHAKE, "no license server answers on this port: " + Connection.reason(cause),
        "try again; if it fails again, " + Setback.ASK_FOR_KEY, cause);
  }

  @Override
  public void close() {
    Call.closeQuietly(connection);
    connection = null;
  }
}
