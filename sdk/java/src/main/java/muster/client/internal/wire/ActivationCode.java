package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds an activation code in a pasted text, as the Go package internal/code does [HOST-4]. */
public final class ActivationCode {
  private static final String SIGNS = "23456789ABCDEFGHJKMNPQRSTUVWXYZ";
  private static final int LENGTH = 25;
  private static final int GROUP = 5;
  private static final Pattern WORD = Pattern.compile("[0-9A-Za-z]+");
  /** The start of a license key or a device license, of any version. */
  private static final Pattern KEY = Pattern.compile("(?i)muster(device)?\\d[a-z2-7]{12}");

  private final List<String> words = new ArrayList<>();
  /** The gap before each word, and the one behind the last word. */
  private final List<String> gaps = new ArrayList<>();

  private ActivationCode(String reading) {
    String text = " " + reading.replaceAll("\\p{Cf}", "") + " "; // soft hyphens and other characters without a width
    int end = 0;
    for (Matcher word = WORD.matcher(text); word.find(); end = word.end()) {
      gaps.add(text.substring(end, word.start()));
      words.add(word.group());
    }
    gaps.add(text.substring(end));
  }

  /**
   * The code in its usual form. Null if the text has no intact one, or two different ones. A license key or a device
   * license in the text wins.
   */
  public static String find(String pasted) {
    if (hasKey(pasted)) {
      return null;
    }
    Set<String> found = new HashSet<>();
    for (String reading : Word.readings(pasted)) {
      new ActivationCode(reading).collect(found);
    }
    return found.isEmpty() ? checked(Word.letters(typed(pasted))) : found.size() == 1 ? found.iterator().next() : null;
  }

  private static boolean hasKey(String pasted) {
    try {
      return Word.find(pasted) != null;
    } catch (Malformed severalOrTooLong) {
      return true;
    }
  }

  /** Whether a text without a code is meant as a license key or a device license. It may be damaged. */
  public static boolean isKey(String pasted) {
    return hasKey(pasted) || KEY.matcher(pasted).find();
  }

  /** Replaces the address of a buyer's page by that of the portal, for a log: the page's address has the code. */
  public static String hide(String text) {
    return text.replaceAll("/c/[0-9A-Z]{5}(?:-[0-9A-Z]{5}){4}", "");
  }

  /** The first word with the dashes of a code, or else the whole text. */
  private static String typed(String pasted) {
    for (String word : pasted.split("[^0-9A-Za-z-]+")) {
      if (word.split("-").length >= LENGTH / GROUP) {
        return word;
      }
    }
    return pasted;
  }

  /** Null unless the sum of all signs, each times its place, is a multiple of the number of signs. */
  private static String checked(String letters) {
    String code = letters.toUpperCase(Locale.ROOT);
    if (code.length() != LENGTH || code.chars().anyMatch(sign -> SIGNS.indexOf(sign) < 0)) {
      return null;
    }
    int sum = 0;
    for (int i = 0; i < LENGTH; i++) {
      sum += (i + 1) * SIGNS.indexOf(code.charAt(i));
    }
    return sum % SIGNS.length() == 0 ? code.replaceAll(".{5}(?=.)", "$0-") : null;
  }

  /** Adds the codes that are words in one case, separated only after whole groups or by line breaks. */
  private void collect(Set<String> found) {
    for (int first = 0; first < words.size(); first++) {
      String letters = "";
      int end = first;
      while (end < words.size() && letters.length() < LENGTH
          && (letters.length() % GROUP == 0 || gaps.get(end).contains("\n"))) {
        letters += words.get(end++);
      }
      String code = checked(letters);
      if (code != null && hasOneCase(letters) && isWhole(first, end)) {
        found.add(code);
      }
    }
  }

  private static boolean hasOneCase(String letters) {
    return letters.equals(letters.toUpperCase(Locale.ROOT)) || letters.equals(letters.toLowerCase(Locale.ROOT));
  }

  /** False for a part of a longer chain of groups: the check sign is too weak to decide alone. */
  private boolean isWhole(int first, int end) {
    boolean continued = joins(first, first + 1) && words.get(first - 1).length() == words.get(first).length();
    return end == first + 1 || !continued && !joins(end, end - 1);
  }

  private boolean joins(int outer, int inner) {
    String gap = gaps.get(inner);
    return gap.equals(gaps.get(outer)) && gap.trim().equals(gap);
  }
}
