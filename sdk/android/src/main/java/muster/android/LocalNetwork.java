package muster.android;

import android.content.Context;
import android.net.ConnectivityManager;
import android.net.Network;
import android.net.NetworkCapabilities;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import muster.client.internal.net.Networks;

/** A Wi-Fi or Ethernet network. Only the SDK's own sockets are bound to it, never the app's process. */
final class LocalNetwork implements Networks.Network {
  private final Network network;

  private LocalNetwork(Network network) {
    this.network = network;
  }

  /** The connected ones, except the default network. None under a VPN, which decides where the app's data may go. */
  static List<Networks.Network> besideDefault(Context context) {
    List<Networks.Network> found = new ArrayList<>();
    ConnectivityManager manager = context.getSystemService(ConnectivityManager.class);
    try {
      if (manager == null || has(manager, manager.getActiveNetwork(), NetworkCapabilities.TRANSPORT_VPN)) {
        return found;
      }
      for (Network network : manager.getAllNetworks()) {
        if (isLocal(manager, network) && !network.equals(manager.getActiveNetwork())) {
          found.add(new LocalNetwork(network));
        }
      }
    } catch (SecurityException e) {
      // The app has removed ACCESS_NETWORK_STATE from its manifest, and uses only the default network.
    }
    return found;
  }

  private static boolean isLocal(ConnectivityManager manager, Network network) {
    return has(manager, network, NetworkCapabilities.TRANSPORT_WIFI)
        || has(manager, network, NetworkCapabilities.TRANSPORT_ETHERNET);
  }

  private static boolean has(ConnectivityManager manager, Network network, int transport) {
    NetworkCapabilities capabilities = network == null ? null : manager.getNetworkCapabilities(network);
    return capabilities != null && capabilities.hasTransport(transport);
  }

  @Override
  public InetAddress[] lookUp(String host) throws IOException {
    return network.getAllByName(host);
  }

  @Override
  public void bind(Socket socket) throws IOException {
    network.bindSocket(socket);
  }
}
