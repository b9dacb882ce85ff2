package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand.FinishMove;
import io.ottla.cluster.placement.TopologyCommand.HandOverMove;
import io.ottla.cluster.reassignment.ReassignmentContext.AgreedHomes;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the brokers of one cluster that move to this node. One thread at a time; any may ask for
 * the progress.
 *
 * <pre>{@code
 * broker-2.arriving-17    the copy of move 17, not complete
 * broker-2.arrived-17     a complete and durable copy of the stopped broker, which never changes again
 * }</pre>
 */
final class ReassignmentTarget {
  private static final Logger LOG = LoggerFactory.getLogger(ReassignmentTarget.class);
  private static final Pattern COPY =
      Pattern.compile("broker-(\\d+)\\.(arriving|arrived)-(\\d{1,18})");

  /**
   * More than the goal of 64 MiB/s, as hand-overs take time too. A quarter of a gigabit line stays
   * free.
   */
  private static final long BYTES_PER_SECOND = 80L << 20;

  private static final long LONGEST_BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The broker stops once a pass has fetched less than this, or after so many passes. */
  private static final long LAST_BYTES = 256L << 20;

  private static final int MOST_PASSES = 10;

  private final ClusterIdentity cluster;
  private final Disk disk;
  private final BrokerDirectories homes;
  private final ReassignmentContext host;
  private final BooleanSupplier isClosed;
  private final Map<Long, DirectoryCopy> copies = new HashMap<>();
  private final Map<Long, Integer> percents = new ConcurrentHashMap<>();
  private int lists;

  ReassignmentTarget(
      ClusterIdentity cluster,
      Disk disk,
      BrokerDirectories homes,
      ReassignmentContext host,
      BooleanSupplier isClosed) {
    this.cluster = cluster;
    this.disk = disk;
    this.homes = homes;
    this.host = host;
    this.isClosed = isClosed;
  }

  static Path arriving(Path place, long move) {
    return place.resolveSibling(place.getFileName() + ".arriving-" + move);
  }

  static Path arrived(Path place, long move) {
    return place.resolveSibling(place.getFileName() + ".arrived-" + move);
  }

  /** Returns how far each copy is, by move. */
  Map<Long, Integer> percents() {
    return Map.copyOf(percents);
  }

  /** Returns the moves of the cluster's brokers to this node. */
  List<Reassignment> moves(AgreedHomes agreed) {
    return agreed.topology().moves().stream()
        .filter(
            move -> move.to() == host.node() && move.name().cluster().equals(cluster.clusterId()))
        .toList();
  }

  /** Takes the next step of each move. Returns whether none is left before the topology changes. */
  boolean step(AgreedHomes agreed) throws IOException, InterruptedException {
    removeWithdrawn(agreed);
    for (Reassignment move : moves(agreed)) {
      step(move);
    }
    return moves(agreed).isEmpty();
  }

  private void step(Reassignment move) throws IOException, InterruptedException {
    Path place = homes.directory(move.name().broker());
    Path arriving = arriving(place, move.id());
    DirectoryCopy copy = copies.computeIfAbsent(move.id(), _ -> new DirectoryCopy(disk, arriving));
    if (!move.isHanding()) {
      requireWholeCell(move);
      try (TransferSource offer = host.connect(move)) {
        long begunNanos = System.nanoTime();
        long allBytes = 0;
        long lastBytes = Long.MAX_VALUE;
        for (int passes = 0; passes < MOST_PASSES && lastBytes > LAST_BYTES; passes++) {
          lastBytes = copy.pass(offer, ++lists, false, progress(move));
          allBytes += lastBytes;
        }
        LOG.info(
            "broker copied: cluster={} broker={} MiB={} ms={}",
            cluster.name(),
            move.name().broker(),
            allBytes >> 20,
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos));
      }
      requireWholeCell(move);
      host.submit(new HandOverMove(move.id()));
      return;
    }
    // In this order: the keeper notes the stay before it renames the copy, which must not be made
    // again then.
    if (!disk.exists(arrived(place, move.id()))
        && homes.stay(move.name().broker()).since() != move.id()) {
      try (TransferSource offer = host.connect(move)) {
        copy.pass(offer, ReassignmentSource.FINAL, true, progress(move));
      }
      disk.rename(arriving, arrived(place, move.id()));
    }
    disk.createDirectoriesDurably(place.getParent());
    disk.forceDirectory(place.getParent());
    host.submit(new FinishMove(move.id()));
  }

  private void requireWholeCell(Reassignment move) throws IOException {
    if (!ClusterLayout.cell(move.name().broker()).stream().allMatch(host::isWhole)) {
      throw new IOException("not all brokers of the cell have everything");
    }
  }

  /** Keeps the pace while the broker runs. Once it stands still, the copy hurries. */
  private DirectoryCopy.CopyProgress progress(Reassignment move) {
    AtomicLong dueNanos = new AtomicLong(System.nanoTime());
    return (doneBytes, totalBytes, fetchedBytes) -> {
      if (isClosed.getAsBoolean()
          || host.agreed().flatMap(now -> now.topology().move(move.id())).isEmpty()) {
        throw new IOException("the move is over");
      }
      percents.merge(move.id(), (int) (doneBytes * 99 / totalBytes), Math::max);
      if (!move.isHanding()) {
        // Time in which the copy has stalled is not made up for.
        dueNanos.accumulateAndGet(System.nanoTime() - LONGEST_BURST_NANOS, Math::max);
        LockSupport.parkNanos(
            dueNanos.addAndGet(TimeUnit.SECONDS.toNanos(fetchedBytes) / BYTES_PER_SECOND)
                - System.nanoTime());
      }
    };
  }

  private void removeWithdrawn(AgreedHomes agreed) throws IOException {
    Topology topology = agreed.topology();
    copies.keySet().removeIf(id -> topology.move(id).isEmpty());
    percents.keySet().retainAll(copies.keySet());
    for (Path parent :
        agreed.cluster().brokers().stream()
            .map(broker -> homes.directory(broker.id()).getParent())
            .distinct()
            .toList()) {
      for (Path child : disk.list(parent)) {
        Matcher name = COPY.matcher(child.getFileName().toString());
        if (name.matches()) {
          long id = Long.parseLong(name.group(3));
          BrokerAssignment home =
              topology.home(new BrokerName(cluster.clusterId(), Integer.parseInt(name.group(1))));
          boolean isUnderWay =
              id > agreed.index()
                  || topology.move(id).isPresent()
                  || topology.splits().stream().anyMatch(split -> split.id() == id);
          if (!isUnderWay && (home.since() != id || name.group(2).equals("arriving"))) {
            disk.deleteTree(child);
          }
        }
      }
    }
  }
}
