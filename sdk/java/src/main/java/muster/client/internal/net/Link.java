package muster.client.internal.net;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Platform;
import muster.client.internal.Faults;
import muster.client.internal.Threads;
import muster.client.internal.Timing;
import muster.client.internal.wire.Answer;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Handshake;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.LicenseKey.Address;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Ticket;

/** Brings requests to whichever server of a license key answers. One thread uses it at a time. */
public final class Link {
  /** For one try at all addresses together. */
  private static final long ROUND_MILLIS = 10_000;
  private static final long PAUSE_MAX_MILLIS = 15_000;
  /** For a node that the license key lacks: devices may have no way to it. */
  private static final long OTHER_NODE_MILLIS = 2_000;
  /** How long a request is tried by datagram before TCP, and how long while the client closes. */
  static final long DATAGRAM_MILLIS = 2_000;
  private static final long LAST_DATAGRAM_MILLIS = 200;

  private final Platform platform;
  private final Dialer dialer;
  private LicenseKey key;
  private final byte[] uuid;
  private final Supplier<LongConsumer> listen;
  private final List<Address> addresses = new ArrayList<>();
  private final Datagrams datagrams = new Datagrams();
  private Address answered;
  private long mainsTried;
  private Route route;
  /** Whether the route has brought the answer to its last request. */
  private boolean routeWorks;
  private boolean answeredByDatagram;
  private Ticket ticket;
  /** When to replace the ticket, by {@link System#nanoTime}. */
  private long ticketRenewal;
  private long id = Bytes.random32();
  private volatile boolean closing;

  /** The consumer gets the server's clock, and throws if that can't be right. */
  public Link(Platform platform, LicenseKey key, byte[] uuid, Supplier<LongConsumer> listen) {
    this.platform = platform;
    dialer = new Dialer(platform);
    this.uuid = uuid;
    this.listen = listen;
    use(key);
  }

  /** Goes on with another license key, which has a usable address. */
  public void use(LicenseKey newer) {
    disconnect();
    key = newer;
    answered = null;
    ticket = null;
    addresses.clear();
    for (Address address : key.addresses) {
      if (address.usable()) {
        addresses.add(address);
      }
    }
  }

  /** Sends a request, perhaps several times, until a server decides it or the call has no time left. */
  public Answer exchange(Call call, Request request) {
    return Threads.onPlatformThread(() -> askUntilDecided(call, request));
  }

  private Answer askUntilDecided(Call call, Request request) {
    answeredByDatagram = false;
    for (long pause = 0; ; ) {
      nextId(); // a late datagram of the previous round must not pass for the answer to this one
      List<Setback> setbacks = new ArrayList<>();
      LongConsumer heard = listen.get();
      Answer answer = askEach(call, request, setbacks);
      if (answer != null) {
        if (answer.time != 0) {
          heard.accept(answer.time);
        }
        return answer;
      }
      call.checkCanceled();
      Setback worst = mostTelling(setbacks);
      boolean electing = worst.notServing() && addresses.size() > 1; // a cluster needs only a moment for that
      pause = Math.min(PAUSE_MAX_MILLIS, Math.max(2 * pause, electing ? 50 : 1000));
      long least = Math.max(pause, worst.retryAfter);
      if (!call.pause(least + ThreadLocalRandom.current().nextLong(least / 2))) {
        throw gaveUp(worst);
      }
    }
  }

  private long nextId() {
    id = id + 1 & 0xffffffffL;
    return id;
  }

  private Answer askEach(Call call, Request request, List<Setback> setbacks) {
    Call round = new Call(Math.min(ROUND_MILLIS, call.remaining()), 0);
    List<Address> order = order();
    for (int i = 0; i < order.size(); i++) {
      try {
        long least = i == 0 ? Math.min(Timing.FIRST_ADDRESS_MILLIS, round.remaining() / 2) : 0;
        // A node that does not serve yet may do so in the next round [HA-1].
        int parts = Math.max(order.size() - i, setbacks.stream().anyMatch(Setback::notServing) ? 2 : 1);
        long share = Math.max(least, round.remaining() / parts);
        Answer answer = ask(call, order.get(i), share, round, request);
        answered = order.get(i);
        return answer;
      } catch (Setback setback) {
        disconnect();
        setbacks.add(setback);
      }
    }
    return askOtherNode(call, request, mostTelling(setbacks).servedAt);
  }

