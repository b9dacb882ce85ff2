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
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.matcher.ElementMatcher;

/** Puts one bug into the server that it starts with: {@code -javaagent:agent.jar=BUG,DATA}. */
public final class BugAgent {
  /**
   * The argument for a fault instead of a bug: a node loses some answers to its rounds. A kill
   * seldom falls between a round's commit and its answer.
   */
  static final String LOSE_ANSWERS = "lose-answers";

  private static final String LEADER_LINE = "io.ottla.cluster.forwarding.LeaderClient";
  private static final int SHORT_JOURNAL_BYTES = 12_000;
  private static final int SEGMENT_HEADER_BYTES = 8;
  private static final int CUT_ENTRIES = 2;

  private BugAgent() {}

  public static void premain(String arguments, Instrumentation instrumentation) throws IOException {
    if (arguments.equals(LOSE_ANSWERS)) {
      put(instrumentation, LEADER_LINE, named("call"), Advices.LoseAnswer.class);
      return;
    }
    int comma = arguments.indexOf(',');
    SeededBug bug = SeededBug.valueOf(arguments.substring(0, comma));
    if (bug == SeededBug.JOURNALS_TAIL_CUT_AT_START) {
      cutJournals(Path.of(arguments.substring(comma + 1)));
      believeWhatIsLeft(instrumentation);
    } else {
      install(bug, instrumentation);
    }
  }

  /** Puts in a bug that needs nothing but other code. */
  static void install(SeededBug bug, Instrumentation in) {
    ElementMatcher<MethodDescription> append = named("append").and(takesArguments(3));
    switch (bug) {
      case BATCH_DROPPED ->
          put(in, "io.ottla.storage.log.PartitionLog", append, Advices.DropBatch.class);
      case BATCH_DROPPED_ON_ONE_REPLICA ->
          put(in, "io.ottla.storage.log.PartitionLog", append, Advices.DropBatchOnOneReplica.class);
      case WRONG_OFFSET_TOLD ->
          put(in, "io.ottla.storage.log.PartitionLog", append, Advices.WrongOffset.class);
      case BATCH_APPENDED_TWICE ->
          put(in, "io.ottla.storage.log.PartitionLog", append, Advices.AppendTwice.class);
      case SEQUENCE_NOT_CHECKED ->
          put(
              in,
              "io.ottla.state.partition.PartitionProducers",
              named("refusal"),
              Advices.NeverRefuse.class);
      case BYTE_FLIPPED_AND_CHECKSUM_SKIPPED -> {
        put(in, "io.ottla.storage.record.BatchPatch", named("patched"), Advices.Flip.class);
        put(in, "io.ottla.storage.record.RecordBatch", named("verifyChecksum"), Advices.Skip.class);
      }
      case STALE_READ ->
          put(
              in,
              "io.ottla.storage.log.LogReader",
              named("read").and(takesArguments(3)),
              Advices.Stale.class);
      case APPENDED_TOLD_AS_NOT_APPENDED ->
          put(
              in,
              "io.ottla.cluster.append.PendingAppend",
              named("applied"),
              Advices.NotAppended.class);
      case FAILURE_TOLD_AS_APPENDED ->
          put(
              in,
              "io.ottla.cluster.append.PendingAppend",
              named("unknown").or(named("notAppended")),
              Advices.Appended.class);
      case COMMIT_NOT_APPLIED ->
          put(
              in,
              "io.ottla.state.group.model.GroupTable",
              named("apply").and(takesArguments(1)),
              Advices.WithoutCommits.class);
      case COMMIT_LOWERED ->
          put(
              in,
              "io.ottla.state.group.model.CommittedOffset",
              named("of"),
              Advices.LowerCommit.class);
      case COMMIT_OF_AN_OLD_GENERATION ->
          put(
              in,
              "io.ottla.state.group.OffsetCommits",
              named("cursor"),
              Advices.CommitAnyway.class);
      default -> installForReaders(bug, in);
    }
  }

  private static void installForReaders(SeededBug bug, Instrumentation in) {
    String record = "io.ottla.storage.record.StoredRecord";
    String decoded = "io.ottla.service.fetch.reader.DecodedBatch";
    switch (bug) {
      case TWO_OWNERS ->
          put(
              in,
              "io.ottla.service.consumer.poll.PollResponses",
              named("names"),
              Advices.PartitionZero.class);
      case EVENT_SKIPPED -> put(in, decoded, isConstructor(), Advices.WithoutOne.class);
      case EVENT_SHOWN_TWICE -> put(in, decoded, isConstructor(), Advices.OneTwice.class);
      case HEADERS_LOST -> put(in, record, named("headers"), Advices.NoHeaders.class);
      case KEY_LOST -> put(in, record, named("key"), Advices.NoKey.class);
      case TIMESTAMP_CHANGED -> put(in, record, named("timestampMs"), Advices.OtherTimestamp.class);
      case RETENTION_TOO_EARLY ->
          put(
              in,
              "io.ottla.storage.log.Retention",
              named("newStartOffset").and(takesArgument(2, LongUnaryOperator.class)),
              Advices.Older.class);
      default -> installForNodes(bug, in);
    }
  }

