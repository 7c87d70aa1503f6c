package muster.client.internal.net;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Collections;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * TLS by Java's trusted certificates, or by those of the operating system. Many Java distributions bring a list of
 * their own, which lacks the issuer that a company has added to its machines.
 */
final class Trust {
  private static final String[] BUNDLES = {System.getenv("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"};
  /** A host name without a domain, as far as {@link SNIHostName} accepts it. */
  private static final String SINGLE_LABEL = "(?i)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.?";

  private Trust() {}

  /** Read when Java's own list has failed for the first time. */
  private static final class OfSystem {
    static final SSLSocketFactory SOCKETS = systemSockets();
  }

  static boolean systemHasCertificates() {
    return OfSystem.SOCKETS != null;
  }

  /** Makes a TLS connection over a socket, and verifies the certificate and its name. */
  static Socket handshake(Socket plain, String host, int port, boolean bySystem) throws IOException {
    SSLSocketFactory sockets = bySystem ? OfSystem.SOCKETS : (SSLSocketFactory) SSLSocketFactory.getDefault();
    SSLSocket socket = (SSLSocket) sockets.createSocket(plain, host.replaceAll("[\\[\\]]", ""), port, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    if (host.matches(SINGLE_LABEL)) { // Java sends only names with a dot by itself
      parameters.setServerNames(Collections.singletonList(new SNIHostName(host.replace(".", ""))));
    }
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  private static SSLSocketFactory systemSockets() {
    try {
      KeyStore issuers = systemIssuers();
      TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(issuers);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return issuers.size() == 0 ? null : context.getSocketFactory();
    } catch (GeneralSecurityException | IOException e) {
      return null; // the application gets the error of Java's own list
    }
  }

  private static KeyStore systemIssuers() throws GeneralSecurityException, IOException {
    boolean windows = File.separatorChar == '\\';
    KeyStore issuers = KeyStore.getInstance(windows ? "Windows-ROOT" : KeyStore.getDefaultType());
    issuers.load(null, null);
    for (String bundle : BUNDLES) {
      if (!windows && issuers.size() == 0 && bundle != null && new File(bundle).isFile()) {
        try (InputStream in = new FileInputStream(bundle)) {
          for (Certificate issuer : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
            issuers.setCertificateEntry(String.valueOf(issuers.size()), issuer);
          }
        }
      }
    }
    if (Security.getProviders("KeyStore.KeychainStore") != null) {
      addKeychain(issuers);
    }
    return issuers;
  }

  /** On macOS, the bundle has only public issuers. Those that a user or a company has added are in the keychain. */
  private static void addKeychain(KeyStore issuers) throws GeneralSecurityException, IOException {
    KeyStore keychain = KeyStore.getInstance("KeychainStore");
    keychain.load(null, null);
    for (String alias : Collections.list(keychain.aliases())) {
      if (keychain.isCertificateEntry(alias)) { // the other entries are the user's own keys
        issuers.setCertificateEntry(String.valueOf(issuers.size()), keychain.getCertificate(alias));
      }
    }
  }
}