  /** The address that answered last comes first. From a standby or HTTP, it returns after a while [CLI-7], [APP-5]. */
  private List<Address> order() {
    List<Address> order = new ArrayList<>(addresses);
    boolean fallback = answered != null && (answered.standby || !closing && !answered.isTcp() && order.get(0).isTcp());
    boolean back = fallback && platform.bootMillis() - mainsTried > Timing.MAIN_RETRY_MILLIS;
    if (!fallback || back) {
      mainsTried = platform.bootMillis();
    }
    if (!back && order.remove(answered)) {
      order.add(0, answered);
    }
    return order;
  }

  private Answer ask(Call call, Address address, long millis, Call round, Request request) throws Setback {
    if (route == null || route.address != address) {
      disconnect();
      route = new Route(dialer, address, call);
    }
    route.limit(millis, round.remaining());
    boolean plain = datagrams.suit(request) && ticket != null && !renewalDue() && route.peer() == null;
    return plain && datagrams.reach(address) ? askByDatagram(call, millis, request) : askOnRoute(request);
  }

  /** Falls back to TCP, for which it leaves most of the time. */
  private Answer askByDatagram(Call call, long millis, Request request) throws Setback {
    byte[] message = Datagrams.encode(request, id);
    if (!Datagrams.fits(message)) {
      return askOnRoute(request);
    }
    long limit = Math.min(millis * 2 / 5, closing ? LAST_DATAGRAM_MILLIS : DATAGRAM_MILLIS);
    long began = System.nanoTime();
    Answer answer = datagrams.ask(call, ticket, message, id, Math.min(limit, call.silenceLeft() / 2));
    call.noteWait(began, answer != null);
    Losses losses = request.renewal ? datagrams.lostRenewals : datagrams.lostReports;
    if (answer != null && answer.type == Answer.TOO_LARGE) {
      return request.renewal ? askAfterLoss(request, losses) : askOnRoute(request);
    }
    if (answer != null && datagrams.trusts(answer.code, answer.itemName, System.nanoTime())) {
      Answer decided = Route.decided(answer);
      losses.clear();
      answeredByDatagram = true;
      return decided;
    }
    call.checkCanceled();
    return askAfterLoss(request, losses);
  }

  /** Datagrams are at fault only if a connection works. The devices of a server that was down return by datagram. */
  private Answer askAfterLoss(Request request, Losses losses) throws Setback {
    Ticket tried = ticket;
    Answer answer = askOnRoute(request);
    datagrams.giveUp();
    if (ticket == tried) { // else the server did not know the ticket
      losses.add();
    }
    return answer;
  }

  private Answer askOnRoute(Request request) throws Setback {
    routeWorks = false;
    if (ticket != null && renewalDue()) {
      renewTicket();
    }
    Answer answer = ticket == null ? null : route.ask(ticket, request, id);
    if (answer == null) {
      greet(null);
      answer = request.handshakeSuffices ? new Answer(Answer.PONG) : route.ask(ticket, request, id);
    }
    if (answer == null) {
      throw new Setback(Setback.Step.HANDSHAKE, "the server does not take the ticket that it gave", "try again", null);
    }
    routeWorks = true;
    return answer;
  }

  /** All nodes of a cluster know each other's tickets, so one that joined later needs no handshake. */
  private Answer askOtherNode(Call call, Request request, String hostPort) {
    if (ticket == null || hostPort.isEmpty() || addresses.stream().anyMatch(a -> a.hostPort.equals(hostPort))) {
      return null;
    }
    try (Route other = new Route(dialer, new Address("tcp", false, Bytes.NONE, hostPort), call)) {
      other.limit(OTHER_NODE_MILLIS, OTHER_NODE_MILLIS);
      return other.ask(ticket, request, id);
    } catch (Setback unreached) {
      return null;
    }
  }

