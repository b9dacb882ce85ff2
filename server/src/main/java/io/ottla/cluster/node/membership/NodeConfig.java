package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.rpc.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Configuration of a node in a multi-node deployment. Immutable.
 *
 * @param peerAddress the {@code host:port} at which other nodes reach this node
 * @param listenAddress the {@code host:port} on which this node listens for them
 * @param joinAddresses peer addresses of all initial nodes, including this one; must be the same on
 *     each of them. A node that joins later may list any existing nodes
 * @param tls TLS identity for peer connections; empty for plaintext in a private network
 * @param url the URL advertised to clients
 * @param directories the data directories; node-level files are stored in the first
 * @param tokens the tokens to replicate to all nodes if this node bootstraps a deployment from its
 *     existing clusters
 * @param reserve the space that the copy of a single-node migration leaves free
 * @param settings settings for replication between nodes
 */
public record NodeConfig(
    String peerAddress,
    String listenAddress,
    List<String> joinAddresses,
    Optional<PeerTls> tls,
    String url,
    List<Path> directories,
    InitialTokens tokens,
    Disk disk,
    DiskReserve reserve,
    InstantSource clock,
    ReplicationSettings settings,
    NodePolicy policy) {
  public NodeConfig {
    joinAddresses = joinAddresses.stream().distinct().sorted().toList();
    directories = List.copyOf(directories);
  }

  /**
   * Settings that also concern the other nodes.
   *
   * @param zone failure domain of this node; nodes in the same zone may fail together
   * @param lostAfter how long a node may be unreachable before its brokers are rebuilt on other
   *     nodes
   * @param requiresAuthentication whether the clients of this node must authenticate
   */
  public record NodePolicy(String zone, Duration lostAfter, boolean requiresAuthentication) {
    public static final NodePolicy DEFAULT =
        new NodePolicy("", Duration.ofMinutes(30), /* requiresAuthentication= */ false);
  }

  /** Reads the tokens that a standalone server had before its migration to multiple nodes. */
  @FunctionalInterface
  public interface InitialTokens {
    /** Returns the content of the token file. */
    String read() throws IOException;
  }

  /** Returns the first data directory, which holds the node-level files. */
  Path primaryDirectory() {
    return directories.getFirst();
  }

  /** Returns whether the voter's disk is known to lack the space for extending its journal. */
  boolean isVoterDiskFull() {
    try {
      // Leave as much again for the vote, a checkpoint and the view.
      return disk.space(primaryDirectory()).usableBytes() < 2L * settings.journalPreallocateBytes();
    } catch (IOException e) {
      return false;
    }
  }

  VoterDirectories voterDirectories() {
    return new VoterDirectories(disk, primaryDirectory());
  }

  /**
   * Parses {@code host:port} without resolving the host.
   *
   * @throws IllegalArgumentException if the text is not in that format
   */
  public static InetSocketAddress parseAddress(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1 || text.indexOf(']') > colon) {
      throw new IllegalArgumentException(
          text + " is not a valid address: use host:port, such as 10.0.0.1:9091");
    }
    String host = text.substring(0, colon).replace("[", "").replace("]", "");
    try {
      return InetSocketAddress.createUnresolved(host, Integer.parseInt(text.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          text + " is not a valid address: use host:port, such as 10.0.0.1:9091", e);
    }
  }
}
