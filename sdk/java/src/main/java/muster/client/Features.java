package muster.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import muster.client.internal.Faults;
import muster.client.internal.Sentences;
import muster.client.internal.Start;

/** The children of a client. A child is a start with the parent's options and one module [MOD-2]. */
final class Features {
  private static final int CHILDREN_MAX = 64;

  private final BiFunction<String, Consumer<Start>, Client> starter;
  private final Map<String, SharedChild> byModule = new ConcurrentHashMap<>();
  private final Semaphore room = new Semaphore(CHILDREN_MAX);
  private volatile boolean closed;

  /** The function starts the child for a module, and hands over that start before it runs. */
  Features(BiFunction<String, Consumer<Start>, Client> starter) {
    this.starter = starter;
  }

  Feature open(String module) {
    return byModule.computeIfAbsent(module, SharedChild::new).acquire();
  }

  /** Closes all children at once, so that a missing server delays the end only once. */
  void close(Consumer<Client> closer) {
    closed = true;
    List<CompletableFuture<Void>> closing = new ArrayList<>();
    for (SharedChild shared : byModule.values()) {
      shared.cancelIfClosed();
      Client child = shared.client;
      if (child != null) {
        closing.add(CompletableFuture.runAsync(() -> closer.accept(child), Features::onOwnThread));
      }
    }
    closing.forEach(done -> done.exceptionally(unsent -> null).join()); // the next run sends their usage
  }

  private static void onOwnThread(Runnable work) {
    new Thread(work, "closing a muster feature").start();
  }

  private static MusterException closedFault() {
    return Faults.of(Code.CLOSED, "this client was closed");
  }

  /** The child that all open features of one module share. */
  private final class SharedChild {
    private final String module;
    /** A start holds it while it waits for a seat. */
    private final ReentrantLock lock = new ReentrantLock();
    /** Null while no feature is open. */
    private volatile Client client;
    /** Null unless the child is starting. */
    private volatile Start starting;
    private int users;

    SharedChild(String module) {
      this.module = module;
    }

    Feature acquire() {
      try {
        lock.lockInterruptibly();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw Faults.of(Code.CLOSED, "the wait for the feature was interrupted");
      }
      try {
        if (users == 0) {
          start();
        }
        users++;
        if (closed) { // the parent may have missed this child
          release();
          throw closedFault();
        }
        return new Feature(module, client, this::release);
      } finally {
        lock.unlock();
      }
    }

    private void start() {
      if (closed) {
        throw closedFault();
      } else if (!room.tryAcquire()) {
        String text = String.format(Sentences.TOO_MANY_FEATURES, CHILDREN_MAX);
        throw new MusterException(Code.BAD_OPTION, text, Sentences.TOO_MANY_FEATURES_REMEDY, "");
      }
      try {
        client = starter.apply(module, begun -> {
          starting = begun;
          cancelIfClosed();
        });
      } catch (RuntimeException e) {
        room.release();
        throw e;
      } finally {
        starting = null;
      }
    }

    void cancelIfClosed() {
      Start start = starting;
      if (closed && start != null) {
        start.cancel();
      }
    }

    private void release() {
      lock.lock();
      try {
        users--;
        if (users == 0) {
          room.release();
          client.close();
          client = null;
        }
      } finally {
        lock.unlock();
      }
    }
  }
}