  private boolean renewalDue() {
    return System.nanoTime() - ticketRenewal > 0;
  }

  private void renewTicket() throws Setback {
    ticketRenewal = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    try {
      greet(ticket);
    } catch (MusterException refused) {
      // The old ticket serves until its end.
    }
  }

  private void greet(Ticket former) throws Setback {
    LongConsumer heard = listen.get();
    Handshake.Welcome welcome = route.greet(key, uuid, former);
    heard.accept(welcome.time);
    ticket = welcome.ticket;
    long life = Math.max(0, ticket.end() - welcome.time);
    long early = Math.max(TimeUnit.MINUTES.toMillis(5), ThreadLocalRandom.current().nextLong(life / 8 + 1));
    ticketRenewal = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(life - early);
  }

  /** Fails unless a server has answered this process, or answers now. */
  public void reach(Call call) {
    if (answered == null) {
      exchange(call, new Request(Request.PING));
    }
  }

  /** Fails unless a server answers now. It costs no request where the next one needs a handshake anyway. */
  public void connect(Call call) {
    Request ping = new Request(Request.PING);
    ping.handshakeSuffices = true;
    exchange(call, ping);
  }

  /** Makes the next request use another connection than its handshake. The server then challenges a first contact. */
  public void leaveHandshake(Call call) {
    connect(call);
    disconnect();
  }

  /** Whether the last answer came by datagram. */
  public boolean answeredByDatagram() {
    return answeredByDatagram;
  }

  /**
   * Makes renewals use connections for some hours, after one was refused by datagram. An item may serve only some
   * networks, and behind a proxy the server may see another address for each transport.
   */
  public void restRenewals() {
    datagrams.lostRenewals.rest();
  }

  /** Makes the next exchange begin with a handshake. */
  public void forgetTicket() {
    ticket = null;
  }

  /**
   * Closes the connection, and tries whether datagrams reach its server. Each call ends with this: a device that is
   * silent for minutes needs no connection.
   */
  public void hangUp() {
    if (routeWorks && ticket != null && !closing && route.getsDatagrams(key)) {
      Threads.onPlatformThread(() -> {
        datagrams.probe(route.address, () -> route.datagramPeer(key), ticket, nextId());
        return null;
      });
    }
    disconnect();
  }

  private void disconnect() {
    Call.closeQuietly(route);
    route = null;
    routeWorks = false;
  }

  /** From now on it sends no Ping, and waits only briefly for a datagram. Any thread may call this. */
  public void prepareClose() {
    closing = true;
  }

  /** Closes the socket for datagrams. Any thread may call this; the thread of a call still has to hang up. */
  public void close() {
    prepareClose();
    datagrams.close();
  }

  /** The setback of the address that came furthest. */
  private static Setback mostTelling(List<Setback> setbacks) {
    Setback most = setbacks.get(0);
    for (Setback setback : setbacks) {
      if (setback.step.compareTo(most.step) > 0 || setback.step == most.step && setback.code != Code.UNREACHABLE) {
        most = setback;
      }
    }
    return most;
  }

  private MusterException gaveUp(Setback setback) {
    MusterException fault = setback.code == Code.UNREACHABLE ? unreachable(setback)
        : new MusterException(setback.code, setback.getMessage(), setback.remedy, "");
    fault.initCause(setback);
    return fault;
  }

  private MusterException unreachable(Setback setback) {
    String all = addresses.toString();
    return new MusterException(Code.UNREACHABLE,
        "no license server answered (" + all.substring(1, all.length() - 1) + ")",
        dialer.remedy(setback.step, Faults.remedy(Code.UNREACHABLE)), "");
  }
}
