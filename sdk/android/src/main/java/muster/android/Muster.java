package muster.android;

import android.content.Context;
import android.util.Log;
import java.util.concurrent.CompletableFuture;
import muster.client.Client;
import muster.client.Options;
import muster.client.internal.wire.ActivationCode;

/**
 * Licenses an app in one call.
 *
 * <pre>{@code
 * Muster.start(context, licenseKey, VENDOR_KEY, "Reader").thenAccept(client -> client.add("QR", 1));
 * }</pre>
 */
public final class Muster {
  private Muster() {}

  /**
   * The defaults of an app: a directory that backups leave out, deployment "mobile", the application id for projects
   * that ask for one, and a client UUID that stays when the app is installed again.
   */
  public static Options options(Context context) {
    Phone phone = new Phone(context);
    return new Options().platform(phone).directory(phone.stateHome().resolve("muster"))
        .deployment("mobile").validation(context.getPackageName()).clientUuid(phone.hasId() ? "hard-bound" : "");
  }

  /** Starts with the defaults, see {@link #start(Context, String, String, String, Options)}. */
  public static CompletableFuture<Client> start(Context context, String licenseKey, String vendorKey, String product) {
    return start(context, licenseKey, vendorKey, product, options(context));
  }

  /**
   * Does {@link Client#start(String, String, String, Options)} on another thread, so the main thread may call it. It
   * also schedules {@link LicenseWorker}, which sends usage while the app does not run. Without a license, the future
   * fails with a {@link muster.client.MusterException}. Canceling it ends a wait for a seat.
   *
   * @param options from {@link #options}, with your changes
   */
  public static CompletableFuture<Client> start(
      Context context, String licenseKey, String vendorKey, String product, Options options) {
    Context app = context.getApplicationContext();
    CompletableFuture<Client> started = new CompletableFuture<>();
    Thread thread = new Thread(() -> {
      try {
        started.complete(startAndSchedule(app, licenseKey, vendorKey, product, options));
      } catch (RuntimeException e) {
        started.completeExceptionally(e);
      }
    }, "muster start");
    thread.start();
    started.whenComplete((client, error) -> {
      if (started.isCancelled()) {
        thread.interrupt();
      }
    });
    return started;
  }

  private static Client startAndSchedule(
      Context app, String licenseKey, String vendorKey, String product, Options options) {
    Client client = Client.start(licenseKey, vendorKey, product, options);
    try {
      Options copy = Options.fromMap(options.toMap());
      boolean isCode = licenseKey == null || ActivationCode.find(licenseKey) != null; // the start has kept it
      LicenseWorker.schedule(app, copy.licenseKey(isCode ? "" : licenseKey).vendorKey(vendorKey).product(product));
    } catch (RuntimeException e) { // WorkManager usually runs only in the app's main process
      Log.w(LicenseWorker.TAG, "usage is sent only while the app runs, because WorkManager is not available here:"
          + " call Muster.start in the app's main process too", e);
    }
    return client;
  }
}
