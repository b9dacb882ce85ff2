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
 * Keeps a broker's notes up to date. They hold what its replicas have forced, what it knows of the
 * other members, and the checksums of its votes. Thread-safe.
 *
 * <p>Under load, a broker writes its notes once per period and forces every tenth write. While
 * nothing happens, it sleeps.
 */
final class AckWatermarkWriter {
  private static final Logger LOG = LoggerFactory.getLogger(AckWatermarkWriter.class);
  private static final Duration PERIOD = Duration.ofMillis(100);
  private static final TermIndex NOWHERE = TermIndex.INITIAL_VALUE;

  private final RaftBrokerConfig config;
  private final AckWatermarks notes;
  private final Collection<HostedReplica> hosted;
  private final VoteGuard votes;

  /** The terms of the votes that are noted, by group. */
  private final Map<Integer, Long> notedTerms = new ConcurrentHashMap<>();

  /**
   * @param hosted a live view of the broker's replicas that take part
   */
  AckWatermarkWriter(
      RaftBrokerConfig config, AckWatermarks notes, Collection<HostedReplica> hosted) {
    this.config = config;
    this.notes = notes;
    this.hosted = hosted;
    this.votes = config.network().votes();
  }

  /**
   * Publishes this broker's notes, and waits for the notes of all brokers that are being started.
   */
  void publish() throws IOException {
    List<GroupSpec> specs = config.network().groupsOf(config.brokerId());
    for (GroupSpec spec : specs) {
      long term =
          VoteFile.read(config.disk(), journal(spec)).map(read -> read.term().orElse(0)).orElse(0L);
      votes.learn(spec.number(), config.brokerId(), NOWHERE, NOWHERE, term);
    }
    votes.publish(config.brokerId(), specs, notes.all());
    votes.awaitPublished();
  }

  private Path journal(GroupSpec spec) {
    return new ReplicaFiles(config.directory(), spec).journal();
  }

  void start(Consumer<Throwable> onFailed) {
    notes.every(PERIOD, config.network().activity(), this::newest, onFailed);
  }

  /** Writes the current notes, which are durable when this returns. */
  void now() throws IOException {
    notes.now(this::newest);
  }

  private Map<UUID, AckWatermark> newest(Map<UUID, AckWatermark> old) throws IOException {
    Map<UUID, AckWatermark> changed = new HashMap<>(old);
    for (HostedReplica each : hosted) {
      GroupReplica replica = each.replica();
      Optional<TermIndex> end = replica.forcedEnd();
      if (end.isPresent()) {
        learn(replica, end.get());
        if (isSure(replica)) {
          UUID id = replica.spec().id();
          AckWatermark before = old.getOrDefault(id, AckWatermark.NOTHING);
          changed.put(id, note(replica, before, end.get()));
        }
      }
    }
    return changed;
  }

  private void learn(GroupReplica replica, TermIndex end) {
    int number = replica.spec().number();
    long term = replica.status().term();
    config
        .network()
        .forcedEnds(replica.spec())
        .forEach((member, place) -> votes.learn(number, member, place, NOWHERE, 0));
    votes.learn(number, config.brokerId(), end, replica.committed().orElse(NOWHERE), term);
  }

  /**
   * Returns whether the replica's state may be noted. A replica without an earlier note must first
   * have heard from a leader and applied what was committed then.
   */
  private boolean isSure(GroupReplica replica) {
    int number = replica.spec().number();
    if (!votes.isUnsure(config.brokerId(), number)) {
      return true;
    }
    if (!replica.status().upToDate()) {
      return false;
    }
    votes.sure(config.brokerId(), number);
    LOG.debug("replica has all that was committed: broker={} group={}", config.brokerId(), number);
    return true;
  }

  private AckWatermark note(GroupReplica replica, AckWatermark before, TermIndex end)
      throws IOException {
    int number = replica.spec().number();
    AckWatermark note = before.withEnd(AckWatermark.later(before.end(), end));
    long term = replica.status().term();
    if (note.voteSum().isEmpty() || !Long.valueOf(term).equals(notedTerms.get(number))) {
      notedTerms.put(number, term); // before the read: a vote that is given meanwhile undoes it
      Optional<VoteFile.Read> read = VoteFile.read(config.disk(), journal(replica.spec()));
      if (read.isPresent()) {
        note = note.withVote(read.get());
      }
    }
    return votes.complete(number, note);
  }

  /**
   * Called when a replica has voted: has its note written soon. The vote does not wait for its
   * note, since with a slow disk no election would end in time. Until then, the vote's file is
   * newer than its note (see {@link VoteFile#mend}).
   */
  void voted(GroupSpec spec) {
    notedTerms.remove(spec.number());
    config.network().activity().markActive();
    notes.soon();
  }
}
