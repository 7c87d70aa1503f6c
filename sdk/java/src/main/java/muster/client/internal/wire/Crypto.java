package muster.client.internal.wire;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** SHA-256, HKDF and AES-GCM, which every Java platform has. */
public final class Crypto {
  static final int TAG_BYTES = 16;

  private Crypto() {}

  public static byte[] sha256(byte[]... parts) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(Bytes.concat(parts));
    } catch (GeneralSecurityException e) {
      throw lacks("SHA-256", e);
    }
  }

  /** A hash with a label, which keeps it apart from hashes for other purposes. */
  public static byte[] labeled(String label, byte[]... parts) {
    return sha256(Bytes.utf8(label + "\0"), Bytes.concat(parts));
  }

  /** HKDF-Extract of RFC 5869. */
  static byte[] extract(byte[] salt, byte[] material) {
    return hmac(salt.length == 0 ? new byte[32] : salt, material);
  }

  /** HKDF-Expand of RFC 5869, for at most 32 bytes. */
  static byte[] expand(byte[] key, byte[] info, int size) {
    return Arrays.copyOf(hmac(key, Bytes.concat(info, new byte[] {1})), size);
  }

  private static byte[] hmac(byte[] key, byte[] message) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return mac.doFinal(message);
    } catch (GeneralSecurityException e) {
      throw lacks("HMAC-SHA256", e);
    }
  }

  static byte[] seal(byte[] key, byte[] nonce, byte[] additional, byte[] plain) {
    return gcm(Cipher.ENCRYPT_MODE, key, nonce, additional, plain);
  }

  static byte[] open(byte[] key, byte[] nonce, byte[] additional, byte[] sealed) {
    Malformed.unless(sealed.length >= TAG_BYTES, "a record is cut short");
    return gcm(Cipher.DECRYPT_MODE, key, nonce, additional, sealed);
  }

  private static byte[] gcm(int mode, byte[] key, byte[] nonce, byte[] additional, byte[] input) {
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(8 * TAG_BYTES, nonce));
      cipher.updateAAD(additional);
      return cipher.doFinal(input);
    } catch (AEADBadTagException e) {
      throw new Malformed("a record does not open");
    } catch (GeneralSecurityException e) {
      throw lacks("AES-GCM", e);
    }
  }

  private static IllegalStateException lacks(String algorithm, Exception cause) {
    return new IllegalStateException("no security provider of this Java has " + algorithm, cause);
  }
}
