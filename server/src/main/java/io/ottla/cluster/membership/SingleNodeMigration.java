package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.reassignment.BootstrapCopy;
import io.ottla.cluster.reassignment.SingleServer;
import io.ottla.cluster.reassignment.TransferSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a new node when a server with clusters becomes one of several nodes. Either this is
 * that server, or it copies its brokers from there. One thread takes the steps; any thread may ask
 * for the {@link #word}.
 *
 * <h2>What is always true</h2>
 *
 * At most one directory may be opened for each broker. The server's {@code node.json} decides
 * which:
 *
 * <ul>
 *   <li>Until it names a deployment, only the server's directories count. It can be started alone
 *       again, and goes on as before. Copies are never opened.
 *   <li>From then on, the server opens only the broker with its own number, and the copies are the
 *       other brokers. It writes this only when every other node has a complete and durable copy.
 *   <li>A copy names the deployment that it was made for. Each start of the server prepares another
 *       deployment, so a copy from before the server ran alone again never counts.
 *   <li>A copy takes its place only at a node that has not taken part yet. So an old copy never
 *       comes back at a node that took a lost one's place.
 * </ul>
 */
final class SingleNodeMigration {
  private static final Logger LOG = LoggerFactory.getLogger(SingleNodeMigration.class);

  private final BootstrapCopy arrival;
  private final Optional<SingleServer> server;
  private final int number;
  private volatile MigrationStatus word;

  /** Connects with the server that offers the brokers of a deployment. */
  @FunctionalInterface
  interface Connector {
    TransferSource connect(String address, UUID deployment) throws IOException;
  }

  private SingleNodeMigration(
      BootstrapCopy arrival, Optional<SingleServer> server, int number, MigrationStatus word) {
    this.arrival = arrival;
    this.server = server;
    this.number = number;
    this.word = word;
  }

  /**
   * Looks at what a node has that belongs to no deployment of several nodes.
   *
   * @throws IOException if it has clusters that cannot be spread over the nodes
   */
  static SingleNodeMigration open(NodeConfig config) throws IOException {
    int nodes = config.join().size();
    BootstrapCopy arrival = new BootstrapCopy(config.disk(), config.directories());
    SingleServer server =
        SingleServer.open(
            config.disk(), config.directories(), nodes, BootstrapState.path(config.directory()));
    int number = config.join().indexOf(config.own()) + 1;
    if (server.hasClusters()) {
      BootstrapState agreement =
          BootstrapState.on(
              server.clusters(), server.nextClusterNumber(), nodes, config.tokens().read());
      UUID deployment = agreement.write(config.disk(), config.directory());
      LOG.info("this server becomes one of {} nodes: clusters={}", nodes, server.clusters().size());
      return new SingleNodeMigration(
          arrival,
          Optional.of(server),
          number,
          new MigrationStatus(deployment, NodeFile.NONE, 0, 0));
    }
    return new SingleNodeMigration(arrival, Optional.empty(), number, wordOf(arrival));
  }

  private static MigrationStatus wordOf(BootstrapCopy arrival) throws IOException {
    return arrival
        .complete()
        .map(copy -> new MigrationStatus(NodeFile.NONE, copy.deployment(), copy.node(), 100))
        .orElse(MigrationStatus.NONE);
  }

  MigrationStatus word() {
    return word;
  }

  /** Returns the brokers that the others copy; empty if this node has none. */
  Optional<SingleServer> offer() {
    return server;
  }

  /**
   * Copies this node's brokers, if another node offers them. Returns at once if there is nothing to
   * copy, and otherwise when the copy is complete and durable.
   *
   * @param words what the nodes say, by address
   * @param stopping returns whether to give up
   * @param waitsFor told how far the copy is, in a sentence
   * @throws IOException if the copy is not complete; the next call goes on with it
   */
  void copy(
      Map<String, NodeStatus> words,
      Connector connector,
      BooleanSupplier stopping,
      Consumer<String> waitsFor)
      throws IOException {
    List<Map.Entry<String, NodeStatus>> offering =
        words.entrySet().stream().filter(each -> each.getValue().growth().hasClusters()).toList();
    if (server.isPresent()
        || offering.size() != 1
        || words.values().stream().anyMatch(NodeStatus::isMember)) {
      return;
    }
    String address = offering.getFirst().getKey();
    UUID deployment = offering.getFirst().getValue().growth().founds();
    BootstrapCopy.Complete wanted = new BootstrapCopy.Complete(deployment, number);
    if (word.hasCopyFor(wanted)) {
      return;
    }
    tell(address, 0, waitsFor); // an older copy counts no longer, and may be changed now
    try (TransferSource offer = connector.connect(address, deployment)) {
      arrival.copy(offer, wanted, stopping, percent -> tell(address, percent, waitsFor));
    }
    word = wordOf(arrival);
  }

  private void tell(String address, int percent, Consumer<String> waitsFor) {
    if (word.hasCopy() || word.percent() != percent || percent == 0) {
      word = new MigrationStatus(NodeFile.NONE, NodeFile.NONE, 0, percent);
      waitsFor.accept("copying this node's brokers from %s: %d %%".formatted(address, percent));
    }
  }

  /**
   * Puts the copied brokers in their place, if this node became a member with them. Must be called
   * before the node takes part in anything.
   */
  static void finish(NodeConfig config, NodeFile member) throws IOException {
    if (!member.joined()) {
      new BootstrapCopy(config.disk(), config.directories())
          .takePlace(new BootstrapCopy.Complete(member.deploymentId(), member.id()));
    }
  }
}
