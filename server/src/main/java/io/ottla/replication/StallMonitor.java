package io.ottla.replication;

import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.replication.Watchdog.WatchedWork;
import io.ottla.replication.api.LostElectionException;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.ElectionTimes;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches one broker's replicas and chores. A replica whose journal or apply has stalled reports
 * this and hands its leadership over. If it still leads after twice the bound, its broker fails and
 * leaves the network, so that the others can elect. A broker with a candidate whose election has
 * died fails, too. A replica that has no leader, or that does not follow it, says why in the log.
 * Thread-safe.
 */
public final class StallMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StallMonitor.class);

  /**
   * The patience for an election: half the bound. With a quick disk, a candidate asks for votes at
   * least twice a second.
   */
  private static final int ELECTION_LOOKS = Watchdog.LOOKS / 2;

  /** The stalled part of a replica that applies nothing, although its leader has applied more. */
  static final String FOLLOWING = "following";

  /** The number of bounds after which a replica says again why it does not follow. */
  private static final int SAY_AGAIN_BOUNDS = 6;

  private final ClusterNetwork network;
  private final Collection<HostedReplica> hosted;
  private final IoScheduler chores;
  private final ReplicaRebuilds rebuilds;
  private final LeadershipTransfer transfer;
  private final BiConsumer<String, @Nullable Throwable> fail;
  private final ElectionTimes times;
  private final Watchdog watchdog;
  private final Set<Integer> handingOver = ConcurrentHashMap.newKeySet();

  /** The bound at which each group's replica was last found not to follow. Used by the watchdog. */
  private final Map<Integer, Integer> notFollowingBounds = new HashMap<>();

  /** The key of a watched work. */
  private record Key(GroupReplica replica, String what) {}

  /**
   * @param hosted a live view of the broker's replicas that take part
   * @param fail ends the broker
   */
  StallMonitor(
      RaftBrokerConfig config,
      Collection<HostedReplica> hosted,
      IoScheduler chores,
      ReplicaRebuilds rebuilds,
      LeadershipTransfer transfer,
      BiConsumer<String, @Nullable Throwable> fail) {
    this.hosted = hosted;
    this.network = config.network();
    this.chores = chores;
    this.rebuilds = rebuilds;
    this.transfer = transfer;
    this.fail = fail;
    this.times = new ElectionTimes(config);
    this.watchdog =
        new Watchdog(
            config.brokerId(),
            config.settings().stalledAfter(),
            network.activity(),
            this::works,
            this::probe);
  }

  private void probe() {
    times.adjust(hosted.stream().map(each -> each.replica().division()).toList());
    hosted.forEach(each -> each.replica().pulse().probeJournal());
  }

  void start() {
    watchdog.start();
  }

  private List<WatchedWork> works() {
    List<WatchedWork> works = new ArrayList<>();
    for (HostedReplica each : hosted) {
      GroupReplica replica = each.replica();
      works.add(work(replica, "apply", replica.pulse()::applyStep));
      works.add(work(replica, "journal", replica.pulse()::journalStep));
      works.add(
          work(replica, "journal lock", () -> replica.pulse().probeStep(watchdog.probeStep())));
      works.add(election(replica));
      works.add(following(replica));
    }
    works.add(
        new WatchedWork(
            chores,
            "checkpoint or chore",
            chores::runningTaskNumber,
            Watchdog.LOOKS,
            bounds ->
                hosted.forEach(
                    each -> each.replica().pulse().stalled("checkpoint or chore", bounds > 0))));
    return works;
  }

  private WatchedWork work(GroupReplica replica, String what, Supplier<OptionalLong> step) {
    String name = what + " of group " + replica.spec().number();
    return new WatchedWork(
        new Key(replica, what),
        name,
        step,
        Watchdog.LOOKS,
        bounds -> onStalled(replica, what, bounds));
  }

  /**
   * Watches the election of a candidate. A candidate asks for votes after each time-out, even if
   * nobody answers, unless its election has died.
   */
  private WatchedWork election(GroupReplica replica) {
    int group = replica.spec().number();
    return new WatchedWork(
        new Key(replica, "election"),
        "election of group " + group,
        replica.pulse()::electionStep,
        ELECTION_LOOKS * times.mostStretch(),
        bounds -> {
          if (bounds > 0) {
            failed("election of group " + group + " is lost", new LostElectionException(group));
          }
        });
  }

  /** Watches the applied index of a replica that is not in step. A rebuild speaks for itself. */
  private WatchedWork following(GroupReplica replica) {
    int group = replica.spec().number();
    FollowerProgress now = FollowerProgress.of(replica, network);
    return new WatchedWork(
        new Key(replica, FOLLOWING),
        FOLLOWING + " of group " + group,
        () ->
            now.isInStep() || rebuilds.isUnderWay(group)
                ? OptionalLong.empty()
                : OptionalLong.of(now.own().appliedIndex()),
        Watchdog.LOOKS,
        bounds -> {
          replica.pulse().stalled(FOLLOWING, bounds > 0 && now.lagsBehindLeader());
          boolean isNew = !Objects.equals(notFollowingBounds.put(group, bounds), bounds);
          if (isNew && bounds % SAY_AGAIN_BOUNDS == 1) {
            LOG.warn(
                "replica does not catch up: cluster={} broker={} group={} reason={}",
                network.clusterId(),
                replica.brokerId(),
                group,
                now.reason());
          }
        });
  }

  /** Fails the broker on a thread of its own, since the listener may block. */
  private void failed(String reason, @Nullable Throwable cause) {
    Thread.startVirtualThread(() -> fail.accept(reason, cause));
  }

  private void onStalled(GroupReplica replica, String what, int bounds) {
    replica.pulse().stalled(what, bounds > 0);
    if (bounds == 0 || !replica.isLeading()) {
      return;
    }
    if (bounds >= 2) {
      failed(what + " of group " + replica.spec().number() + " stands still", null);
    } else if (handingOver.add(replica.spec().number())) {
      Thread.startVirtualThread(() -> handOver(replica));
    }
  }

  private void handOver(GroupReplica replica) {
    try {
      LOG.warn(
          "handing leadership over: broker={} group={}",
          replica.brokerId(),
          replica.spec().number());
      transfer.handOver(replica);
    } finally {
      handingOver.remove(replica.spec().number());
    }
  }

  @Override
  public void close() {
    watchdog.close();
  }
}
