package muster.android;

import android.content.Context;
import android.util.Log;
import androidx.work.Constraints;
import androidx.work.Data;
import androidx.work.ExistingPeriodicWorkPolicy;
import androidx.work.NetworkType;
import androidx.work.PeriodicWorkRequest;
import androidx.work.WorkManager;
import androidx.work.Worker;
import androidx.work.WorkerParameters;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import muster.client.Client;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Options;
import muster.client.State;
import muster.client.internal.wire.ActivationCode;
import muster.client.internal.wire.DeviceLicense;

/**
 * Sends usage about once an hour while the app does not run. After that it renews a grant that is due, so a phone that
 * works offline and charges in reach of the server stays licensed. An app that was not used makes no contact, and
 * takes no seat.
 */
public final class LicenseWorker extends Worker {
  /** The tag of this work, as for {@link WorkManager#cancelAllWorkByTag}. */
  public static final String TAG = "muster";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** WorkManager calls this. */
  public LicenseWorker(Context context, WorkerParameters parameters) {
    super(context, parameters);
  }

  /**
   * Schedules the work for a client that was opened with these options, in place of earlier work for its product.
   * {@link Muster#start} does that. WorkManager keeps the options in the app's private storage, outside of backups.
   * A device license needs no such work, and gets none.
   */
  public static void schedule(Context context, Options options) {
    Map<String, Object> texts = new HashMap<>(options.toMap());
    if (DeviceLicense.is((String) texts.get("licenseKey"))) {
      return;
    }
    // Neither constraint is enough. For WorkManager, a connected network has to reach the internet, and that of a
    // license server may not. But Android lets a rarely used app use the network only in work that asks for one.
    Data input = new Data.Builder().putAll(texts).build();
    enqueue(context, TAG + " " + texts.get("product"), input, NetworkType.NOT_REQUIRED);
    enqueue(context, TAG + "-online " + texts.get("product"), input, NetworkType.CONNECTED);
  }

  private static void enqueue(Context context, String name, Data input, NetworkType network) {
    PeriodicWorkRequest work = new PeriodicWorkRequest.Builder(LicenseWorker.class, 1, TimeUnit.HOURS)
        .setConstraints(new Constraints.Builder().setRequiredNetworkType(network).build())
        .setInitialDelay(15, TimeUnit.MINUTES).setInputData(input).addTag(TAG).build();
    WorkManager.getInstance(context).enqueueUniquePeriodicWork(name, ExistingPeriodicWorkPolicy.UPDATE, work);
  }

  @Override
  public Result doWork() {
    Map<String, String> texts = new HashMap<>();
    getInputData().getKeyValueMap().forEach((name, value) -> texts.put(name, (String) value));
    try {
      work(Client.open(Options.fromMap(texts).platform(new Phone(getApplicationContext()))));
      return Result.success();
    } catch (MusterException e) {
      Log.i(TAG, ActivationCode.hide(e.getMessage()));
      return Result.failure(); // periodic work runs again after its period
    }
  }

  private static void work(Client client) {
    try {
      if (client.state().unsent > 0) {
        client.send(TIMEOUT);
        if (isDue(client)) {
          client.checkIn(TIMEOUT);
        }
      }
    } finally {
      client.close(Duration.ZERO);
    }
  }

  /** A concurrent seat is for an app that runs, and one that the app has given back stays so. */
  private static boolean isDue(Client client) {
    State state = client.state();
    boolean granted = client.reason().map(MusterException::code).orElse(Code.OK) != Code.NO_GRANT;
    return granted && !client.grant().chargeWay.startsWith("concurrent")
        && (state.renewAt == null || !state.renewAt.isAfter(state.now));
  }
}
