package io.ottla.server;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.http.server.HttpServer;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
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
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/** Joins this node to a multi-node deployment, if one is configured. Stateless. */
final class NodeJoin {
  private NodeJoin() {}

  /**
   * Blocks until this node has joined the deployment. Meanwhile, {@code /health/ready} reports what
   * the node is waiting for.
   *
   * @param isStopping returns true to abort the join
   * @return the deployment's nodes, or empty if the server is standalone
   */
  static Optional<Nodes> join(
      Configuration configuration,
      HttpServer http,
      SecuritySetup securitySetup,
      BooleanSupplier isStopping)
      throws IOException {
    Optional<String> peerAddress = configuration.find(Settings.PEER);
    if (peerAddress.isEmpty()) {
      return Optional.empty();
    }
    List<String> joinAddresses = configuration.find(Settings.JOIN).orElse(List.of());
    List<Path> directories = new ArrayList<>();
    for (Path directory : configuration.get(Settings.DATA_DIR)) {
      directories.add(directory.toRealPath());
    }
    Optional<Tokens> tokens = securitySetup.security().tokens();
    Optional<PeerTls> peerTls = securitySetup.peerTls();
    peerTls.ifPresent(tls -> http.registerPeerCertificate(tls::expiresAt));
    try {
      Nodes nodes =
          Nodes.open(
              new NodeConfig(
                  peerAddress.get(),
                  configuration.find(Settings.PEER_LISTEN).orElse(peerAddress.get()),
                  joinAddresses,
                  peerTls,
                  clientUrl(configuration, peerAddress.get(), http.port()),
                  directories,
                  () -> tokens.isEmpty() ? "" : tokens.get().file().read().text(),
                  new SystemDisk(),
                  diskReserve(configuration),
                  Clock.systemUTC(),
                  ReplicationSettings.production(),
                  new NodeConfig.NodePolicy(
                      configuration.find(Settings.ZONE).orElse(""),
                      configuration.get(Settings.NODE_LOST_AFTER),
                      configuration.hasAuthentication())),
              isStopping,
              http::setStartupStatus);
      nodes.setServing(false); // until the HTTP and Kafka servers have started
      requireAuthenticationOfPeers(configuration, nodes);
      return Optional.of(nodes);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while joining the deployment", e);
    }
  }

  /** Closes this node and throws if it would serve its data without authentication. */
  private static void requireAuthenticationOfPeers(Configuration configuration, Nodes nodes)
      throws IOException {
    try {
      if (nodes.members().anyRequiresAuthentication()) {
        new AuthenticationMarker(new SystemDisk(), configuration).enforceForPeers();
      }
    } catch (IOException e) {
      nodes.close();
      throw e;
    }
  }

  /**
   * Returns the URL at which clients reach this node. If the node listens on the wildcard address,
   * the host of its peer address is used.
   */
  private static String clientUrl(Configuration configuration, String peerAddress, int port)
      throws IOException {
    String host = configuration.get(Settings.HOST);
    if (InetAddress.getByName(host).isAnyLocalAddress()) {
      host = NodeConfig.parseAddress(peerAddress).getHostString();
    }
    return (configuration.find(Settings.TLS_CERT).isPresent() ? "https://" : "http://")
        + (host.contains(":") ? "[" + host + "]" : host)
        + ":"
        + port;
  }

  /** Returns the configured disk reserve, or the default one. */
  static DiskReserve diskReserve(Configuration configuration) {
    return configuration
        .find(Settings.DISK_RESERVE)
        .map(bytes -> new DiskReserve(OptionalLong.of(bytes)))
        .orElseGet(DiskReserve::automatic);
  }
}
