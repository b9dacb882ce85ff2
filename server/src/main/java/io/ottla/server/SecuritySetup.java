package io.ottla.server;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.oidc.IdentityProvider;
import io.ottla.security.oidc.ProviderConfig;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps strangers out of a server: its tokens, its identity provider and its certificate, as the
 * configuration names them. Closing it ends the watches on their files. One owner.
 */
final class SecuritySetup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SecuritySetup.class);

  private final List<AutoCloseable> watches = new ArrayList<>();
  private HttpServer.Security security;

  private SecuritySetup(String host) {
    this.security = HttpServer.Security.none(host);
  }

  /**
   * Reads the files that the configuration names.
   *
   * @throws IOException if a file is missing or not right; the message says which and why
   */
  static SecuritySetup open(Configuration configuration) throws IOException {
    SecuritySetup protection = new SecuritySetup(configuration.get(Settings.HOST));
    try {
      protection.read(configuration);
      return protection;
    } catch (IOException | RuntimeException e) {
      protection.close();
      throw e;
    }
  }

  private void read(Configuration configuration) throws IOException {
    Clock clock = Clock.systemUTC();
    List<Authenticator> authenticators = new ArrayList<>();
    Optional<Tokens> tokens = Optional.empty();
    Optional<Path> tokenFile = configuration.find(Settings.TOKENS);
    if (tokenFile.isPresent()) {
      TokenFile file = new TokenFile(new SystemDisk(), tokenFile.get());
      if (!file.exists()) {
        throw new IOException(
            "there is no file of tokens %s yet: ./ottla token create me --role admin --tokens %s"
                .formatted(file.path(), file.path()));
      }
      TokenRegistry watch = TokenRegistry.start(file, clock);
      watches.add(watch);
      authenticators.add(watch);
      tokens = Optional.of(new Tokens(file, clock));
    }
    provider(configuration)
        .ifPresent(config -> authenticators.add(new IdentityProvider(config, clock)));
    Optional<TlsIdentity> tls = tls(configuration);
    Optional<ClientCertificates> certificates =
        configuration
            .find(Settings.TLS_CLIENT_CA)
            .flatMap(_ -> tls)
            .map(
                identity ->
                    new ClientCertificates(
                        identity.clientAuthorities(),
                        configuration.find(Settings.TLS_CLIENT_RIGHTS).orElse(Map.of()),
                        clock));
    boolean isGuarded = !authenticators.isEmpty() || certificates.isPresent();
    security =
        new HttpServer.Security(
            isGuarded
                ? AuthenticatorChain.of(authenticators, certificates)
                : AuthenticatorChain.OPEN,
            tokens,
            tls,
            new AllowedOrigins(
                configuration.get(Settings.HOST),
                tls.isPresent(),
                Set.copyOf(configuration.find(Settings.ALLOWED_HOSTS).orElse(List.of())),
                Set.copyOf(configuration.find(Settings.ALLOWED_ORIGINS).orElse(List.of()))));
    for (String warning : security.warnings()) {
      LOG.warn("{}", warning);
    }
  }

  private static Optional<ProviderConfig> provider(Configuration configuration) {
    return configuration
        .find(Settings.OIDC_ISSUER)
        .map(
            issuer ->
                new ProviderConfig(
                    issuer,
                    configuration.get(Settings.OIDC_AUDIENCE),
                    configuration.find(Settings.OIDC_KEYS),
                    configuration.get(Settings.OIDC_CLAIM),
                    configuration.find(Settings.OIDC_RIGHTS).orElse(Map.of())));
  }

  private Optional<TlsIdentity> tls(Configuration configuration) throws IOException {
    Optional<Path> certificate = configuration.find(Settings.TLS_CERT);
    Optional<Path> key = configuration.find(Settings.TLS_KEY);
    if (certificate.isEmpty() || key.isEmpty()) {
      return Optional.empty();
    }
    TlsIdentity identity =
        TlsIdentity.start(
            new TlsFiles(certificate.get(), key.get(), configuration.find(Settings.TLS_CLIENT_CA)));
    watches.add(identity);
    return Optional.of(identity);
  }

  HttpServer.Security security() {
    return security;
  }

  /** Has something closed with this protection. */
  void closeToo(AutoCloseable watch) {
    watches.add(watch);
  }

  @Override
  public void close() {
    for (AutoCloseable watch : watches) {
      try {
        watch.close();
      } catch (Exception e) {
        LOG.warn("a watch did not end cleanly", e);
      }
    }
  }
}
