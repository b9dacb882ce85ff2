package io.ottla.cluster.api;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReplica;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.log.LogTransactions.TransactionRange;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/**
 * A question to the replica that leads a data group, wherever it is. It changes nothing. Questions
 * and answers travel as JSON. Immutable.
 */
public sealed interface LeaderQuery<T> extends RpcRequest<T> {
  T of(LeaderReplica led) throws IOException;

  /** Returns whether the leader must prove first that it still leads. */
  default boolean needsProof() {
    return true;
  }

  /** A question of a reader, which has its proof already. */
  sealed interface ReaderQuestion<T> extends LeaderQuery<T> {
    @Override
    default boolean needsProof() {
      return false;
    }
  }

  /** The settings of a topic's partitions in the group, by partition. */
  @JsonTypeName("topic_configs")
  record TopicConfigs(UUID topicId) implements LeaderQuery<Map<Integer, PartitionConfig>> {
    @Override
    public Map<Integer, PartitionConfig> of(LeaderReplica led) {
      return led.configs().entrySet().stream()
          .filter(each -> each.getKey().topicId().equals(topicId))
          .collect(Collectors.toMap(each -> each.getKey().partition(), Map.Entry::getValue));
    }
  }

  /**
   * The answers of some partitions of a queue, in their order; empty where the queue is not open.
   */
  @JsonTypeName("query_queue")
  record AboutQueue<A>(List<QueueKey> keys, QueueRules rules, long clockMs, QueueQuery<A> question)
      implements LeaderQuery<List<Optional<A>>> {
    @Override
    public List<Optional<A>> of(LeaderReplica led) {
      return keys.stream().map(key -> led.queryQueue(key, rules, clockMs, question::of)).toList();
    }

    @Override
    public boolean needsProof() {
      return !question.isHint();
    }

    @Override
    public JavaType responseType(TypeFactory types) {
      JavaType result =
          types.constructType(question.getClass()).findTypeParameters(QueueQuery.class)[0];
      return types.constructCollectionType(
          List.class, types.constructParametricType(Optional.class, result));
    }
  }

  /**
   * The transactions of a data group.
   *
   * @param coordinated the ids with an open transaction whose home it is
   * @param writes where open transactions begin in its partitions, by producer id
   */
  record TransactionReport(
      boolean isUsed,
      long owedBytes,
      List<TransactionalId> coordinated,
      Map<Long, List<FirstWrite>> writes) {}

  @JsonTypeName("describe_transactions")
  record ReportTransactions(boolean needsProof) implements LeaderQuery<TransactionReport> {
    @Override
    public TransactionReport of(LeaderReplica led) {
      DataGroupTransactions all = led.transactions();
      return new TransactionReport(
          all.isUsed(),
          all.outbox().pendingBytes(),
          all.table().withOpenTransaction(),
          all.openTransactions().all().stream()
              .collect(
                  Collectors.toMap(one -> one.producer().producerId(), OpenTransaction::writes)));
    }
  }

  /**
   * Batches as a backup wants them: neither aborted transactions nor these have records. Empty if
   * the offset is not there.
   */
  @JsonTypeName("read_backup_batches")
  record BatchesWithout(PartitionId id, long offset, int maxBytes, List<TransactionRange> undecided)
      implements ReaderQuestion<Optional<ByteBuffer>> {
    @Override
    public boolean returnsBatches() {
      return true;
    }

    @Override
    public Optional<ByteBuffer> of(LeaderReplica led) throws IOException {
      PartitionReplica replica = led.partition(id.topicId(), id.partition()).orElse(null);
      return replica == null
          ? Optional.empty()
          : replica.readExcluding(undecided, offset, maxBytes);
    }
  }

  @JsonTypeName("has_partitions")
  record HasPartitions() implements LeaderQuery<Boolean> {
    @Override
    public Boolean of(LeaderReplica led) {
      return led.partitions().iterator().hasNext();
    }
  }

  @JsonTypeName("consumer_groups")
  record ConsumerGroups() implements LeaderQuery<GroupTable> {
    @Override
    public GroupTable of(LeaderReplica led) {
      return led.groups();
    }
  }

  @JsonTypeName("producers_last_used")
  record ProducersLastUsed() implements LeaderQuery<Map<Long, Long>> {
    @Override
    public Map<Long, Long> of(LeaderReplica led) {
      return led.producersLastUsedMs();
    }
  }

  @JsonTypeName("event_ids")
  record IdsBelow(PartitionId id, long endOffset) implements LeaderQuery<List<IdWindow.Snapshot>> {
    @Override
    public List<IdWindow.Snapshot> of(LeaderReplica led) {
      return led.eventIdsBelow(id, endOffset);
    }
  }

  @JsonTypeName("size_from_offset")
  record SizeFrom(PartitionId id, long offset) implements ReaderQuestion<Long> {
    @Override
    public Long of(LeaderReplica led) throws IOException {
      return led.reader().sizeBytesFrom(id.topicId(), id.partition(), offset);
    }
  }

  @JsonTypeName("offset_for_timestamp")
  record OffsetAt(PartitionId id, long timestampMs) implements ReaderQuestion<OffsetLookup> {
    @Override
    public OffsetLookup of(LeaderReplica led) throws IOException {
      return led.reader().offsetForTimestamp(id.topicId(), id.partition(), timestampMs);
    }
  }

  @JsonTypeName("latest_timestamp")
  record LatestTime(PartitionId id) implements ReaderQuestion<OffsetLookup> {
    @Override
    public OffsetLookup of(LeaderReplica led) throws IOException {
      return led.reader().offsetOfMaxTimestamp(id.topicId(), id.partition());
    }
  }

  @JsonTypeName("approximate_offset")
  record OffsetNear(PartitionId id, long timestampMs) implements ReaderQuestion<OptionalLong> {
    @Override
    public OptionalLong of(LeaderReplica led) throws IOException {
      return led.reader().approximateOffset(id.topicId(), id.partition(), timestampMs);
    }
  }

  @JsonTypeName("first_timestamp")
  record FirstTime(PartitionId id, long offset) implements ReaderQuestion<OptionalLong> {
    @Override
    public OptionalLong of(LeaderReplica led) throws IOException {
      return led.reader().firstTimestampMs(id.topicId(), id.partition(), offset);
    }
  }

  @JsonTypeName("list_segments")
  record SegmentsOf(PartitionId id) implements ReaderQuestion<List<SegmentSummary>> {
    @Override
    public List<SegmentSummary> of(LeaderReplica led) {
      return led.reader().segments(id.topicId(), id.partition());
    }
  }

  @JsonTypeName("corrupt_range")
  record DamageAt(PartitionId id, long offset)
      implements ReaderQuestion<Optional<PartitionReader.Range>> {
    @Override
    public Optional<PartitionReader.Range> of(LeaderReplica led) {
      return led.reader().corruptRangeAt(id.topicId(), id.partition(), offset);
    }
  }
}
