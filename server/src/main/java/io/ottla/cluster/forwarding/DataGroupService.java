package io.ottla.cluster.forwarding;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.forwarding.LeaderRpc.ChangesRequest;
import io.ottla.cluster.forwarding.LeaderRpc.ReadRequest;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Answers other nodes for a data group that is led here. Thread-safe. */
final class DataGroupService extends LeaderService {
  /**
   * The first byte of the answer to a read. Two offsets follow, and then batches; or else a
   * sentence about damage.
   */
  static final byte BATCHES = 0;

  static final byte OUT_OF_RANGE = 1;
  static final byte NO_PARTITION = 2;
  static final byte DAMAGED = 3;

  private static final int MOST_READ_BYTES = 1 << 20;

  private final ServingCluster cluster;
  private final PartitionChangeTracker ledger;

  DataGroupService(
      ForwardingReplicationGroup group, ServingCluster cluster, PartitionChangeTracker ledger) {
    super(group);
    this.cluster = cluster;
    this.ledger = ledger;
  }

  /**
   * The other node could not check what depends on the memory here. Such appends are refused one by
   * one.
   */
  @Override
  RoundOutcome takeRound(long term, ByteBuffer payload) throws IOException {
    DataGroup dataGroup = cluster.dataGroup(group.number());
    List<DataCommand> admitted = new ArrayList<>();
    List<Optional<CommandResult>> refusals = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(payload)) {
      refusals.add(
          command instanceof DataCommand.Append append
              ? dataGroup.ledHere().flatMap(led -> refusal(led, append))
              : Optional.empty());
      if (refusals.getLast().isEmpty()) {
        admitted.add(command);
      }
    }
    RoundOutcome outcome = dataGroup.accumulator().submitInTerm(term, admitted);
    if (outcome instanceof RoundOutcome.Applied(long index, List<?> results)) {
      Iterator<?> applied = results.iterator();
      return new RoundOutcome.Applied(
          index,
          refusals.stream()
              .map(refusal -> refusal.orElseGet(() -> (CommandResult) applied.next()))
              .toList());
    }
    return outcome;
  }

  private Optional<CommandResult> refusal(LeaderReplica led, DataCommand.Append append) {
    int runs = append.delays().size();
    if (runs > 0
        && !(cluster.hasMemoryForDelays(runs)
            && led.queues().hasRoomForDelays(append.topicId(), append.partition(), runs))) {
      return Optional.of(
          new CommandResult.NotAppended(
              CommandResult.Reason.TOO_MANY_DELAYED, "too many events are delayed"));
    }
    return append.claim().orElse(null) instanceof SequenceDedupToken claim
            && !led.hasRoomFor(append.topicId(), append.partition(), claim.producer())
        ? Optional.of(
            new CommandResult.NotAppended(
                CommandResult.Reason.TOO_MANY_PRODUCERS,
                "there is no memory for one more producer"))
        : Optional.empty();
  }

  @Override
  byte[] answer(LeaderRpc call, ByteBuffer body) throws IOException, InterruptedException {
    LeaderReplica led =
        cluster
            .dataGroup(group.number())
            .ledHere()
            .orElseThrow(() -> new IOException("the broker does not run"));
    if (call == LeaderRpc.READ) {
      return read(led.reader(), LeaderRpcCodec.read(body, ReadRequest.class));
    }
    if (call == LeaderRpc.QUESTION) {
      LeaderQuery<?> question = LeaderRpcCodec.read(body, LeaderQuery.class);
      if (question.needsProof()) {
        requireProof();
      }
      return LeaderRpcCodec.writeAnswer(question.of(led));
    }
    ChangesRequest asked = LeaderRpcCodec.read(body, ChangesRequest.class);
    if (!asked.waits()) {
      requireProof();
    }
    return LeaderRpcCodec.write(ledger.changes(led, asked));
  }

  private static byte[] read(PartitionReader reader, ReadRequest asked) throws IOException {
    ByteBuffer none = ByteBuffer.allocate(0);
    try {
      return switch (reader.read(
          asked.id().topicId(),
          asked.id().partition(),
          asked.offset(),
          Math.min(asked.maxBytes(), MOST_READ_BYTES))) {
        case PartitionRead.Batches(ByteBuffer bytes, long start, long end) ->
            bytes(BATCHES, start, end, bytes);
        case PartitionRead.OutOfRange(long start, long end) ->
            bytes(OUT_OF_RANGE, start, end, none);
        case PartitionRead.NoSuchPartition _ -> bytes(NO_PARTITION, 0, 0, none);
      };
    } catch (CorruptBatchException e) {
      return bytes(DAMAGED, 0, 0, UTF_8.encode(e.getMessage()));
    }
  }

  private static byte[] bytes(byte kind, long start, long end, ByteBuffer rest) {
    return ByteBuffer.allocate(1 + 2 * Long.BYTES + rest.remaining())
        .put(kind)
        .putLong(start)
        .putLong(end)
        .put(rest)
        .array();
  }
}
