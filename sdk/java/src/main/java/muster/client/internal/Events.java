package muster.client.internal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import muster.client.Event;
import muster.client.Event.Kind;

/** Turns the conditions of a license into events, each when it begins [SDK-6]. */
public final class Events {
  private final Session session;
  private final List<Consumer<Event>> listeners = new CopyOnWriteArrayList<>();
  /** The conditions that held at the last look. */
  private Map<Kind, Event> holding = new EnumMap<>(Kind.class);
  private byte[] grant;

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

  /** Tells the listeners what has begun since the last look, on this thread. */
  public void look() {
    if (!listeners.isEmpty()) {
      for (Event event : news()) {
        listeners.forEach(listener -> tell(listener, event));
      }
    }
  }

  private synchronized List<Event> news() {
    Standing standing = session.standing();
    byte[] present = standing.grant == null ? null : standing.grant.signed;
    List<Event> news = new ArrayList<>();
    if (grant != null && present != null && !Arrays.equals(grant, present) && !listeners.isEmpty()) {
      news.add(new Event(Kind.RENEWED, Sentences.RENEWED));
    }
    Map<Kind, Event> before = holding;
    grant = present;
    holding = conditions(standing);
    holding.values().stream().filter(event -> !before.containsKey(event.kind)).forEach(news::add);
    return news;
  }

  private Map<Kind, Event> conditions(Standing standing) {
    Map<Kind, Event> conditions = new EnumMap<>(Kind.class);
    if (standing.inGrace()) {
      long expiry = standing.grant.proof.expiry;
      put(conditions, Kind.IN_GRACE, String.format(Sentences.IN_GRACE, Standing.lastDay(expiry),
          Standing.lastDay(expiry + standing.grant.proof.grace)));
    }
    if (standing.over() || standing.seatLost) {
      put(conditions, Kind.ENDED, standing.reason().text());
    }
    String noRoom = session.noRoom();
    if (noRoom != null) {
      put(conditions, Kind.USED_UP, noRoom);
    } else if (standing.left == 0) {
      put(conditions, Kind.USED_UP, standing.usedUp().text());
    }
    return conditions;
  }

  private static void put(Map<Kind, Event> conditions, Kind kind, String text) {
    conditions.put(kind, new Event(kind, text));
  }

  private static void tell(Consumer<Event> listener, Event event) {
    try {
      listener.accept(event);
    } catch (RuntimeException e) {
      Logger.getLogger("muster").log(Level.WARNING, "a listener failed at the event " + event, e);
    }
  }
}
