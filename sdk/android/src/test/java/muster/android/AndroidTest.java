package muster.android;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import android.app.Activity;
import android.content.Context;
import android.content.Intent;
import android.net.ConnectivityManager;
import android.net.Network;
import android.net.NetworkCapabilities;
import android.net.NetworkInfo;
import android.os.Build;
import android.provider.Settings;
import android.view.ViewGroup;
import android.widget.Button;
import androidx.work.Configuration;
import androidx.work.NetworkType;
import androidx.work.WorkInfo;
import androidx.work.WorkManager;
import androidx.work.impl.WorkManagerImpl;
import androidx.work.testing.SynchronousExecutor;
import androidx.work.testing.TestDriver;
import androidx.work.testing.WorkManagerTestInitHelper;
import com.example.scanner.MainActivity;
import java.io.File;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import muster.client.Client;
import muster.client.Code;
import muster.client.DeviceCode;
import muster.client.Keys;
import muster.client.MusterException;
import muster.client.Options;
import muster.client.Server;
import muster.client.internal.wire.LicenseKey;
import org.junit.After;
import org.junit.Before;
import org.junit.Test;
import org.junit.runner.RunWith;
import org.robolectric.Robolectric;
import org.robolectric.RobolectricTestRunner;
import org.robolectric.RuntimeEnvironment;
import org.robolectric.annotation.Config;
import org.robolectric.annotation.Implementation;
import org.robolectric.annotation.Implements;
import org.robolectric.shadow.api.Shadow;
import org.robolectric.shadows.ShadowActivity;
import org.robolectric.shadows.ShadowApplication;
import org.robolectric.shadows.ShadowConnectivityManager;
import org.robolectric.shadows.ShadowLooper;
import org.robolectric.shadows.ShadowNetwork;
import org.robolectric.shadows.ShadowNetworkCapabilities;
import org.robolectric.shadows.ShadowNetworkInfo;
import org.robolectric.shadows.ShadowSystemClock;
import org.robolectric.util.ReflectionHelpers;

/** The library on Android's real framework classes and WorkManager, with a real server. */
@RunWith(RobolectricTestRunner.class)
@Config(sdk = {26, 35})
public class AndroidTest {
  private Context app;
  private Server server;

  @Before
  public void start() throws Exception {
    app = RuntimeEnvironment.getApplication();
    WorkManagerTestInitHelper.initializeTestWorkManager(app, new Configuration.Builder()
        .setExecutor(new SynchronousExecutor()).build());
    becomePhone("9774d56d682e549c");
    server = new Server();
  }

  @After
  public void stop() {
    server.close();
    WorkManagerTestInitHelper.closeWorkDatabase();
  }

  private void becomePhone(String id) {
    Settings.Secure.putString(app.getContentResolver(), Settings.Secure.ANDROID_ID, id);
  }

  private Options reader() {
    return Muster.options(app).version(3).licenseKey(server.licenseKey).vendorKey(server.vendorKey).product("Reader");
  }

  private Client started() throws Exception {
    return started(server.licenseKey);
  }

  private Client started(String licenseKey) throws Exception {
    return Muster.start(app, licenseKey, server.vendorKey, "Reader", Muster.options(app).version(3)).get();
  }

  /** Lets an hour pass for WorkManager, without internet. */
  private void runWork() throws Exception {
    runWork(NetworkType.NOT_REQUIRED);
  }

  /** Lets an hour pass for the work with this constraint, and fulfills the constraint. */
  private void runWork(NetworkType network) throws Exception {
    List<WorkInfo> work = new ArrayList<>(WorkManager.getInstance(app).getWorkInfosByTag(LicenseWorker.TAG).get());
    work.removeIf(info -> info.getConstraints().getRequiredNetworkType() != network);
    assertEquals(1, work.size());
    TestDriver driver = WorkManagerTestInitHelper.getTestDriver(app);
    driver.setAllConstraintsMet(work.get(0).getId());
    driver.setInitialDelayMet(work.get(0).getId());
    driver.setPeriodDelayMet(work.get(0).getId());
    ShadowLooper.idleMainLooper();
  }

  @Test
  public void theWorkerSendsWhatTheAppHasLeft() throws Exception {
    started().close();
    Client client = Client.open(reader());
    client.add("QR", 3);
    client.close(Duration.ZERO);
    assertEquals(0, server.uses());
    runWork();
    assertEquals(3, server.uses());
  }

