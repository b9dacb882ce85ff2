package io.ottla.torture.seeded;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;

/**
 * A Java agent that seeds one bug into the server. Usage: {@code -javaagent:agent.jar=BUG,DATA},
 * where {@code BUG} names a {@link SeededBug} and {@code DATA} is the data directory.
 */
public final class BugAgent {
  /**
   * Agent argument that injects a fault instead of a bug: the node drops some responses to its
   * forwarded proposals. Kills are not enough, because they rarely fall between a proposal's commit
   * and its response.
   */
  static final String DROP_RESPONSES = "drop-responses";

  private static final String LEADER_CLIENT = "io.ottla.cluster.node.forwarding.LeaderClient";
  private static final int MIN_JOURNAL_BYTES = 12_000;
  private static final int SEGMENT_HEADER_BYTES = 8;
  private static final int TRUNCATED_ENTRIES = 2;

  private BugAgent() {}

  public static void premain(String arguments, Instrumentation instrumentation) throws IOException {
    if (arguments.equals(DROP_RESPONSES)) {
      advise(instrumentation, LEADER_CLIENT, named("call"), Advices.DropResponse.class);
      return;
    }
    int comma = arguments.indexOf(',');
    SeededBug bug = SeededBug.valueOf(arguments.substring(0, comma));
    if (bug == SeededBug.JOURNAL_TRUNCATED_AT_STARTUP) {
      truncateJournals(Path.of(arguments.substring(comma + 1)));
      disableLossDetection(instrumentation);
    } else {
      install(bug, instrumentation);
    }
  }

  /** Installs a bug that only changes code, not files on disk. */
  static void install(SeededBug bug, Instrumentation inst) {
    ElementMatcher<MethodDescription> append = named("append").and(takesArguments(4));
    switch (bug) {
      case BATCH_DROPPED ->
          advise(inst, "io.ottla.storage.log.PartitionLog", append, Advices.DropBatch.class);
      case BATCH_DROPPED_ON_ONE_REPLICA ->
          advise(
              inst,
              "io.ottla.storage.log.PartitionLog",
              append,
              Advices.DropBatchOnOneReplica.class);
      case WRONG_OFFSET_RETURNED ->
          advise(inst, "io.ottla.storage.log.PartitionLog", append, Advices.WrongOffset.class);
      case BATCH_APPENDED_TWICE ->
          advise(inst, "io.ottla.storage.log.PartitionLog", append, Advices.AppendTwice.class);
      case SEQUENCE_NOT_CHECKED ->
          advise(
              inst,
              "io.ottla.state.datagroup.PartitionProducers",
              named("checkAppend"),
              Advices.NeverReject.class);
      case BYTE_FLIPPED_AND_CHECKSUM_SKIPPED -> {
        advise(
            inst,
            "io.ottla.storage.record.BatchPatch",
            named("withOffsetAndEpoch"),
            Advices.FlipBit.class);
        advise(
            inst,
            "io.ottla.storage.record.RecordBatch",
            named("verifyChecksum"),
            Advices.Skip.class);
      }
      case STALE_READ ->
          advise(
              inst,
              "io.ottla.storage.log.LogReader",
              named("read").and(takesArguments(3)),
              Advices.StaleRead.class);
      case APPEND_REPORTED_AS_FAILED ->
          advise(
              inst,
              "io.ottla.cluster.serving.append.PendingAppend",
              named("completeApplied"),
              Advices.ReportNotAppended.class);
      case FAILURE_REPORTED_AS_APPENDED -> {
        String pendingAppend = "io.ottla.cluster.serving.append.PendingAppend";
        advise(inst, pendingAppend, named("completeUnknown"), Advices.ReportAppended.class);
        advise(inst, pendingAppend, named("completeNotAppended"), Advices.ReportAppended.class);
      }
      default -> installOffsetCommitBug(bug, inst);
    }
  }

  private static void installOffsetCommitBug(SeededBug bug, Instrumentation inst) {
    switch (bug) {
      case COMMIT_NOT_APPLIED ->
          advise(
              inst,
              "io.ottla.state.group.model.GroupTable",
              named("apply").and(takesArguments(1)),
              Advices.DropCommits.class);
      case COMMIT_LOWERED ->
          advise(
              inst,
              "io.ottla.state.group.model.CommittedOffset",
              named("of"),
              Advices.LowerCommit.class);
      case STALE_GENERATION_COMMIT_ACCEPTED ->
          advise(
              inst,
              "io.ottla.state.group.OffsetCommits",
              named("commitCursor"),
              Advices.CommitWithoutOwnership.class);
      default -> installReadPathBug(bug, inst);
    }
  }

