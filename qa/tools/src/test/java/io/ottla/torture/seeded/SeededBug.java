package io.ottla.torture.seeded;

import io.ottla.torture.history.Anomaly;
import java.util.Set;

/**
 * A bug that a process can be given, how it is tried, and the anomalies that may convict it. That a
 * server does not get well in time is none of them: a slow machine or a broken run shows the same.
 */
enum SeededBug {
  BATCH_DROPPED(Anomaly.INCONSISTENT_OFFSET, Anomaly.LOST_WRITE, Anomaly.STALE_READ),
  BATCH_DROPPED_ON_ONE_REPLICA(Anomaly.DIVERGENCE, Anomaly.INCONSISTENT_OFFSET, Anomaly.STALE_READ),
  WRONG_OFFSET_TOLD(Anomaly.INCONSISTENT_OFFSET),
  BATCH_APPENDED_TWICE(Anomaly.DUPLICATE),
  SEQUENCE_NOT_CHECKED(Anomaly.DUPLICATE, Anomaly.INCONSISTENT_OFFSET),
  BYTE_FLIPPED_AND_CHECKSUM_SKIPPED(Anomaly.CORRUPT),
  STALE_READ(Anomaly.STALE_READ, Anomaly.POLL_SKIP_OR_BACK),
  APPENDED_TOLD_AS_NOT_APPENDED(Anomaly.ABORTED_READ, Anomaly.DUPLICATE),
  FAILURE_TOLD_AS_APPENDED(Anomaly.INCONSISTENT_OFFSET, Anomaly.LOST_WRITE, Anomaly.UNSEEN),
  COMMIT_NOT_APPLIED(Anomaly.COMMIT_LOST_OR_BACK),
  COMMIT_LOWERED(Anomaly.COMMIT_LOST_OR_BACK),
  COMMIT_OF_AN_OLD_GENERATION(Anomaly.ZOMBIE_COMMIT, Anomaly.POLL_SKIP_OR_BACK),
  TWO_OWNERS(Anomaly.OVERLAP),
  EVENT_SKIPPED(Anomaly.POLL_SKIP_OR_BACK, Anomaly.GAP, Anomaly.LOST_WRITE),
  EVENT_SHOWN_TWICE(Anomaly.POLL_SKIP_OR_BACK),
  HEADERS_LOST(Anomaly.CORRUPT),
  KEY_LOST(Anomaly.CORRUPT),
  TIMESTAMP_CHANGED(Anomaly.CORRUPT),
  RETENTION_TOO_EARLY(Anomaly.EARLY_RETENTION),
  JOURNALS_TAIL_CUT_AT_START(
      Anomaly.LOST_WRITE,
      Anomaly.UNSEEN,
      Anomaly.INCONSISTENT_OFFSET,
      Anomaly.STALE_READ,
      Anomaly.COMMIT_LOST_OR_BACK),

  /** A deposed leader answers reads, as if it had proven that it still leads. */
  PROOF_SKIPPED(
      new Trial.OfDuty(
          "io.ottla.http.server.RequestForwardingTest#formerControllerDiscardsItsResponse")),
  /** A round whose answer was lost counts as not appended. The node sends it again, or says so. */
  LOST_ANSWER_TOLD_AS_NOT_APPENDED(new Trial.ThreeNodes(), Anomaly.DUPLICATE, Anomaly.ABORTED_READ),
  /** A publish whose answer was lost between two nodes is sent to the next leader. */
  PUBLISH_PASSED_ON_TWICE(
      new Trial.OfDuty(
          "io.ottla.http.server.RequestForwardingTest"
              + "#publishWithLostResponseReportsUnknownOutcomeAndIsNotRetried")),
  /** A request that another node has passed on is passed on again. */
  REQUEST_GOES_ROUND(
      new Trial.OfDuty("io.ottla.http.server.RequestForwardingTest#requestIsForwardedOnlyOnce")),
  /** A call to another node is repeated when its answer is lost. */
  CALL_REPEATED(
      new Trial.OfDuty(
          "io.ottla.replication.rpc.PeerServerTest#callWithoutResponseTimesOutAndIsNotRetried")),
  /** Entries that a leader on another machine sends again do not wait for the first ones. */
  GATE_REMOVED(
      new Trial.OfDuty(
          "io.ottla.replication.remote.RemoteLinkTest"
              + "#retransmittedEntriesAreNotAckedBeforeFsync")),
  /** A replica acks entries that its journal has not forced yet. */
  ACKED_BEFORE_FORCED(
      new Trial.OfDuty(
          "io.ottla.replication.JournalPowerFailureTest"
              + "#entriesReportedAsFsyncedSurvivePowerFailure")),
  /** A replica is rebuilt from a copy that lacks what it has acked. */
  REBUILT_WITH_LESS(
      new Trial.OfDuty(
          "io.ottla.replication.RebuildTest"
              + "#rebuiltReplicaHasAllAckedEntriesEvenIfLeaderAppliesSlowly")),
  /** A node goes on to listen to another one whose place was given away. */
  REPLACED_NODE_HEARD(
      new Trial.OfDuty(
          "io.ottla.cluster.membership.NodeLinksTest#disconnectsAndRejectsReplacedNode")),
  /** A node forgets in a power cut that another one was replaced. */
  REPLACEMENT_NOT_FORCED(
      new Trial.OfDuty(
          "io.ottla.cluster.directory.identity.NodeFilesTest#nodeReplacementSurvivesPowerFailure")),

  /** A group forgets which promises it has kept. */
  PROMISE_FORGOTTEN(
      new Trial.OfDuty(
          "io.ottla.state.partition.DataGroupTransactionsTest#readersSeeExactlyTheCommittedRecords")),

  /** A write passes after the end of its transaction. */
  FENCE_IGNORED(
      new Trial.OfDuty(
          "io.ottla.state.partition.DataGroupTransactionsTest#readersSeeExactlyTheCommittedRecords"));

  @SuppressWarnings("ImmutableEnumChecker") // all trials are records of texts
  private final Trial trial;

  @SuppressWarnings("ImmutableEnumChecker") // it is: made by Set.of
  private final Set<Anomaly> convictedBy;

  SeededBug(Anomaly... convictedBy) {
    this(new Trial.OneServer(), convictedBy);
  }

  SeededBug(Trial trial, Anomaly... convictedBy) {
    this.trial = trial;
    this.convictedBy = Set.of(convictedBy);
  }

  Trial trial() {
    return trial;
  }

  /**
   * Returns how many events are acked before a trial's next step. Some bugs do harm only after a
   * while. A stale read shows only in the few events that producers read back.
   */
  long events() {
    return switch (this) {
      case COMMIT_OF_AN_OLD_GENERATION, RETENTION_TOO_EARLY, STALE_READ -> 1_000_000;
      default -> 3_000;
    };
  }

  Set<Anomaly> convictedBy() {
    return convictedBy;
  }
}
