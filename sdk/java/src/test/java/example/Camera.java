package example;

import muster.client.Adder;
import muster.client.Client;
import muster.client.Options;

/** Counts the codes of a camera, which reads each in many frames. Its arguments: both keys, then the codes. */
public final class Camera {
  public static void main(String[] args) {
    Client client = Client.start(args[0], args[1], "Reader", new Options().version(3));
    client.addListener(event -> System.out.println("license: " + event.text));
    Adder adder = client.adder();
    for (int frame = 2; frame < args.length && client.isValid(); frame++) {
      adder.addCode("QR", args[frame]);
    }
    client.reason().ifPresent(why -> System.err.println(why.getMessage()));
  }
}