  private static void installReadPathBug(SeededBug bug, Instrumentation inst) {
    String storedRecord = "io.ottla.storage.record.StoredRecord";
    String decodedBatch = "io.ottla.service.fetch.reader.DecodedBatch";
    switch (bug) {
      case TWO_OWNERS ->
          advise(
              inst,
              "io.ottla.service.consumer.poll.PollResponses",
              named("toNamedPartitions"),
              Advices.AssignPartitionZero.class);
      case EVENT_SKIPPED -> advise(inst, decodedBatch, isConstructor(), Advices.DropRecord.class);
      case EVENT_DELIVERED_TWICE ->
          advise(inst, decodedBatch, isConstructor(), Advices.DuplicateRecord.class);
      case HEADERS_LOST -> advise(inst, storedRecord, named("headers"), Advices.DropHeaders.class);
      case KEY_LOST -> advise(inst, storedRecord, named("key"), Advices.DropKey.class);
      case TIMESTAMP_CHANGED ->
          advise(inst, storedRecord, named("timestampMs"), Advices.ShiftTimestamp.class);
      case RETENTION_TOO_EARLY ->
          advise(
              inst,
              "io.ottla.storage.log.Retention",
              named("newStartOffset").and(takesArgument(2, LongUnaryOperator.class)),
              Advices.InflateAge.class);
      default -> installCombinedScenarioBug(bug, inst);
    }
  }

  private static void installCombinedScenarioBug(SeededBug bug, Instrumentation inst) {
    switch (bug) {
      case DEAD_LETTER_STALLS_QUEUE ->
          advise(
              inst,
              "io.ottla.state.queue.QueueView",
              named("timeUntilDueMs"),
              Advices.StallAfterDeadLetter.class);
      case MAX_DELIVERIES_IGNORED ->
          advise(
              inst,
              "io.ottla.state.queue.FailedDeliveries",
              named("isExhausted"),
              Advices.ReturnFalse.class);
      case QUEUE_ORDER_IGNORED ->
          advise(
              inst,
              "io.ottla.state.queue.QueueCommand$QueueRules",
              named("ordered"),
              Advices.ReturnFalse.class);
      case ABORTED_RECORDS_RETURNED ->
          advise(
              inst,
              "io.ottla.storage.log.LogReader",
              named("stripAborted"),
              Advices.IgnoreAbortIndexes.class);
      case LEASE_NOT_CHECKED ->
          advise(
              inst,
              "io.ottla.state.queue.QueueView",
              named("leaseHoldsAll"),
              Advices.ReturnTrue.class);
      default -> installMultiNodeBug(bug, inst);
    }
  }

  /**
   * Installs a bug that takes effect only with multiple nodes, or with brokers on different
   * machines.
   */
  private static void installMultiNodeBug(SeededBug bug, Instrumentation inst) {
    String forwarder = "io.ottla.http.proxy.RequestForwarder";
    switch (bug) {
      case LEADERSHIP_CONFIRMATION_SKIPPED -> {
        String group = "io.ottla.replication.replica.LocalReplicationGroup";
        advise(inst, group, named("confirmLeadership"), Advices.ReturnTrue.class);
        advise(inst, group, named("confirmLeaders"), Advices.ReturnTrue.class);
      }
      case LOST_RESPONSE_REPORTED_AS_FAILED ->
          advise(inst, LEADER_CLIENT, named("submit"), Advices.ReportUnknownAsNotAppended.class);
      case CUT_WITHOUT_BARRIER -> {
        advise(inst, "io.ottla.replication.api.WriteBarrier", named("pass"), Advices.Skip.class);
        advise(
            inst,
            "io.ottla.cluster.backup.BackupParticipant",
            named("hasNoCommitAfter"),
            Advices.ReturnTrue.class);
      }
      case PUBLISH_FORWARDED_TWICE ->
          advise(inst, forwarder, named("isReadOnly"), Advices.ReturnTrue.class);
      default -> disableSafeguard(bug, inst);
    }
  }

  /** Disables a safeguard that is covered by a dedicated test. */
  private static void disableSafeguard(SeededBug bug, Instrumentation inst) {
    switch (bug) {
      case FORWARDING_LOOP ->
          advise(
              inst,
              "io.ottla.http.wire.connection.ClientConnection",
              named("isForwarded"),
              Advices.ReturnFalse.class);
      case RPC_RETRIED ->
          advise(
              inst, "io.ottla.replication.rpc.PeerClient", named("call"), Advices.RetryOnce.class);
      case OUTBOX_DEDUP_SKIPPED ->
          advise(
              inst,
              "io.ottla.state.transaction.TransactionOutbox",
              named("markApplied"),
              Advices.ReturnTrue.class);
      case FENCE_IGNORED ->
          advise(
              inst,
              "io.ottla.state.transaction.TransactionFences",
              named("isFenced"),
              Advices.ClearFences.class);
      case APPEND_GATE_REMOVED ->
          advise(
              inst,
              "io.ottla.replication.transport.AppendGate",
              named("enter"),
              Advices.SkipAndMarkFired.class);
      case ACKED_BEFORE_FSYNC ->
          advise(
              inst,
              "io.ottla.replication.transport.RaftSettings",
              named("properties"),
              Advices.UnsafeFlush.class);
      case REBUILT_FROM_STALE_COPY ->
          advise(
              inst,
              "io.ottla.replication.transport.ReplicaSource$Requirement",
              named("isMetBy"),
              Advices.ReturnTrue.class);
      case REPLACED_NODE_NOT_FENCED ->
          advise(
              inst,
              "io.ottla.replication.rpc.PeerServer",
              named("unregisterAndDisconnect"),
              Advices.SkipAndMarkFired.class);
      case NODE_REPLACEMENT_NOT_FSYNCED ->
          advise(
              inst,
              "io.ottla.platform.disk.Disk",
              named("writeDurably").and(takesArgument(1, byte[].class)),
              Advices.WriteWithoutFsync.class);
      default -> throw new IllegalArgumentException(bug.toString());
    }
  }

