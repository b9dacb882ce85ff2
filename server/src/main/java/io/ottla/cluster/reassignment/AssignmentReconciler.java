package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile.Stay;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand.WithdrawMove;
import io.ottla.cluster.reassignment.ReassignmentContext.AgreedHomes;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the brokers of one cluster on this node match their homes. One thread at a time.
 *
 * <p>Always true: at most one directory of a broker may run with what the broker has voted and
 * acked.
 *
 * <ul>
 *   <li>A directory runs only if the topology names this node and this stay as the home.
 *   <li>The last copy is offered only once the broker has stopped, and that is durable. The broker
 *       runs here again only if a later topology has withdrawn the move.
 *   <li>The entry that finishes a move is refused after a withdrawal. So one entry decides between
 *       the two directories.
 *   <li>A directory is deleted only if it was moved, and the broker has everything at its new home.
 *       Any other is set aside.
 * </ul>
 */
final class AssignmentReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(AssignmentReconciler.class);

  private final ClusterIdentity cluster;
  private final Disk disk;
  private final BrokerDirectories homes;
  private final ReassignmentContext host;

  /** The brokers that are offered, by move. */
  private final Map<Long, OpenOffer> offers = new HashMap<>();

  private Set<Integer> running = Set.of();

  private record OpenOffer(ReassignmentSource broker, Runnable end) {}

  AssignmentReconciler(
      ClusterIdentity cluster, Disk disk, BrokerDirectories homes, ReassignmentContext host) {
    this.cluster = cluster;
    this.disk = disk;
    this.homes = homes;
    this.host = host;
  }

  /** Takes all steps that are due. Returns whether none is left before the topology changes. */
  boolean settle(AgreedHomes agreed) throws IOException, InterruptedException {
    Topology topology = agreed.topology();
    // A directory that has seen a later entry waits until this node has heard of it again.
    List<BrokerName> known =
        agreed.brokers().stream()
            .filter(name -> !topology.isUnseeded(name))
            .filter(name -> !isAhead(homes.stay(name.broker()), agreed))
            .toList();
    Set<Integer> wereWhole = running.stream().filter(host::isWhole).collect(Collectors.toSet());
    endOffersBut(topology);
    Set<Integer> staying = new TreeSet<>();
    for (BrokerName name : known) {
      if (counts(name, topology)
          && !isHanding(name, topology)
          && !disk.exists(arrived(name, topology))) {
        staying.add(name.broker());
      }
    }
    host.stopAllBut(staying);
    try {
      for (BrokerName name : known) {
        if (topology.home(name).node() == host.node()
            && !staying.contains(name.broker())
            && !isHanding(name, topology)) {
          homes.takeIn(name.broker(), topology.home(name).since(), arrived(name, topology));
          staying.add(name.broker());
          LOG.info("broker has come: cluster={} broker={}", cluster.name(), name.broker());
        }
      }
    } finally {
      running = staying;
      host.run(staying, topology.homesOf(cluster.clusterId(), agreed.cluster().brokers().size()));
    }
    boolean isSettled = true;
    for (BrokerName name : known) {
      Optional<Reassignment> move = topology.moveOf(name);
      if (topology.home(name).node() != host.node()) {
        isSettled &= clearAway(name.broker(), topology.home(name));
      } else if (move.isPresent()) {
        offer(move.get(), wereWhole.contains(name.broker()));
      }
    }
    return new SplitBootstrap(disk, homes, host).step(agreed) && isSettled;
  }

  private static boolean isAhead(Stay stay, AgreedHomes agreed) {
    return Math.max(stay.since(), stay.leaving()) > Math.max(0, agreed.index())
        || agreed.topology().move(stay.since()).isPresent();
  }

  private boolean counts(BrokerName name, Topology topology) {
    return topology
        .home(name)
        .equals(new BrokerAssignment(host.node(), homes.stay(name.broker()).since()));
  }

  private boolean isHanding(BrokerName name, Topology topology) {
    return topology
        .moveOf(name)
        .filter(move -> move.isHanding() || move.id() == homes.stay(name.broker()).leaving())
        .isPresent();
  }

  private Path arrived(BrokerName name, Topology topology) {
    return ReassignmentTarget.arrived(homes.directory(name.broker()), topology.home(name).since());
  }

  /**
   * @param wasWhole whether the broker has run until now. A directory that has not may be an older
   *     copy
   */
  private void offer(Reassignment move, boolean wasWhole) throws IOException, InterruptedException {
    int id = move.name().broker();
    ReassignmentSource leaving =
        offers
            .computeIfAbsent(
                move.id(),
                _ -> {
                  ReassignmentSource made = new ReassignmentSource(disk, homes.directory(id));
                  return new OpenOffer(made, host.offer(move, made));
                })
            .broker();
    if (move.isHanding() && wasWhole) {
      homes.leave(id, move.id());
      leaving.stopped();
    } else if (move.isHanding() && !leaving.standsStill()) {
      host.submit(new WithdrawMove(move.id()));
    }
  }

  /** Ends the offers of moves that this topology does not have. */
  void endOffersBut(Topology topology) {
    for (long id : List.copyOf(offers.keySet())) {
      if (topology.move(id).isEmpty()) {
        Objects.requireNonNull(offers.remove(id)).end().run();
      }
    }
  }

  /** Returns whether the directory of a broker that lives elsewhere is gone. */
  private boolean clearAway(int id, BrokerAssignment home) throws IOException {
    Path directory = homes.directory(id);
    if (home.since() == 0 || homes.stay(id).leaving() != home.since()) {
      homes.setAside(id, "moved-to-node-" + home.node());
    } else if (host.isWhole(id) && disk.exists(directory)) {
      disk.deleteTree(directory);
      LOG.info("broker has left: cluster={} broker={} node={}", cluster.name(), id, home.node());
    }
    return !disk.exists(directory);
  }
}
