package io.ottla.server;

import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.content.filter.Filter;
import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.ConsoleClient;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.oidc.JwtAuthenticator;
import io.ottla.security.oidc.ProviderConfig;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.TokenSet;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up authentication and TLS from the configuration: tokens, the identity provider and
 * certificates. Closing it stops the threads that reload their files. Not thread-safe.
 */
final class SecuritySetup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SecuritySetup.class);

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final AuditLog auditLog = new AuditLog();
  private final Path dataDirectory;
  private HttpServer.Security security;
  private Optional<TokenRegistry> tokenRegistry = Optional.empty();
  private Optional<PeerTls> peerTls = Optional.empty();

  private SecuritySetup(String host, Path dataDirectory) {
    this.dataDirectory = dataDirectory;
    this.security = HttpServer.Security.none(host);
  }

  /**
   * Loads the configured token and certificate files, without writing anything.
   *
   * @throws IOException if a file is missing or invalid; the message gives the file and the reason
   */
  static SecuritySetup open(Configuration configuration) throws IOException {
    SecuritySetup setup =
        new SecuritySetup(
            configuration.get(Settings.HOST), configuration.get(Settings.DATA_DIR).getFirst());
    try {
      setup.load(configuration);
      return setup;
    } catch (IOException | RuntimeException e) {
      setup.close();
      throw e;
    }
  }

  private void load(Configuration configuration) throws IOException {
    Clock clock = Clock.systemUTC();
    List<Authenticator> authenticators = new ArrayList<>();
    Optional<Tokens> tokens = Optional.empty();
    Optional<Path> tokenFile = configuration.find(Settings.TOKEN_FILE);
    if (tokenFile.isPresent()) {
      TokenFile file = new TokenFile(new SystemDisk(), tokenFile.get());
      if (file.read().equals(TokenSet.EMPTY)) {
        throw new IOException(
            ("token file %s does not exist; create it with: ./ottla token create me --role admin"
                    + " --token-file %s")
                .formatted(file.path(), file.path()));
      }
      TokenRegistry registry = TokenRegistry.open(file, clock, auditLog);
      resources.add(registry);
      tokenRegistry = Optional.of(registry);
      authenticators.add(registry);
      tokens = Optional.of(new Tokens(file, clock));
    }
    List<ProviderConfig> providers = new ArrayList<>();
    for (Configuration provider : configuration.identityProviders()) {
      providers.add(providerConfig(provider));
    }
    if (!providers.isEmpty()) {
      JwtAuthenticator jwts = new JwtAuthenticator(providers, clock);
      resources.add(jwts);
      authenticators.add(jwts);
      jwts.start();
    }
    Optional<TlsIdentity> tls = startTls(configuration);
    peerTls = loadPeerTls(configuration);
    Optional<ClientCertificates> certificates =
        configuration
            .find(Settings.TLS_CLIENT_CA)
            .flatMap(_ -> tls)
            .map(identity ->
                new ClientCertificates(
                    identity.clientAuthorities(),
                    configuration.find(Settings.TLS_CLIENT_PERMISSIONS).orElse(Map.of()),
                    configuration.find(Settings.TLS_CLIENT_RATE_LIMITS).orElse(RateLimits.NONE),
                    clock));
    security =
        new HttpServer.Security(
            configuration.hasAuthentication()
                ? AuthenticatorChain.of(authenticators, certificates)
                : AuthenticatorChain.OPEN,
            tokens,
            tls,
            new AllowedOrigins(
                configuration.get(Settings.HOST),
                tls.isPresent(),
                Set.copyOf(configuration.find(Settings.ALLOWED_HOSTS).orElse(List.of())),
                Set.copyOf(configuration.find(Settings.ALLOWED_ORIGINS).orElse(List.of()))),
            auditLog);
    for (String warning : security.warnings()) {
      LOG.warn("{}", warning);
    }
  }

  /** Compiles the filters that read grants refer to. The configuration has validated them. */
  static Map<String, Filter> namedFilters(Configuration configuration) {
    Map<String, Filter> filters = new HashMap<>();
    configuration
        .find(Settings.FILTERS)
        .orElse(Map.of())
        .forEach((name, text) -> filters.put(name, Filter.compileForGrant(text)));
    return filters;
  }

  private static ProviderConfig providerConfig(Configuration configuration) throws IOException {
    Optional<Path> authorities = configuration.find(Settings.OIDC_CA);
    return new ProviderConfig(
        configuration.get(Settings.OIDC_ISSUER),
        configuration.get(Settings.OIDC_AUDIENCE),
        configuration.find(Settings.OIDC_KEYS),
        authorities.isPresent() ? Pem.readCertificates(authorities.get()) : List.of(),
        configuration.get(Settings.OIDC_CLAIM),
        configuration.find(Settings.OIDC_PERMISSIONS).orElse(Map.of()),
        configuration.find(Settings.OIDC_RATE_LIMITS).orElse(RateLimits.NONE),
        configuration
            .find(Settings.OIDC_CONSOLE_CLIENT_ID)
            .map(id -> consoleClient(configuration, id)));
  }

  private static ConsoleClient consoleClient(Configuration configuration, String id) {
    return new ConsoleClient(
        configuration.get(Settings.OIDC_ISSUER),
        id,
        configuration.get(Settings.OIDC_CONSOLE_SCOPE),
        configuration.find(Settings.OIDC_CONSOLE_AUDIENCE),
        Optional.empty());
  }

  private Optional<TlsIdentity> startTls(Configuration configuration) throws IOException {
    Optional<Path> certificate = configuration.find(Settings.TLS_CERT);
    Optional<Path> key = configuration.find(Settings.TLS_KEY);
    if (certificate.isEmpty() || key.isEmpty()) {
      return Optional.empty();
    }
    TlsIdentity identity =
        TlsIdentity.start(
            new TlsFiles(
                certificate.get(),
                key.get(),
                configuration.find(Settings.TLS_CLIENT_CA),
                peerFiles(configuration).map(PeerFiles::authorities)),
            auditLog::writeReload);
    resources.add(identity);
    return Optional.of(identity);
  }

  private Optional<PeerTls> loadPeerTls(Configuration configuration) throws IOException {
    Optional<PeerFiles> files = peerFiles(configuration);
    if (files.isEmpty()) {
      return Optional.empty();
    }
    String host = NodeConfig.parseAddress(configuration.get(Settings.PEER)).getHostString();
    return Optional.of(PeerTls.open(files.get(), host, auditLog::writeReload));
  }

  /** Returns the TLS files for peer connections; empty if they do not use TLS. */
  private static Optional<PeerFiles> peerFiles(Configuration configuration) {
    return configuration
        .find(Settings.PEER_TLS)
        .map(directory ->
            new PeerFiles(
                directory.resolve("node.pem"),
                directory.resolve("node-key.pem"),
                directory.resolve("ca.pem"),
                configuration.find(Settings.TLS_CLIENT_CA)));
  }

  /**
   * Makes changes to the tokens and the peer certificates take effect, and records which tokens
   * this server has accepted.
   */
  void startReloading() throws IOException {
    if (tokenRegistry.isPresent()) {
      tokenRegistry.get().startReloading(dataDirectory);
    }
    peerTls.ifPresent(tls -> resources.add(tls.startReloading()));
  }

  /** Returns this node's TLS identity for peer connections; empty if they do not use TLS. */
  Optional<PeerTls> peerTls() {
    return peerTls;
  }

  HttpServer.Security security() {
    return security;
  }

  /**
   * Starts replicating the tokens, if any are configured. Must be called before requests are
   * served, because the file may contain tokens that were revoked while this node was down.
   */
  void replicateTokens(Nodes nodes, Duration maxViewAge) {
    if (tokenRegistry.isPresent()) {
      QuorumTokenStore store = new QuorumTokenStore(nodes, maxViewAge);
      // Closed first, because it calls the registry.
      resources.addFirst(store.attach(security.tokens().orElseThrow(), tokenRegistry.get()));
    }
  }

  @Override
  public void close() {
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("failed to close a security component", e);
      }
    }
  }
}
