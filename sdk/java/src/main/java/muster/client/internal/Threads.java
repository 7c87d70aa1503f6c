package muster.client.internal;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The threads of one client. Closing waits for their end: a container such as Tomcat reports a thread that outlives its
 * application as a memory leak.
 */
public final class Threads {
  /** A listener that does not return must not block closing forever. */
  private static final long END_NANOS = TimeUnit.SECONDS.toNanos(5);
  /** Null before Java 21. */
  private static final Method IS_VIRTUAL = findIsVirtual();

  private final List<Thread> own = new CopyOnWriteArrayList<>();

  /** Makes a thread for this client, which the caller starts. */
  public Thread create(String name, Runnable work) {
    own.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
    Thread thread = daemon(name, work);
    own.add(thread);
    return thread;
  }

  /** Whether the caller runs on one of these threads, as a listener may. */
  public boolean includeCurrent() {
    return own.contains(Thread.currentThread());
  }

  /** Waits until all threads but the caller's have ended. They must have been told to stop. */
  public void awaitEnd() {
    long deadline = System.nanoTime() + END_NANOS;
    for (Thread thread : own) {
      if (thread != Thread.currentThread()) {
        Waits.despiteInterrupts(() -> {
          TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
          return null;
        });
      }
    }
  }

  /** Makes a thread that keeps no program from ending. */
  public static Thread daemon(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Waits for a thread that is about to end. */
  public static void join(Thread thread) {
    Waits.despiteInterrupts(() -> {
      thread.join();
      return null;
    });
  }

  /** Runs work that waits on sockets. Java closes a socket when the virtual thread that waits on it is interrupted. */
  public static <T> T onPlatformThread(Supplier<T> work) {
    if (!currentIsVirtual()) {
      return work.get();
    }
    try {
      return CompletableFuture.supplyAsync(work, Threads::runOnNewThread).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException ? (RuntimeException) e.getCause() : e;
    }
  }

  private static void runOnNewThread(Runnable work) {
    Thread thread = daemon("muster call", work);
    thread.start();
    join(thread);
  }

  private static boolean currentIsVirtual() {
    try {
      return IS_VIRTUAL != null && (Boolean) IS_VIRTUAL.invoke(Thread.currentThread());
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  private static Method findIsVirtual() {
    try {
      return Thread.class.getMethod("isVirtual");
    } catch (NoSuchMethodException e) {
      return null;
    }
  }
}
