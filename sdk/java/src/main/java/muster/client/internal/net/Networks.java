package muster.client.internal.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;

/** For a {@link muster.client.Platform} that has several networks and uses only one by default, as Android does. */
public interface Networks {
  /** A network with its own name servers and routes. */
  interface Network {
    InetAddress[] lookUp(String host) throws IOException;

    /** Makes a socket that is not connected yet use this network. */
    void bind(Socket socket) throws IOException;
  }

  /** The networks that may reach a server when the default one does not. */
  List<Network> others();

  /** What to do if the system blocks local networks for this application; "" if it does not. */
  String blockedRemedy();
}