  @Test
  public void aRarelyUsedAppHasWorkThatAsksForANetwork() throws Exception {
    started().close();
    Client client = Client.open(reader());
    client.add("QR", 3);
    client.close(Duration.ZERO);
    runWork(NetworkType.CONNECTED);
    assertEquals(3, server.uses());
  }

  @Test
  public void theWorkerRenewsOnlyForAnAppThatWasUsed() throws Exception {
    started().close();
    started().close();
    ShadowSystemClock.advanceBy(Duration.ofDays(31)); // the wall clock stays, as if somebody had set it back
    runWork();
    Client client = Client.open(reader());
    assertEquals(Code.GRANT_OVER, client.reason().get().code());
    client.add("QR", 1);
    client.close(Duration.ZERO);
    server.ask("step 744h");
    runWork();
    try (Client next = Client.open(reader())) {
      assertTrue(next.isValid());
    }
    assertEquals(1, server.uses());
  }

  @Test
  public void aSecondProcessHasNoWorkManagerButALicense() throws Exception {
    WorkManagerImpl ofMainProcess = WorkManagerImpl.getInstance(app);
    WorkManagerImpl.setDelegate(null);
    try (Client client = started()) {
      assertThrows(IllegalStateException.class, () -> WorkManager.getInstance(app));
      assertTrue(client.isValid());
    } finally {
      WorkManagerImpl.setDelegate(ofMainProcess);
    }
  }

  @Test
  public void aPhoneIsOneDevice() throws Exception {
    String uuid;
    try (Client client = started()) {
      uuid = client.state().clientUuid;
    }
    File files = new File(app.getNoBackupFilesDir(), "muster");
    becomePhone("0123456789abcdef"); // with the same files
    try (Client copy = Client.open(reader())) {
      assertNotEquals(uuid, copy.state().clientUuid);
      assertFalse(copy.isValid());
    }
    becomePhone("9774d56d682e549c");
    assertTrue(files.renameTo(new File(files + "-uninstalled")));
    try (Client again = started()) {
      assertEquals(uuid, again.state().clientUuid);
    }
  }

  @Test
  public void aLicenseForOneMobileApp() throws Exception {
    String other = server.ask("app com.example.other");
    ExecutionException refused = assertThrows(ExecutionException.class, () -> started(other));
    assertEquals(Code.VALIDATION_MISMATCH, ((MusterException) refused.getCause()).code());
    try (Client client = started(server.ask("app com.example.scanner"))) {
      assertEquals("app", client.grant().itemId);
    }
  }

  @Test
  public void aDeviceLicenseHoldsOnOnePhoneAndNeedsNoWorker() throws Exception {
    DeviceCode code = Client.deviceCode("Reader", Muster.options(app));
    assertTrue(code.qrModules()[4][4]);
    String license = server.ask("device scans " + code + " 5");
    try (Client client = started(license)) {
      client.add("QR", 2);
      assertEquals(3, client.remaining().getAsLong());
    }
    assertEquals(List.of(), WorkManager.getInstance(app).getWorkInfosByTag(LicenseWorker.TAG).get());
    becomePhone("0123456789abcdef");
    ExecutionException refused = assertThrows(ExecutionException.class, () -> started(license));
    assertEquals(Code.COPIED, ((MusterException) refused.getCause()).code());
  }

  @Test
  public void cancelingEndsAWaitForASeat() throws Exception {
    String key = server.ask("item seat Reader concurrent-device 1; OveruseBudget: 0");
    try (Client holder = started(key)) {
      assertTrue(holder.isValid());
      becomePhone("0123456789abcdef");
      CompletableFuture<Thread> waiter = new CompletableFuture<>();
      Options options = Muster.options(app).version(3)
          .waitForSeat(Duration.ofDays(1), position -> waiter.complete(Thread.currentThread()));
      CompletableFuture<Client> waiting = Muster.start(app, key, server.vendorKey, "Reader", options);
      Thread thread = waiter.get(1, TimeUnit.MINUTES);
      waiting.cancel(true);
      thread.join(60_000);
      assertFalse(thread.isAlive());
    }
  }

  /** A Wi-Fi network whose name server finds the test server for every name. */
  @Implements(Network.class)
  public static final class Office extends ShadowNetwork {
    static final AtomicInteger SOCKETS = new AtomicInteger();

    @Implementation
    protected InetAddress[] getAllByName(String host) {
      return new InetAddress[] {InetAddress.getLoopbackAddress()};
    }