  /**
   * Disables the checks that compare a replica's journal with what was acknowledged, and the
   * checkpoints that could preserve the lost entries.
   */
  private static void disableLossDetection(Instrumentation inst) {
    advise(
        inst,
        "io.ottla.replication.ReplicaValidator",
        named("checkAgainstWatermarks"),
        Advices.IgnoreDataLoss.class);
    advise(
        inst,
        "io.ottla.replication.transport.VoteGuard",
        named("rejectionReason"),
        Advices.IgnoreDataLoss.class);
    advise(inst, "io.ottla.replication.ReplicaCheckpoints", named("takeIfDue"), Advices.Skip.class);
  }

  private static void advise(
      Instrumentation inst,
      String className,
      ElementMatcher<? super MethodDescription> method,
      Class<?> advice) {
    // Byte Buddy ignores a matcher that matches nothing, and the JVM ignores a transformer that
    // throws. So check the target and apply the advice to a copy up front. The type pool does not
    // load the class, and throws if it does not exist.
    TypePool types = TypePool.Default.ofSystemLoader();
    TypeDescription target = types.describe(className).resolve();
    if (target.getDeclaredMethods().filter(method).isEmpty()) {
      throw new IllegalStateException("no method of " + className + " matches " + method);
    }
    ClassFileLocator locator = ClassFileLocator.ForClassLoader.of(advice.getClassLoader());
    AsmVisitorWrapper visitor = Advice.to(advice, locator).on(method);
    new ByteBuddy()
        .decorate(target, ClassFileLocator.ForClassLoader.ofSystemLoader())
        .visit(visitor)
        .make(types);
    new AgentBuilder.Default()
        .disableClassFormatChanges()
        .with(AgentBuilder.Listener.StreamWriting.toSystemOut().withErrorsOnly())
        .type(named(className))
        .transform((builder, type, loader, module, domain) -> builder.visit(visitor))
        .installOn(inst);
  }

  /**
   * Simulates a recovery that discards the last two entries of every journal. A group has one
   * proposal in flight, so the last entry may be unacknowledged, but the one before it has been
   * acknowledged.
   *
   * <p>A short journal is skipped: it belongs to the metadata group, and losing its topics would
   * leave nothing to verify.
   */
  private static void truncateJournals(Path dataDirectory) throws IOException {
    if (!Files.exists(dataDirectory)) {
      return;
    }
    try (var files = Files.walk(dataDirectory)) {
      for (Path file : files.toList()) {
        if (file.getFileName().toString().startsWith("log_inprogress_")) {
          zeroTail(file);
        }
      }
    }
  }

  private static void zeroTail(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    List<Integer> boundaries = entryBoundaries(bytes);
    if (boundaries.size() <= TRUNCATED_ENTRIES || boundaries.getLast() < MIN_JOURNAL_BYTES) {
      return;
    }
    int tailPosition = boundaries.get(boundaries.size() - 1 - TRUNCATED_ENTRIES);
    try (RandomAccessFile segmentFile = new RandomAccessFile(file.toFile(), "rw")) {
      segmentFile.seek(tailPosition);
      segmentFile.write(new byte[bytes.length - tailPosition]);
    }
    Mutations.markFired();
  }

  /**
   * Returns the start position of each entry in a Ratis log segment, followed by the end of the
   * last entry. After the segment header, each entry consists of a varint length, the payload and a
   * checksum. Zeros follow the last entry.
   */
  private static List<Integer> entryBoundaries(byte[] segment) {
    List<Integer> boundaries = new ArrayList<>(List.of(SEGMENT_HEADER_BYTES));
    int position = SEGMENT_HEADER_BYTES;
    while (position < segment.length && segment[position] != 0) {
      int length = 0;
      int shift = 0;
      do {
        length |= (segment[position] & 0x7f) << shift;
        shift += 7;
      } while (segment[position++] < 0 && position < segment.length);
      position += length + Integer.BYTES;
      boundaries.add(position);
    }
    return boundaries;
  }
}