  /** Puts in a bug that needs several nodes, or several brokers on different machines. */
  private static void installForNodes(SeededBug bug, Instrumentation in) {
    String relay = "io.ottla.http.proxy.RequestForwarder";
    switch (bug) {
      case PROOF_SKIPPED ->
          put(
              in,
              "io.ottla.replication.replica.LocalReplicationGroup",
              named("stillLeads").or(named("proveLeaders")),
              Advices.Yes.class);
      case LOST_ANSWER_TOLD_AS_NOT_APPENDED ->
          put(in, LEADER_LINE, named("submit"), Advices.NeverSent.class);
      case PUBLISH_PASSED_ON_TWICE -> put(in, relay, named("isRead"), Advices.Yes.class);
      default -> installForDuties(bug, in);
    }
  }

  /** Takes away a duty that has a test of its own. */
  private static void installForDuties(SeededBug bug, Instrumentation in) {
    switch (bug) {
      case REQUEST_GOES_ROUND ->
          put(in, "io.ottla.http.wire.body.MeteredConnection", named("isPassed"), Advices.No.class);
      case CALL_REPEATED ->
          put(in, "io.ottla.replication.rpc.PeerClient", named("call"), Advices.Repeat.class);
      case PROMISE_FORGOTTEN ->
          put(
              in,
              "io.ottla.state.transaction.TransactionOutbox",
              named("keeps"),
              Advices.Yes.class);
      case FENCE_IGNORED ->
          put(
              in,
              "io.ottla.state.transaction.OpenTransactions",
              named("judge"),
              Advices.NoFence.class);
      case GATE_REMOVED ->
          put(
              in,
              "io.ottla.replication.transport.AppendGate",
              named("enter"),
              Advices.SkipAndSay.class);
      case ACKED_BEFORE_FORCED ->
          put(
              in,
              "io.ottla.replication.transport.RaftSettings",
              named("properties"),
              Advices.UnsafeFlush.class);
      case REBUILT_WITH_LESS ->
          put(
              in,
              "io.ottla.replication.transport.ReplicaSource$Requirement",
              named("isMetBy"),
              Advices.Yes.class);
      case REPLACED_NODE_HEARD ->
          put(in, "io.ottla.replication.rpc.PeerServer", named("end"), Advices.SkipAndSay.class);
      case REPLACEMENT_NOT_FORCED ->
          put(
              in,
              "io.ottla.platform.disk.Disk",
              named("writeDurably"),
              Advices.WriteUnforced.class);
      default -> throw new IllegalArgumentException(bug.toString());
    }
  }

  /** As if nobody compared what a replica has with what was acked, and no checkpoint saved it. */
  private static void believeWhatIsLeft(Instrumentation in) {
    put(
        in,
        "io.ottla.replication.ReplicaValidator",
        named("lossByNotes"),
        Advices.NothingLost.class);
    put(
        in,
        "io.ottla.replication.transport.VoteGuard",
        named("refusal"),
        Advices.NothingLost.class);
    put(in, "io.ottla.replication.ReplicaCheckpoints", named("takeIfDue"), Advices.Skip.class);
  }

  private static void put(
      Instrumentation in,
      String className,
      ElementMatcher<? super MethodDescription> method,
      Class<?> advice) {
    ClassFileLocator locator = ClassFileLocator.ForClassLoader.of(advice.getClassLoader());
    new AgentBuilder.Default()
        .disableClassFormatChanges()
        .with(AgentBuilder.Listener.StreamWriting.toSystemOut().withErrorsOnly())
        .type(named(className))
        .transform(
            (builder, type, loader, module, domain) ->
                builder.visit(Advice.to(advice, locator).on(method)))
        .installOn(in);
  }

  /**
   * As if recovery threw the last two entries of every journal away. A group has one round in
   * flight, so the last entry may not be acked yet, but the one before it is. A short journal is
   * left alone: it is that of the metadata, and without its topics no server would be looked at.
   */
  private static void cutJournals(Path data) throws IOException {
    if (!Files.exists(data)) {
      return;
    }
    try (var files = Files.walk(data)) {
      for (Path file : files.toList()) {
        if (file.getFileName().toString().startsWith("log_inprogress_")) {
          zeroTail(file);
        }
      }
    }
  }

  private static void zeroTail(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    List<Integer> bounds = entryBounds(bytes);
    if (bounds.size() <= CUT_ENTRIES || bounds.getLast() < SHORT_JOURNAL_BYTES) {
      return;
    }
    int from = bounds.get(bounds.size() - 1 - CUT_ENTRIES);
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(from);
      open.write(new byte[bytes.length - from]);
    }
    Mutations.fired();
  }

  /**
   * Where each entry of a segment of Ratis starts, and where the last one ends. After the header,
   * each entry has its length as a varint, its bytes and a checksum. Zeros follow the last one.
   */
  private static List<Integer> entryBounds(byte[] segment) {
    List<Integer> bounds = new ArrayList<>(List.of(SEGMENT_HEADER_BYTES));
    int at = SEGMENT_HEADER_BYTES;
    while (at < segment.length && segment[at] != 0) {
      int length = 0;
      int shift = 0;
      do {
        length |= (segment[at] & 0x7f) << shift;
        shift += 7;
      } while (segment[at++] < 0 && at < segment.length);
      at += length + Integer.BYTES;
      bounds.add(at);
    }
    return bounds;
  }
}