    @Implementation
    @Override
    protected void bindSocket(Socket socket) {
      SOCKETS.incrementAndGet();
    }
  }

  private static NetworkCapabilities capabilities(int transport) {
    NetworkCapabilities capabilities = ShadowNetworkCapabilities.newInstance();
    Shadow.<ShadowNetworkCapabilities>extract(capabilities).addTransportType(transport);
    return capabilities;
  }

  /** A license key whose host the default network can't look up. check.sh gives Java a hosts file without it. */
  private String keyForTheOffice() {
    LicenseKey key = LicenseKey.parse(server.licenseKey);
    return Keys.withAddresses(key, List.of(key.addresses.get(0).hostPort.replace("127.0.0.1", "licenses.invalid")));
  }

  @Test
  @Config(shadows = Office.class)
  @SuppressWarnings("deprecation") // Robolectric names the default network by a NetworkInfo
  public void aServerInAWifiWithoutInternet() throws Exception {
    ShadowConnectivityManager networks = Shadow.extract(app.getSystemService(ConnectivityManager.class));
    Network main = ShadowNetwork.newInstance(0);
    Network wifi = ShadowNetwork.newInstance(1);
    networks.clearAllNetworks();
    networks.setActiveNetworkInfo(ShadowNetworkInfo.newInstance(NetworkInfo.DetailedState.CONNECTED, 0, 0, true,
        NetworkInfo.State.CONNECTED));
    networks.addNetwork(wifi, null);
    networks.setNetworkCapabilities(wifi, capabilities(NetworkCapabilities.TRANSPORT_WIFI));
    try (Client client = Client.open(reader().licenseKey(keyForTheOffice()))) {
      networks.setNetworkCapabilities(main, capabilities(NetworkCapabilities.TRANSPORT_VPN));
      assertThrows(MusterException.class, () -> client.checkIn(Duration.ofMillis(500)));
      assertEquals(0, Office.SOCKETS.get());

      networks.setNetworkCapabilities(main, capabilities(NetworkCapabilities.TRANSPORT_CELLULAR));
      client.checkIn();
      assertNotEquals(0, Office.SOCKETS.get());
    }
  }

  private boolean remediesNameThePermission() {
    Options options = reader().licenseKey(keyForTheOffice());
    try (Client client = Client.open(options)) {
      String remedy = assertThrows(MusterException.class, () -> client.checkIn(Duration.ofMillis(100))).remedy();
      String report = Client.check(keyForTheOffice(), options, Duration.ofMillis(100)).report;
      assertEquals(report, remedy.contains("ACCESS_LOCAL_NETWORK"), report.contains("ACCESS_LOCAL_NETWORK"));
      return remedy.contains("ACCESS_LOCAL_NETWORK");
    }
  }

  /** Robolectric has no Android 17, so the test sets only the version number. */
  @Test
  public void aMissingPermissionForTheLocalNetworkIsNamed() {
    assertFalse(remediesNameThePermission());
    int version = Build.VERSION.SDK_INT;
    ReflectionHelpers.setStaticField(Build.VERSION.class, "SDK_INT", 37);
    try {
      assertTrue(remediesNameThePermission());
      Shadow.<ShadowApplication>extract(app).grantPermissions("android.permission.ACCESS_LOCAL_NETWORK");
      assertFalse(remediesNameThePermission());
    } finally {
      ReflectionHelpers.setStaticField(Build.VERSION.class, "SDK_INT", version);
    }
  }

  /** The app of the guide. The camera's activity is not run: the test gives its result. */
  @Test
  public void theAppOfTheGuideCountsItsScans() throws Exception {
    System.setProperty("LICENSE_KEY", server.licenseKey);
    System.setProperty("VENDOR_KEY", server.vendorKey);
    Activity activity = Robolectric.buildActivity(MainActivity.class).setup().get();
    ShadowActivity screen = Shadow.extract(activity);
    Button button = (Button) ((ViewGroup) activity.findViewById(android.R.id.content)).getChildAt(0);
    for (String code : List.of("4711", "4712")) {
      button.performClick();
      Intent camera = screen.getNextStartedActivityForResult().intent;
      String before = button.getText().toString();
      screen.receiveResult(camera, Activity.RESULT_OK, new Intent().putExtra("SCAN_RESULT", code));
      while (button.getText().toString().equals(before)) {
        ShadowLooper.idleMainLooper();
      }
      assertEquals(code, button.getText().toString());
    }
    runWork();
    assertEquals(2, server.uses());
  }
}
