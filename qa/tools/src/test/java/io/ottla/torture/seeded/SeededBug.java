package io.ottla.torture.seeded;

import io.ottla.torture.history.Anomaly;
import java.util.Set;

/**
 * A bug that can be seeded into a process, with the method used to detect it and the anomalies that
 * count as detection. Failure to recover in time never counts, because a slow machine or a broken
 * run has the same symptom. A stall counts, because it is reported only after writes have
 * succeeded.
 */
enum SeededBug {
  BATCH_DROPPED(Anomaly.INCONSISTENT_OFFSET, Anomaly.LOST_WRITE, Anomaly.STALE_READ),
  BATCH_DROPPED_ON_ONE_REPLICA(Anomaly.DIVERGENCE, Anomaly.INCONSISTENT_OFFSET, Anomaly.STALE_READ),
  WRONG_OFFSET_RETURNED(Anomaly.INCONSISTENT_OFFSET),
  BATCH_APPENDED_TWICE(Anomaly.DUPLICATE),
  SEQUENCE_NOT_CHECKED(Anomaly.DUPLICATE, Anomaly.INCONSISTENT_OFFSET),
  BYTE_FLIPPED_AND_CHECKSUM_SKIPPED(Anomaly.CORRUPT),
  STALE_READ(Anomaly.STALE_READ, Anomaly.POLL_SKIP_OR_REWIND),
  APPEND_REPORTED_AS_FAILED(Anomaly.ABORTED_READ, Anomaly.DUPLICATE),
  FAILURE_REPORTED_AS_APPENDED(Anomaly.INCONSISTENT_OFFSET, Anomaly.LOST_WRITE, Anomaly.UNSEEN),
  COMMIT_NOT_APPLIED(Anomaly.COMMIT_LOST_OR_REWOUND),
  COMMIT_LOWERED(Anomaly.COMMIT_LOST_OR_REWOUND),
  STALE_GENERATION_COMMIT_ACCEPTED(Anomaly.ZOMBIE_COMMIT, Anomaly.POLL_SKIP_OR_REWIND),
  TWO_OWNERS(Anomaly.OVERLAP),
  EVENT_SKIPPED(Anomaly.POLL_SKIP_OR_REWIND, Anomaly.GAP, Anomaly.LOST_WRITE),
  EVENT_DELIVERED_TWICE(Anomaly.POLL_SKIP_OR_REWIND),
  HEADERS_LOST(Anomaly.CORRUPT),
  KEY_LOST(Anomaly.CORRUPT),
  TIMESTAMP_CHANGED(Anomaly.CORRUPT),
  RETENTION_TOO_EARLY(Anomaly.EARLY_RETENTION),
  JOURNAL_TRUNCATED_AT_STARTUP(
      Anomaly.LOST_WRITE,
      Anomaly.UNSEEN,
      Anomaly.INCONSISTENT_OFFSET,
      Anomaly.STALE_READ,
      Anomaly.COMMIT_LOST_OR_REWOUND),

  /** A queue stops delivering from a partition that has a dead letter. */
  DEAD_LETTER_STALLS_QUEUE(new DetectionMethod.Combined(), Anomaly.STALL),
  /** A queue retries a failed event forever. */
  MAX_DELIVERIES_IGNORED(new DetectionMethod.Combined(), Anomaly.WRONG_DELIVERY_COUNT),
  /** An ordered queue behaves like an unordered one. */
  QUEUE_ORDER_IGNORED(new DetectionMethod.Combined(), Anomaly.OUT_OF_ORDER),
  /** Reads return the records of aborted transactions. */
  ABORTED_RECORDS_RETURNED(new DetectionMethod.Combined(), Anomaly.ABORTED_READ),
  /** A transaction commits although its lease has ended. */
  LEASE_NOT_CHECKED(new DetectionMethod.Combined(), Anomaly.DUPLICATE, Anomaly.NOT_EXACTLY_ONCE),

  /** Groups keep committing while the nodes report their positions for a restore point. */
  CUT_WITHOUT_BARRIER(
      new DetectionMethod.Restores(),
      Anomaly.CAUSAL_GAP,
      Anomaly.PARTIAL_TRANSACTION,
      Anomaly.NOT_EXACTLY_ONCE),

