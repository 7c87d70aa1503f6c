package muster.client;

import io.nayuki.qrcodegen.QrCode;

/** What a device shows in order to get a device license [ALONE-1]. See {@link Client#deviceCode(String, Options)}. */
public final class DeviceCode {
  /** The quiet zone that the standard asks for, in modules. */
  private static final int BORDER = 4;
  /** By the two modules of a character: none, the upper, the lower, both. */
  private static final String BLOCKS = " \u2580\u2584\u2588";
  private static final String BLACK_ON_WHITE = "\u001b[30;107m";
  private static final String PLAIN = "\u001b[0m";

  /** Nine groups of five characters, with check digits. */
  public final String text;
  /** What the QR code holds: the text, or a link with it. */
  public final String content;

  DeviceCode(String text, String content) {
    this.text = text;
    this.content = content;
  }

  /** The same code, whose QR code is a link into the vendor's portal, such as "https://licenses.example.com". */
  public DeviceCode withPortal(String address) {
    String portal = Options.text(address).replaceFirst("/+$", "");
    return new DeviceCode(text, portal.isEmpty() ? text : portal + "/device?code=" + text);
  }

  /** The QR code with its quiet zone, by rows, to draw it yourself. True is dark. */
  public boolean[][] qrModules() {
    QrCode code = QrCode.encodeText(content, QrCode.Ecc.MEDIUM);
    boolean[][] rows = new boolean[code.size + 2 * BORDER][code.size + 2 * BORDER];
    for (int y = 0; y < code.size; y++) {
      for (int x = 0; x < code.size; x++) {
        rows[BORDER + y][BORDER + x] = code.getModule(x, y);
      }
    }
    return rows;
  }

  /** The QR code as an SVG image, which fills the space that it is given. */
  public String qrSvg() {
    boolean[][] rows = qrModules();
    StringBuilder path = new StringBuilder();
    for (int y = 0; y < rows.length; y++) {
      for (int x = 0; x < rows.length; x++) {
        path.append(rows[y][x] ? "M" + x + "," + y + "h1v1h-1z" : "");
      }
    }
    return "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " + rows.length + " " + rows.length
        + "\" shape-rendering=\"crispEdges\"><rect width=\"100%\" height=\"100%\" fill=\"#fff\"/><path d=\"" + path
        + "\"/></svg>";
  }

  /** The QR code as lines for a terminal. They set their own colors, so they scan on dark and light backgrounds. */
  public String qrText() {
    boolean[][] rows = qrModules();
    StringBuilder lines = new StringBuilder();
    for (int y = 0; y < rows.length; y += 2) {
      lines.append(BLACK_ON_WHITE);
      for (int x = 0; x < rows.length; x++) {
        lines.append(BLOCKS.charAt((rows[y][x] ? 1 : 0) + (y + 1 < rows.length && rows[y + 1][x] ? 2 : 0)));
      }
      lines.append(PLAIN).append('\n');
    }
    return lines.toString();
  }

  /** The text. */
  @Override
  public String toString() {
    return text;
  }
}
