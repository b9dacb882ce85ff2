package io.ottla.broker.distant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.broker.distant.LeaderCall.ChangesRequest;
import io.ottla.broker.distant.LeaderCall.ReadRequest;
import io.ottla.broker.sequence.ProducerClaim;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.DataEntry;
import io.ottla.broker.store.LedReplica;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.PartitionRead;
import io.ottla.broker.store.PartitionReader;
import io.ottla.log.batch.CorruptBatchException;
import io.ottla.replication.group.ReplicationGroup.RoundOutcome;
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
  private final PartitionLedger ledger;

  DataGroupService(SpreadGroup group, ServingCluster cluster, PartitionLedger ledger) {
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
    List<Optional<Outcome>> refusals = new ArrayList<>();
    for (DataCommand command : DataEntry.decode(payload)) {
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
              .map(refusal -> refusal.orElseGet(() -> (Outcome) applied.next()))
              .toList());
    }
    return outcome;
  }

  private Optional<Outcome> refusal(LedReplica led, DataCommand.Append append) {
    int runs = append.delays().size();
    if (runs > 0
        && !(cluster.hasMemoryForDelays(runs)
            && led.queues().hasRoomForDelays(append.topicId(), append.partition(), runs))) {
      return Optional.of(
          new Outcome.NotAppended(Outcome.Reason.TOO_MANY_DELAYED, "too many events are delayed"));
    }
    return append.claim().orElse(null) instanceof ProducerClaim claim
            && !led.hasRoomFor(append.topicId(), append.partition(), claim.producer())
        ? Optional.of(
            new Outcome.NotAppended(
                Outcome.Reason.TOO_MANY_PRODUCERS, "there is no memory for one more producer"))
        : Optional.empty();
  }

  @Override
  byte[] answer(LeaderCall call, ByteBuffer body) throws IOException, InterruptedException {
    LedReplica led =
        cluster
            .dataGroup(group.number())
            .ledHere()
            .orElseThrow(() -> new IOException("the broker does not run"));
    if (call == LeaderCall.READ) {
      return read(led.reader(), LeaderJson.read(body, ReadRequest.class));
    }
    if (call == LeaderCall.QUESTION) {
      LeaderQuestion<?> question = LeaderJson.read(body, LeaderQuestion.class);
      if (question.needsProof()) {
        requireProof();
      }
      return LeaderJson.writeAnswer(question.of(led));
    }
    ChangesRequest asked = LeaderJson.read(body, ChangesRequest.class);
    if (!asked.waits()) {
      requireProof();
    }
    return LeaderJson.write(ledger.changes(led, asked));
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
