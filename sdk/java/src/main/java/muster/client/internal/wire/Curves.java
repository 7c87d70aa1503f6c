package muster.client.internal.wire;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import javax.crypto.KeyAgreement;
import org.bouncycastle.math.ec.rfc7748.X25519;
import org.bouncycastle.math.ec.rfc8032.Ed25519;

/**
 * X25519 and Ed25519. Java has the first from version 11 on, and the second from 15 on. Where the platform fails, the
 * classes of Bouncy Castle in this jar do the work. Some versions of Android offer both names, but only for keys in
 * their key store, so any failure counts.
 */
final class Curves {
  private static final int KEY_BYTES = 32;
  // RFC 8410: what stands before a public key in its X.509 encoding.
  private static final byte[] X25519_HEAD = Bytes.fromHex("302a300506032b656e032100");
  private static final byte[] ED25519_HEAD = Bytes.fromHex("302a300506032b6570032100");

  private Curves() {}

  /** A fresh public key, and the secret that it shares with a server's key. */
  static final class Agreement {
    final byte[] publicKey;
    final byte[] secret;

    Agreement(byte[] publicKey, byte[] secret) {
      this.publicKey = publicKey;
      this.secret = secret;
    }
  }

  static Agreement agree(byte[] serverKey) {
    try {
      return agreeByPlatform(serverKey);
    } catch (GeneralSecurityException | RuntimeException lacking) {
      return agreeBy(Bytes.random(KEY_BYTES), serverKey);
    }
  }

  static Agreement agreeByPlatform(byte[] serverKey) throws GeneralSecurityException {
    KeyPair own = KeyPairGenerator.getInstance("X25519").generateKeyPair();
    KeyAgreement agreement = KeyAgreement.getInstance("X25519");
    agreement.init(own.getPrivate());
    agreement.doPhase(publicKey("X25519", X25519_HEAD, serverKey), true);
    byte[] encoded = own.getPublic().getEncoded();
    byte[] publicKey = Arrays.copyOfRange(encoded, encoded.length - KEY_BYTES, encoded.length);
    return new Agreement(publicKey, agreement.generateSecret());
  }

  static Agreement agreeBy(byte[] privateKey, byte[] serverKey) {
    Agreement agreement = new Agreement(new byte[KEY_BYTES], new byte[KEY_BYTES]);
    X25519.generatePublicKey(privateKey, 0, agreement.publicKey, 0);
    boolean sound = X25519.calculateAgreement(privateKey, 0, serverKey, 0, agreement.secret, 0);
    Malformed.unless(sound, "the server's key in the license key is not usable");
    return agreement;
  }

  static boolean signedBy(byte[] key, byte[] signature, byte[] message) {
    try {
      Signature verifier = Signature.getInstance("Ed25519");
      verifier.initVerify(publicKey("Ed25519", ED25519_HEAD, key));
      verifier.update(message);
      return verifier.verify(signature);
    } catch (GeneralSecurityException | RuntimeException lacking) {
      return Ed25519.verify(signature, 0, key, 0, message, 0, message.length);
    }
  }

  private static PublicKey publicKey(String curve, byte[] head, byte[] key) throws GeneralSecurityException {
    return KeyFactory.getInstance(curve).generatePublic(new X509EncodedKeySpec(Bytes.concat(head, key)));
  }
}
