package io.ottla.cluster.membership;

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
 * The configuration of one node among others. Immutable.
 *
 * @param own the address on which this node listens for the others, as {@code host:port}
 * @param join the addresses of all founding nodes, this one included; the same on each of them. A
 *     later node names any others
 * @param tls this node's identity among its peers; empty in private networks without TLS
 * @param url where clients reach this node
 * @param directories the data directories; what belongs to the node itself is in the first
 * @param tokens the tokens that all nodes get, if this one founds a deployment with its clusters
 * @param settings the settings of the replication between nodes
 */
public record NodeConfig(
    String own,
    List<String> join,
    Optional<PeerTls> tls,
    String url,
    List<Path> directories,
    FirstTokens tokens,
    Disk disk,
    InstantSource clock,
    ReplicationSettings settings,
    NodePolicy policy) {
  public NodeConfig {
    join = join.stream().distinct().sorted().toList();
    directories = List.copyOf(directories);
  }

  /**
   * What decides where brokers go.
   *
   * @param zone the name of the nodes that may fail together with this one
   * @param lostAfter the silence after which a node's brokers are made again elsewhere
   */
  public record NodePolicy(String zone, Duration lostAfter) {
    public static final NodePolicy USUAL = new NodePolicy("", Duration.ofMinutes(30));
  }

  /** Reads the tokens that a server had before there were other nodes. */
  @FunctionalInterface
  public interface FirstTokens {
    /** Returns the content of the file of tokens. Each later change of the file counts as one. */
    String read() throws IOException;
  }

  /** The first data directory. */
  Path directory() {
    return directories.getFirst();
  }

  /**
   * Returns an address in the form {@code host:port}, which is looked up when it is used.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static InetSocketAddress address(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1 || text.indexOf(']') > colon) {
      throw new IllegalArgumentException(text + " is no address like 10.0.0.1:9091");
    }
    String host = text.substring(0, colon).replace("[", "").replace("]", "");
    try {
      return InetSocketAddress.createUnresolved(host, Integer.parseInt(text.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(text + " is no address like 10.0.0.1:9091", e);
    }
  }
}
