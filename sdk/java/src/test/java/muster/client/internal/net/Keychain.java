package muster.client.internal.net;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyStoreSpi;
import java.security.Provider;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.List;

/** Stands in for the key store that Java has on macOS. It trusts the certificate in the file of a system property. */
public final class Keychain extends KeyStoreSpi {
  static final String PROPERTY = "keychain";

  private Certificate issuer;

  static void install() {
    Provider apple = new Provider("Apple", "1", "") {
      private static final long serialVersionUID = 1;
    };
    apple.put("KeyStore.KeychainStore", Keychain.class.getName());
    Security.addProvider(apple);
  }

  @Override
  public void engineLoad(InputStream none, char[] password) throws IOException, CertificateException {
    try (InputStream in = new FileInputStream(System.getProperty(PROPERTY))) {
      issuer = CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  @Override public Enumeration<String> engineAliases() { return Collections.enumeration(List.of("company")); }
  @Override public Certificate engineGetCertificate(String alias) { return issuer; }
  @Override public boolean engineIsCertificateEntry(String alias) { return true; }
  @Override public boolean engineContainsAlias(String alias) { return true; }
  @Override public int engineSize() { return 1; }
  @Override public boolean engineIsKeyEntry(String alias) { return false; }
  @Override public Key engineGetKey(String alias, char[] password) { return null; }
  @Override public Certificate[] engineGetCertificateChain(String alias) { return null; }
  @Override public Date engineGetCreationDate(String alias) { return null; }
  @Override public String engineGetCertificateAlias(Certificate certificate) { return null; }
  @Override public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain) {}
  @Override public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) {}
  @Override public void engineSetCertificateEntry(String alias, Certificate certificate) {}
  @Override public void engineDeleteEntry(String alias) {}
  @Override public void engineStore(OutputStream out, char[] password) {}
}
