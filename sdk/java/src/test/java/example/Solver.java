package example;

import muster.client.Client;
import muster.client.Feature;
import muster.client.Options;

/** An application with an add-on: it holds the module CFD only while it solves. Its arguments are the two keys. */
public final class Solver {
  private Solver() {}

  public static void main(String[] args) {
    Client client = Client.start(args[0], args[1], "Cad", new Options().version(3));
    try (Feature cfd = client.feature("CFD")) {
      System.out.println(cfd.isValid() ? "solving" : "not licensed");
    }
  }
}
