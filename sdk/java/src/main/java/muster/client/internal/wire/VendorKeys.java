package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import muster.client.Code;
import muster.client.internal.Faults;

/** The vendor's public keys. All trust in a grant comes from them. */
public final class VendorKeys {
  private static final String FIELD = "PublicKey:";
  private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");

  private final List<byte[]> keys = new ArrayList<>();

  /** Reads the texts of .key.pub files, one after the other, or the word that follows "PublicKey:" in one. */
  public VendorKeys(String text) {
    String[] parts = text.split(FIELD, -1);
    for (int i = parts.length == 1 ? 0 : 1; i < parts.length; i++) {
      Matcher key = KEY.matcher(parts[i].trim());
      if (parts.length == 1 ? !key.matches() : !key.find()) {
        throw Faults.of(Code.BAD_VENDOR_KEY, "the vendor key is no public key of a vendor");
      }
      keys.add(Base64.getDecoder().decode(key.group()));
    }
  }

  public List<String> inHex() {
    return keys.stream().map(Bytes::hex).collect(Collectors.toList());
  }

  byte[] find(byte[] id) {
    for (byte[] key : keys) {
      if (Arrays.equals(id, Arrays.copyOf(Crypto.labeled("muster vendor key id 1", key), id.length))) {
        return key;
      }
    }
    throw Faults.of(Code.UNKNOWN_VENDOR_KEY, "the license is signed with another vendor key, " + Bytes.hex(id));
  }
}
