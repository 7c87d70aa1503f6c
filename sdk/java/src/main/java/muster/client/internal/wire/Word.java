package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/** A license key or a device license, as it is found in a pasted text (docs/internals/PROTOCOL.md, section 3). */
final class Word {
  static final String KEY = "muster1";
  static final String DEVICE_LICENSE = "musterdevice1";

  private static final int CHARACTERS_MAX = 256 << 10;
  /** How often a text may have been escaped. */
  private static final int SCANNERS_MAX = 3;
  private static final String BASE32 = "abcdefghijklmnopqrstuvwxyz234567";
  private static final Pattern HEAD = Pattern.compile(KEY + "|" + DEVICE_LICENSE);
  private static final Pattern NEWER = Pattern.compile("(?i)\\bmuster(device)?[2-9][a-z2-7]");
  /** Those of links, quoted-printable mail, HTML, JSON and terminals. The group is the number of a character. */
  private static final Pattern ESCAPE = Pattern.compile("(?i)(?:[%=]|\\\\u00)([0-9a-f]{2})|=\r?\n"
      + "|</?(?:br|wbr|p|div|span|font|b|i|code|pre)\\b[^<>]*>|&#?[0-9a-z]{2,8};|\\\\[nrt]|\\\\u[0-9a-f]{4}"
      + "|\\e\\[[0-9;]*m");

  final String head;
  /** The bytes before the checksum. */
  final byte[] body;

  private Word(String head, byte[] body) {
    this.head = head;
    this.body = body;
  }

  /** The bytes of the one word in a text, which must have this head. It throws {@link Malformed}. */
  static byte[] bodyIn(String text, String head) {
    Word word = find(text);
    Malformed.unless(word != null || letters(text).contains(head), "the text has no word that begins with " + head);
    Malformed.unless(word != null, "it is cut short or mistyped");
    Malformed.unless(word.head.equals(head), "it does not begin with " + head);
    return word.body;
  }

  /** Whether a text has no word of this version, and one of a later version. */
  static boolean isNewer(String text) {
    return !HEAD.matcher(letters(text)).find() && NEWER.matcher(text).find();
  }

  /** Null if no word is intact. It throws {@link Malformed} for two different ones, and for a text that is too long. */
  static Word find(String pasted) {
    Malformed.unless(pasted.length() <= CHARACTERS_MAX, "the text is longer than 256 KiB");
    Word one = null;
    for (String text : readings(pasted)) {
      String letters = letters(text);
      for (Matcher head = HEAD.matcher(letters); head.find(); ) {
        byte[] body = checkedStart(letters, head.end());
        if (body.length > 0) {
          Malformed.unless(one == null || Arrays.equals(one.body, body), "the text has two different ones");
          one = new Word(head.group(), body);
        }
      }
    }
    return one;
  }

  /** A text as it is, and without each further layer of escapes. */
  static List<String> readings(String pasted) {
    List<String> readings = new ArrayList<>();
    for (String text = pasted; readings.size() <= SCANNERS_MAX && !readings.contains(text); text = unescape(text)) {
      readings.add(text);
    }
    return readings;
  }

  static String letters(String text) {
    return text.replaceAll("[^A-Za-z0-9]+", "").toLowerCase(Locale.ROOT);
  }

  private static String unescape(String text) {
    StringBuffer plain = new StringBuffer(); // Java 8 has no appendReplacement for a StringBuilder
    Matcher escape = ESCAPE.matcher(text);
    while (escape.find()) {
      escape.appendReplacement(plain, "");
      plain.append(escape.group(1) == null ? '\n' : (char) Integer.parseInt(escape.group(1), 16));
    }
    return escape.appendTail(plain).toString();
  }

  /** Decodes base32 as far as it goes, and returns the longest start that is followed by its checksum. */
  private static byte[] checkedStart(String letters, int from) {
    Writer decoded = new Writer();
    int pending = 0;
    int bits = 0;
    for (int i = from; i < letters.length() && BASE32.indexOf(letters.charAt(i)) >= 0; i++) {
      pending = pending << 5 | BASE32.indexOf(letters.charAt(i));
      bits += 5;
      if (bits >= 8) {
        bits -= 8;
        decoded.u8(pending >> bits);
      }
    }
    byte[] bytes = decoded.done();
    CRC32 sum = new CRC32();
    int longest = 0;
    for (int size = 1; size + 4 <= bytes.length; size++) {
      sum.update(bytes[size - 1]);
      if (sum.getValue() == new Reader(Arrays.copyOfRange(bytes, size, size + 4)).u32()) {
        longest = size;
      }
    }
    return Arrays.copyOf(bytes, longest);
  }
}
