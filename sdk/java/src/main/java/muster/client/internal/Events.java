package muster.client.internal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import muster.client.Event;
import muster.client.Event.Kind;
import muster.client.MusterException;
import muster.client.internal.wire.ActivationCode;

/** Turns the conditions of a license into events, each when it begins [SDK-6]. */
public final class Events {
  private final Session session;
  private final List<Consumer<Event>> listeners = new CopyOnWriteArrayList<>();
  /** The conditions that held at the last look. */
  private Map<Kind, Event> holding = new EnumMap<>(Kind.class);
  private byte[] grant;
  /** The grant is gone, and an event has said that it ended or that the server has no room. */
  private boolean missed;
  /** One thread at a time tells these, so listeners get them in order. */
  private final Deque<Event> untold = new ArrayDeque<>();
  private boolean telling;

  public Events(Session session) {
    this.session = session;
  }

  /** A new listener first gets the conditions that hold already. */
  public void listen(Consumer<Event> listener) {
    look();
    List<Event> present;
    synchronized (this) {
      if (listeners.isEmpty()) {
        news();
      }
      present = new ArrayList<>(holding.values());
      listeners.add(listener);
    }
    present.forEach(event -> tell(listener, event));
  }

  public void remove(Consumer<Event> listener) {
    listeners.remove(listener);
  }

  /** Tells the listeners what has begun since the last look, and returns whether there was anything. */
  public boolean look() {
    boolean any;
    synchronized (this) {
      any = !listeners.isEmpty() && untold.addAll(news());
      if (telling || untold.isEmpty()) {
        return any;
      }
      telling = true;
    }
    try {
      for (Event event = nextUntold(); event != null; event = nextUntold()) {
        for (Consumer<Event> listener : listeners) {
          tell(listener, event);
        }
      }
    } catch (Error ofListener) {
      stopTelling();
      throw ofListener;
    }
    return any;
  }

  private synchronized Event nextUntold() {
    telling = !untold.isEmpty();
    return untold.poll();
  }

  private synchronized void stopTelling() {
    telling = false;
  }

  private synchronized List<Event> news() {
    Standing standing = session.standing();
    byte[] present = standing.grant == null ? null : standing.grant.signed;
    List<Event> news = new ArrayList<>();
    if ((grant != null || missed) && present != null && !Arrays.equals(grant, present)) {
      news.add(new Event(Kind.RENEWED, Sentences.RENEWED));
    }
    Map<Kind, Event> before = holding;
    grant = present;
    holding = conditions(standing);
    missed = present == null && (missed || holding.containsKey(Kind.ENDED) || standing.noRoom != null);
    for (Event event : holding.values()) {
      if (!before.containsKey(event.kind) || before.get(event.kind).position != event.position) {
        news.add(event);
      }
    }
    return news;
  }

  private Map<Kind, Event> conditions(Standing standing) {
    Map<Kind, Event> conditions = new EnumMap<>(Kind.class);
    if (standing.inGrace()) {
      put(conditions, Kind.IN_GRACE, withPage(standing, standing.graceText()));
    }
    boolean early = (standing.revoked || standing.seatLost && standing.noRoom == null)
        && standing.buyer != null && standing.buyer.awaitsWords && !holding.containsKey(Kind.ENDED);
    if ((standing.over() || standing.seatLost || standing.taken) && !early) {
      put(conditions, Kind.ENDED, endOf(standing));
    }
    if (standing.noRoom != null) {
      put(conditions, Kind.USED_UP, withPage(standing, standing.noRoom.text()));
    } else if (standing.quotaUsedUp) {
      put(conditions, Kind.USED_UP, withPage(standing, Sentences.QUOTA_USED_UP));
    } else if (standing.left == 0) {
      put(conditions, Kind.USED_UP, standing.usedUp().text());
    }
    if (standing.position > 0 && !standing.valid()) {
      conditions.put(Kind.QUEUED, new Event(Kind.QUEUED, standing.queued(), standing.position));
    }
    return conditions;
  }

  private static String withPage(Standing standing, String text) {
    return standing.buyer == null ? text : standing.buyer.event(text);
  }

  private static String endOf(Standing standing) {
    MusterException plain = standing.cause();
    MusterException worded = standing.buyer == null ? plain : standing.buyer.reason(plain, standing);
    return worded == plain ? plain.text() : worded.text() + "; " + worded.remedy();
  }

  private static void put(Map<Kind, Event> conditions, Kind kind, String text) {
    conditions.put(kind, new Event(kind, text));
  }

  private static void tell(Consumer<Event> listener, Event event) {
    try {
      listener.accept(event);
    } catch (RuntimeException e) {
      Logger.getLogger("muster").log(Level.WARNING,
          ActivationCode.hide("a listener failed at the event " + event), e);
    }
  }
}
