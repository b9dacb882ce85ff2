package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.QueryLocations;
import io.ottla.state.metadata.BackupWriters.LeaseHolder;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a cluster that may be a copy a new {@link LeaseHolder} of its backup (decision 115). The
 * lease of the previous holder then keeps the segments that the original may need. Confined to the
 * coordinator's thread.
 *
 * @param term that of the local metadata leader
 */
record HolderIdentity(BackupHost host, long term) {
  private static final Logger LOG = LoggerFactory.getLogger(HolderIdentity.class);

  /** Decides who the cluster is. Must precede a coordinator's first use of a lease. */
  void establish() throws BackupException {
    Map<Integer, UUID> locations = findLocations();
    Optional<LeaseHolder> previous = host.view().backupWriters().holder();
    if (previous.filter(holder -> isInPlace(holder.locations(), locations)).isPresent()) {
      update(previous.get(), locations);
      return;
    }
    commit(new LeaseHolder(UUID.randomUUID(), locations));
    previous.ifPresent(
        holder ->
            LOG.warn(
                "the cluster has another machine, directory or address than before, and may be a"
                    + " copy. The bucket keeps the segments of the original, including deleted"
                    + " events. If the cluster has only moved, run 'ottla backup retire {} {}'",
                host.identity().name(),
                holder.id()));
  }

  /** Records the brokers that have moved while the coordinator ran, which proves continuity. */
  void refresh() throws BackupException {
    update(host.view().backupWriters().holder().orElseThrow(), findLocations());
  }

  /** Returns whether a broker has never been seen, as after a split. */
  boolean lacksLocations() {
    return host.view().backupWriters().holder().orElseThrow().locations().size()
        < host.identity().brokers().size();
  }

  /** A copy needs a majority of the brokers, whereas maintenance moves one node at a time. */
  private static boolean isInPlace(Map<Integer, UUID> recorded, Map<Integer, UUID> current) {
    long compared = current.keySet().stream().filter(recorded::containsKey).count();
    long unchanged = current.entrySet().stream().filter(recorded.entrySet()::contains).count();
    return recorded.isEmpty() || (unchanged > 0 && 2 * unchanged >= compared);
  }

  private Map<Integer, UUID> findLocations() {
    Map<Integer, UUID> locations = new HashMap<>();
    host.peers()
        .queryAll(new QueryLocations(host.identity().clusterId()))
        .values()
        .forEach(response -> locations.putAll(response.byBroker()));
    locations.putAll(host.brokerLocations());
    return locations;
  }

  private void update(LeaseHolder holder, Map<Integer, UUID> current) throws BackupException {
    Map<Integer, UUID> locations = new HashMap<>(holder.locations());
    locations.putAll(current);
    if (!locations.equals(holder.locations())) {
      commit(new LeaseHolder(holder.id(), locations));
    }
  }

  /** The command replaces the writers too, so the view must be current before and after it. */
  private void commit(LeaseHolder holder) throws BackupException {
    if (!host.awaitCurrentView()
        || !host.setWriters(term, host.view().backupWriters().with(holder))
        || !host.awaitCurrentView()) {
      throw BackupException.noLeader(0);
    }
  }
}