  /** A deposed leader serves reads without confirming its leadership. */
  LEADERSHIP_CONFIRMATION_SKIPPED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.http.server.RequestForwardingTest#formerControllerDiscardsItsResponse")),
  /**
   * A proposal whose response was lost is treated as not appended, so the node resends it or
   * reports a definite failure.
   */
  LOST_RESPONSE_REPORTED_AS_FAILED(
      new DetectionMethod.ThreeNodes(), Anomaly.DUPLICATE, Anomaly.ABORTED_READ),
  /** A forwarded publish request whose response was lost is resent to the next leader. */
  PUBLISH_FORWARDED_TWICE(
      new DetectionMethod.DedicatedTest(
          "io.ottla.http.server.RequestForwardingTest"
              + "#publishWithLostResponseReportsUnknownOutcomeAndIsNotRetried")),
  /** A request forwarded by another node is forwarded again. */
  FORWARDING_LOOP(
      new DetectionMethod.DedicatedTest(
          "io.ottla.http.server.RequestForwardingTest#requestIsForwardedOnlyOnce")),
  /** An RPC to another node is retried when its response is lost. */
  RPC_RETRIED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.replication.rpc.PeerServerTest#callWithoutResponseTimesOutAndIsNotRetried")),
  /** Entries resent by a remote leader do not wait until the original append is fsynced. */
  APPEND_GATE_REMOVED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.replication.remote.RemoteLinkTest"
              + "#retransmittedEntriesAreNotAckedBeforeFsync")),
  /** A replica acknowledges entries before its journal has fsynced them. */
  ACKED_BEFORE_FSYNC(
      new DetectionMethod.DedicatedTest(
          "io.ottla.replication.JournalPowerFailureTest"
              + "#entriesReportedAsFsyncedSurvivePowerFailure")),
  /** A replica is rebuilt from a copy that lacks entries the replica has acknowledged. */
  REBUILT_FROM_STALE_COPY(
      new DetectionMethod.DedicatedTest(
          "io.ottla.replication.RebuildTest"
              + "#rebuiltReplicaHasAllAckedEntriesEvenIfLeaderAppliesSlowly")),
  /** A node keeps accepting requests from a peer that has been replaced. */
  REPLACED_NODE_NOT_FENCED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.cluster.node.membership.NodeLinksTest#disconnectsAndRejectsReplacedNode")),
  /** The record that a peer was replaced does not survive a power failure. */
  NODE_REPLACEMENT_NOT_FSYNCED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.cluster.directory.identity.NodeFilesTest#nodeReplacementSurvivesPowerFailure")),

  /** A data group does not deduplicate outbox entries that it has already applied. */
  OUTBOX_DEDUP_SKIPPED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.state.datagroup.DataGroupTransactionsTest#readersSeeExactlyTheCommittedRecords")),

  /** A write is accepted after its transaction has ended. */
  FENCE_IGNORED(
      new DetectionMethod.DedicatedTest(
          "io.ottla.state.datagroup.DataGroupTransactionsTest#readersSeeExactlyTheCommittedRecords"));

  @SuppressWarnings("ImmutableEnumChecker") // all implementations are immutable records
  private final DetectionMethod detectionMethod;

  @SuppressWarnings("ImmutableEnumChecker") // Set.of returns an immutable set
  private final Set<Anomaly> expectedAnomalies;

  SeededBug(Anomaly... expectedAnomalies) {
    this(new DetectionMethod.SingleNode(), expectedAnomalies);
  }

  SeededBug(DetectionMethod detectionMethod, Anomaly... expectedAnomalies) {
    this.detectionMethod = detectionMethod;
    this.expectedAnomalies = Set.of(expectedAnomalies);
  }

  DetectionMethod detectionMethod() {
    return detectionMethod;
  }

  /**
   * Returns the number of acknowledged events to wait for before each step of a run. Some bugs need
   * more: they take effect only after a while or, like stale reads, are visible only in the few
   * events that producers read back.
   */
  long eventsPerStep() {
    return switch (this) {
      case STALE_GENERATION_COMMIT_ACCEPTED, RETENTION_TOO_EARLY, STALE_READ -> 1_000_000;
      default -> 3_000;
    };
  }

  Set<Anomaly> expectedAnomalies() {
    return expectedAnomalies;
  }
}
