package io.ottla.server;

import io.ottla.cluster.membership.NodeConfig;
import io.ottla.cluster.membership.Nodes;
import io.ottla.http.server.HttpServer;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Joins the other nodes, if the configuration names any. Stateless. */
final class NodeJoin {
  private NodeJoin() {}

  /**
   * Waits until this node belongs to a deployment. Meanwhile, {@code /health/ready} says what it
   * waits for.
   *
   * @param tokens this server's tokens, if it has any
   * @param stopping returns whether to give up
   */
  static Optional<Nodes> join(
      Configuration configuration,
      HttpServer http,
      Optional<Tokens> tokens,
      BooleanSupplier stopping)
      throws IOException {
    Optional<String> own = configuration.find(Settings.PEER);
    if (own.isEmpty()) {
      return Optional.empty();
    }
    List<String> join = configuration.find(Settings.JOIN).orElse(List.of());
    List<Path> directories = new ArrayList<>();
    for (Path directory : configuration.get(Settings.DATA_DIR)) {
      directories.add(directory.toRealPath());
    }
    Optional<PeerTls> identity = identity(configuration);
    identity.ifPresent(tls -> http.registerPeerCertificate(tls::expiresAt));
    try {
      return Optional.of(
          Nodes.open(
              new NodeConfig(
                  own.get(),
                  join,
                  identity,
                  url(configuration, own.get(), http.port()),
                  directories,
                  () ->
                      tokens.isEmpty()
                          ? ""
                          : SharedTokens.first(tokens.get().file(), new SystemDisk()),
                  new SystemDisk(),
                  Clock.systemUTC(),
                  ReplicationSettings.production(),
                  new NodeConfig.NodePolicy(
                      configuration.find(Settings.ZONE).orElse(""),
                      configuration.get(Settings.NODE_LOST_AFTER))),
              stopping,
              http::setStartupStatus));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while it joined the other nodes", e);
    }
  }

  /** Returns what this node shows its peers; empty if nodes are called without TLS. */
  static Optional<PeerTls> identity(Configuration configuration) throws IOException {
    Optional<Path> directory = configuration.find(Settings.PEER_TLS);
    return directory.isEmpty()
        ? Optional.empty()
        : Optional.of(
            PeerTls.open(
                new PeerFiles(
                    directory.get().resolve("node.pem"),
                    directory.get().resolve("node-key.pem"),
                    directory.get().resolve("ca.pem"))));
  }

  /** Returns where clients reach this node. If it listens everywhere, its peers know the host. */
  private static String url(Configuration configuration, String peer, int port) throws IOException {
    String host = configuration.get(Settings.HOST);
    if (InetAddress.getByName(host).isAnyLocalAddress()) {
      host = NodeConfig.parseAddress(peer).getHostString();
    }
    return (configuration.find(Settings.TLS_CERT).isPresent() ? "https://" : "http://")
        + (host.contains(":") ? "[" + host + "]" : host)
        + ":"
        + port;
  }
}
