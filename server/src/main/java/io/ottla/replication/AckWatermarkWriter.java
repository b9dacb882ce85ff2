package io.ottla.replication;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a broker's ack watermarks up to date on disk. They record the last entry that each local
 * replica has fsynced, the known progress of the other members, and the checksums of the vote
 * files. Thread-safe.
 *
 * <p>Under load, the watermarks are written once per interval, and every tenth write is fsynced.
 * The writer sleeps while the broker is idle.
 */
final class AckWatermarkWriter {
  private static final Logger LOG = LoggerFactory.getLogger(AckWatermarkWriter.class);
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(100);
  private static final TermIndex NO_ENTRY = TermIndex.INITIAL_VALUE;

  private final RaftBrokerConfig config;
  private final AckWatermarks watermarks;
  private final Collection<HostedReplica> replicas;
  private final VoteGuard voteGuard;

  /** The term of the last recorded vote, by group. */
  private final Map<Integer, Long> recordedVoteTerms = new ConcurrentHashMap<>();

  /**
   * Creates a writer that is not yet started.
   *
   * @param replicas a live view of the broker's replicas that participate in Raft
   */
  AckWatermarkWriter(
      RaftBrokerConfig config, AckWatermarks watermarks, Collection<HostedReplica> replicas) {
    this.config = config;
    this.watermarks = watermarks;
    this.replicas = replicas;
    this.voteGuard = config.network().voteGuard();
  }

  /**
   * Publishes this broker's watermarks, and blocks until all starting brokers have published
   * theirs.
   */
  void publish() throws IOException {
    List<GroupSpec> specs = config.network().groupsOf(config.brokerId());
    for (GroupSpec spec : specs) {
      long term =
          VoteFile.read(config.disk(), journalDirectory(spec))
              .map(vote -> vote.term().orElse(0))
              .orElse(0L);
      voteGuard.recordProgress(spec.number(), config.brokerId(), NO_ENTRY, NO_ENTRY, term);
    }
    voteGuard.publishWatermarks(config.brokerId(), specs, watermarks.all());
    voteGuard.awaitWatermarks();
  }

  private Path journalDirectory(GroupSpec spec) {
    return new ReplicaFiles(config.directory(), spec).journal();
  }

  void start(Consumer<Throwable> onFailure) {
    watermarks.startPeriodicWrites(
        WRITE_INTERVAL, config.network().idleTracker(), this::collectWatermarks, onFailure);
  }

  /** Writes the current watermarks, and blocks until they are durable. */
  void flush() throws IOException {
    watermarks.flush(this::collectWatermarks);
  }

  private Map<UUID, AckWatermark> collectWatermarks(Map<UUID, AckWatermark> current)
      throws IOException {
    Map<UUID, AckWatermark> updated = new HashMap<>(current);
    for (HostedReplica hosted : replicas) {
      GroupReplica replica = hosted.replica();
      Optional<TermIndex> durableEnd = replica.lastDurableEntry();
      if (durableEnd.isPresent()) {
        updateVoteGuard(replica, durableEnd.get());
        if (confirmCaughtUp(replica)) {
          UUID id = replica.spec().id();
          AckWatermark previous = current.getOrDefault(id, AckWatermark.EMPTY);
          updated.put(id, nextWatermark(replica, previous, durableEnd.get()));
        }
      }
    }
    return updated;
  }

  private void updateVoteGuard(GroupReplica replica, TermIndex durableEnd) {
    int group = replica.spec().number();
    long term = replica.status().term();
    config
        .network()
        .lastDurableEntries(replica.spec())
        .forEach(
            (member, memberEnd) -> voteGuard.recordProgress(group, member, memberEnd, NO_ENTRY, 0));
    voteGuard.recordProgress(
        group, config.brokerId(), durableEnd, replica.lastCommittedEntry().orElse(NO_ENTRY), term);
  }

  /**
   * Returns whether a watermark may be recorded for the replica. A replica without a previous
   * watermark must first be contacted by a leader and apply everything committed at that point,
   * which is then reported to the vote guard.
   */
  private boolean confirmCaughtUp(GroupReplica replica) {
    int group = replica.spec().number();
    if (!voteGuard.isUnverified(config.brokerId(), group)) {
      return true;
    }
    if (!replica.status().upToDate()) {
      return false;
    }
    voteGuard.markVerified(config.brokerId(), group);
    LOG.debug(
        "replica caught up with all committed entries: broker={} group={}",
        config.brokerId(),
        group);
    return true;
  }

  private AckWatermark nextWatermark(
      GroupReplica replica, AckWatermark previous, TermIndex durableEnd) throws IOException {
    int group = replica.spec().number();
    AckWatermark watermark =
        previous.withLastDurable(AckWatermark.max(previous.lastDurable(), durableEnd));
    long term = replica.status().term();
    if (watermark.voteChecksum().isEmpty()
        || !Long.valueOf(term).equals(recordedVoteTerms.get(group))) {
      recordedVoteTerms.put(group, term); // before the read, so that a concurrent vote clears it
      Optional<VoteFile.Summary> vote =
          VoteFile.read(config.disk(), journalDirectory(replica.spec()));
      if (vote.isPresent()) {
        watermark = watermark.withVote(vote.get());
      }
    }
    return voteGuard.completeWatermark(group, watermark);
  }

  /**
   * Schedules a watermark write after a replica has voted. The vote does not wait for the write,
   * because elections would always time out on a slow disk. Until the write completes, the vote
   * file is newer than the watermark (see {@link VoteFile#repair}).
   */
  void onVote(GroupSpec spec) {
    recordedVoteTerms.remove(spec.number());
    config.network().idleTracker().markActive();
    watermarks.flushAsync();
  }
}
