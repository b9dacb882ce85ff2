package io.ottla.replication;

import io.ottla.replication.api.ErasureDeadline;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.replica.GroupReplica;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the oldest applied entry in a data group's journal that may contain records, which is any
 * entry except padding. It is found in the journal itself, so a restart does not reset its age.
 * Confined to the broker's maintenance thread, except that any thread may call {@link #overdue}.
 *
 * <p>Reading an entry may load its entire segment. The entry that was found last therefore serves
 * as an upper bound on the age, even after it has been purged, until that bound is too high.
 */
final class JournalAge {
  private static final Logger LOG = LoggerFactory.getLogger(JournalAge.class);

  private final GroupReplica replica;
  private final InstantSource clock;
  private final ErasureDeadline deadline;

  /** The first check is delayed, so that members that started together can catch up. */
  private final long firstCheckNanos;

  /** The journal contains no records below this index. */
  private long oldestIndex;

  /** The append time of the entry at {@link #oldestIndex}, or empty if none has been found. */
  private volatile OptionalLong oldestTimeMs = OptionalLong.empty();

  JournalAge(GroupReplica replica, InstantSource clock, ErasureDeadline deadline) {
    this.replica = replica;
    this.clock = clock;
    this.deadline = deadline;
    this.firstCheckNanos = System.nanoTime() + 2 * deadline.checkInterval().toNanos();
  }

  /** Returns whether the journal has an entry that is too old to retain for a lagging follower. */
  boolean hasExpiredEntry() {
    RaftLog journal = replica.division().getRaftLog();
    boolean isDataGroup = replica.spec().number() > 0;
    if (!isDataGroup || !journal.isOpened() || System.nanoTime() - firstCheckNanos < 0) {
      return false;
    }
    if (oldestTimeMs.isEmpty() || (isExpired() && oldestIndex < journal.getStartIndex())) {
      oldestTimeMs = findOldest(journal);
    }
    return isExpired();
  }

  /** Returns by how much the oldest entry has exceeded the erasure deadline, or zero. */
  Duration overdue() {
    return deadline.overdue(ageMs());
  }

  private boolean isExpired() {
    return ageMs() > deadline.lagRetentionMs();
  }

  private long ageMs() {
    long nowMs = clock.millis();
    return nowMs - oldestTimeMs.orElse(nowMs);
  }

  private OptionalLong findOldest(RaftLog journal) {
    long startIndex = journal.getStartIndex();
    if (startIndex < 0) {
      return OptionalLong.empty(); // A rebuilt replica starts without a journal.
    }
    long appliedIndex = replica.status().appliedIndex();
    for (oldestIndex = Math.max(oldestIndex, startIndex);
        oldestIndex <= appliedIndex;
        oldestIndex++) {
      try {
        LogEntryProto entry = journal.get(oldestIndex);
        Optional<Envelope> content =
            Envelope.parse(entry.getStateMachineLogEntry().getLogData())
                .filter(envelope ->
                    !replica.state().isPadding(envelope.payload().asReadOnlyByteBuffer()));
        if (content.isPresent()) {
          // A leader whose clock is ahead must not extend the deadline.
          return OptionalLong.of(Math.min(content.get().appendTimeMs(), clock.millis()));
        }
      } catch (RaftLogIOException | RuntimeException e) {
        // An unreadable entry is of no use to a follower, so it expires now.
        LOG.debug(
            "cannot read journal entry: group={} index={}",
            replica.spec().number(),
            oldestIndex,
            e);
        return OptionalLong.of(clock.millis() - deadline.lagRetentionMs());
      }
    }
    return OptionalLong.empty();
  }
}
