package io.ottla.access.certificate;

import java.io.IOException;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** The server's private key with its certificates, which may be replaced. Thread-safe. */
final class CurrentKey extends X509ExtendedKeyManager {
  private static final String ALIAS = "server";

  private volatile @Nullable CertifiedKey pair;

  void replace(CertifiedKey next) throws IOException {
    next.requireNoWorseThan(pair, Instant.now());
    pair = next;
  }

  /** The end of the time in which the certificate counts. */
  Instant until() {
    return current().until();
  }

  private CertifiedKey current() {
    return Objects.requireNonNull(pair, "no key was read yet");
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal[] issuers, @Nullable Socket socket) {
    return current().certificate().getPublicKey().getAlgorithm().equals(keyType) ? ALIAS : null;
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
    return chooseServerAlias(keyType, issuers, null);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return current().certificates().toArray(new X509Certificate[0]);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return current().key();
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[0];
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal[] issuers, @Nullable Socket socket) {
    return null; // this server is never a client
  }
}
