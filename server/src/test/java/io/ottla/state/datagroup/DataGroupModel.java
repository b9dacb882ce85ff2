package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** In-memory reference model of a {@link DataGroupStateMachine}. */
final class DataGroupModel {
  private final Set<Long> expiredProducers = new HashSet<>();
  private final Map<PartitionId, PartitionState> partitions = new HashMap<>();

  private final class PartitionState {
    private final String topicName;
    private PartitionConfig config;
    private long startOffset;

    /** Record values by offset; null where there is no record, as after compaction. */
    private final List<String> values = new ArrayList<>();

    private final Map<Sequence, SequenceProgress> sequences = new HashMap<>();

    /** The highest evicted sequence, by producer id. */
    private final Map<Long, Long> maxEvictedSequences = new HashMap<>();

    private record Sequence(long producerId, long number) {
      static Sequence of(SequenceDedupToken token) {
        return new Sequence(token.producer().producerId(), token.sequence());
      }
    }

    /**
     * Returns the result for a duplicate or rejected token, or null if the batch is to be appended.
     * Assumes that the sequence window never fills up, so that only commands evict sequences.
     */
    private CommandResult checkSequence(SequenceDedupToken token) {
      if (expiredProducers.contains(token.producer().producerId())) {
        return CommandResult.PRODUCER_EXPIRED;
      }
      SequenceProgress progress = sequences.get(Sequence.of(token));
      long maxEvicted = maxEvictedSequences.getOrDefault(token.producer().producerId(), -1L);
      if (progress == null && token.sequence() <= maxEvicted) {
        return CommandResult.SEQUENCE_TOO_OLD;
      }
      if (progress == null) {
        return token.before().line() < 0 ? null : CommandResult.SEQUENCE_TOO_OLD;
      }
      return progress.mark().equals(token.before())
          ? null
          : new CommandResult.SequenceExists(progress);
    }

    private void recordAppend(SequenceDedupToken token, long baseOffset, int count) {
      SequenceProgress before = sequences.get(Sequence.of(token));
      boolean first = before == null;
      sequences.put(
          Sequence.of(token),
          new SequenceProgress(
              token.after(),
              first ? baseOffset : before.firstOffset(),
              baseOffset + count - 1,
              (first ? 0 : before.count()) + count,
              first ? token.timestampMs() : before.timestampMs(),
              token.partitioning().count()));
    }

    private void evictSequences(int retainCount) {
      Map<Long, TreeSet<Long>> numbers = new HashMap<>();
      sequences
          .keySet()
          .forEach(
              s -> numbers.computeIfAbsent(s.producerId(), _ -> new TreeSet<>()).add(s.number()));
      numbers.forEach((producerId, producerSequences) -> {
        while (producerSequences.size() > retainCount) {
          long lowest = producerSequences.pollFirst();
          sequences.remove(new Sequence(producerId, lowest));
          maxEvictedSequences.put(producerId, lowest);
        }
      });
    }

    PartitionState(String topicName, PartitionConfig config) {
      this.topicName = topicName;
      this.config = config;
    }
  }

  /**
   * Returns the progress of a producer's sequence in a partition, or empty if it is not tracked.
   */
  Optional<SequenceProgress> progress(PartitionId id, long producerId, long sequence) {
    PartitionState state = partitions.get(id);
    return state == null
        ? Optional.empty()
        : Optional.ofNullable(
            state.sequences.get(new PartitionState.Sequence(producerId, sequence)));
  }

  private CommandResult expire(DataCommand.ExpireProducers expire) {
    expiredProducers.addAll(expire.producerIds());
    for (PartitionState state : partitions.values()) {
      state.sequences.keySet().removeIf(s -> expiredProducers.contains(s.producerId()));
      state.maxEvictedSequences.keySet().removeAll(expiredProducers);
    }
    return CommandResult.DONE;
  }

  private CommandResult evictSequences(DataCommand.EvictSequences eviction) {
    assertThat(eviction.idleBeforeMs()).as("evicts from all producers").isEqualTo(Long.MAX_VALUE);
    partitions.values().forEach(state -> state.evictSequences(eviction.keepCount()));
    return CommandResult.DONE;
  }

  long endOffset(PartitionId id) {
    return partitions.containsKey(id) ? partitions.get(id).values.size() : 0;
  }

  /**
   * Applies the entry and returns the expected results.
   *
   * @param actual the results from a real replica. The model does not track segments, so it relies
   *     on them to determine whether a compaction was possible
   */
  List<CommandResult> apply(Entry entry, List<CommandResult> actual) throws IOException {
    List<CommandResult> results = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(entry.payload())) {
      results.add(
          switch (command) {
            case DataCommand.FenceAppends _ -> throw new AssertionError("fences are not modeled");
            case DataCommand.ExpireIds _ -> throw new AssertionError("see IdModelTest");
            case DataCommand.OfTransaction _,
                DataCommand.SplitGroup _,
                DataCommand.DigestState _,
                DataCommand.ForgetErasures _,
                DataCommand.SetLimits _,
                DataCommand.DropSplitCheckpoints _ ->
                throw new IllegalArgumentException("transactions and splits are not modeled");
            case DataCommand.ExpireRecords expire -> apply(expire.trim());
            case DataCommand.Compact compact -> compact(compact, actual.get(results.size()));
            case DataCommand.ExpireProducers expire -> expire(expire);
            case DataCommand.EvictSequences eviction -> evictSequences(eviction);
            case DataCommand.ExpireIdleProducers _, DataCommand.Padding _ -> CommandResult.DONE;
            case DataCommand.OfPartition ofPartition -> apply(ofPartition);
          });
    }
    return results;
  }

  private CommandResult compact(DataCommand.Compact compact, CommandResult actual) {
    PartitionState state = partitions.get(new PartitionId(compact.topicId(), compact.partition()));
    if (state == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    if (!state.config.compacted() || !actual.equals(CommandResult.DONE)) {
      return CommandResult.NOT_COMPACTED;
    }
    long end = compact.compaction().nextOffset();
    for (long offset = compact.compaction().firstBaseOffset(); offset < end; offset++) {
      if (!survivesCompaction(offset)) {
        state.values.set((int) offset, null);
      }
    }
    return actual;
  }

  /** Returns whether the compactions in these tests retain the offset. */
  static boolean survivesCompaction(long offset) {
    return offset % 3 != 1;
  }

  private CommandResult apply(DataCommand.OfPartition command) throws IOException {
    PartitionId id = new PartitionId(command.topicId(), command.partition());
    PartitionState state = partitions.get(id);
    switch (command) {
      case DataCommand.FencePartitionCount _ ->
          throw new IllegalArgumentException("event ids are not modeled");
      case DataCommand.RestoreIds _, DataCommand.RestoreIdRecords _ ->
          throw new AssertionError("event ids are not modeled");
      case DataCommand.OfQueue _, DataCommand.LogAttempt _ ->
          throw new AssertionError("queues are not modeled; see QueueModel");
      case DataCommand.CreatePartition create ->
          partitions.putIfAbsent(id, new PartitionState(create.topicName(), create.config()));
      case DataCommand.RestorePartition restore -> {
        if (state == null) {
          PartitionState restored = new PartitionState(restore.topicName(), restore.config());
          restored.startOffset = restore.firstOffset();
          for (long offset = 0; offset < restore.firstOffset(); offset++) {
            restored.values.add(null);
          }
          partitions.put(id, restored);
        }
      }
      case DataCommand.AppendAt append -> {
        if (state != null) {
          return appendAt(state, append);
        }
      }
      case DataCommand.DropPartition drop -> partitions.remove(id);
      case DataCommand.Append append -> {
        if (state != null) {
          return append(state, append);
        }
      }
      case DataCommand.AlterPartition alter -> {
        if (state != null) {
          state.config = alter.config();
        }
      }
      case DataCommand.AdvanceLogStartOffset trim -> {
        if (state != null) {
          long newStartOffset = Math.min(trim.newStartOffset(), state.values.size());
          state.startOffset = Math.max(state.startOffset, newStartOffset);
        }
      }
      case DataCommand.OfSegments _, DataCommand.CompleteCompaction _ ->
          throw new AssertionError("segments are not modeled");
    }
    boolean requiresPartition =
        !(command instanceof DataCommand.CreatePartition
            || command instanceof DataCommand.RestorePartition
            || command instanceof DataCommand.DropPartition);
    return state == null && requiresPartition
        ? CommandResult.NO_SUCH_PARTITION
        : CommandResult.DONE;
  }

  private static CommandResult append(PartitionState state, DataCommand.Append append)
      throws IOException {
    long baseOffset = state.values.size();
    Optional<SequenceDedupToken> dedupToken =
        append.dedupToken().map(SequenceDedupToken.class::cast);
    CommandResult rejection = dedupToken.map(state::checkSequence).orElse(null);
    if (rejection != null) {
      return rejection;
    }
    int count = RecordBatch.wrap(append.batch()).recordCount();
    dedupToken.ifPresent(token -> state.recordAppend(token, baseOffset, count));
    for (StoredRecord record : TestRecords.of(RecordBatch.wrap(append.batch()))) {
      state.values.add(text(record));
    }
    return new CommandResult.Appended(baseOffset);
  }

  private static CommandResult appendAt(PartitionState state, DataCommand.AppendAt append)
      throws IOException {
    long endOffset = state.values.size();
    if (endOffset < append.baseOffset()) {
      return CommandResult.offsetGap(endOffset);
    }
    if (endOffset == append.baseOffset()) {
      for (StoredRecord record : TestRecords.of(RecordBatch.wrap(append.batch()))) {
        state.values.add(text(record));
      }
    }
    return new CommandResult.Appended(append.baseOffset());
  }

  /** Asserts that the state machine has exactly the partitions and records of the model. */
  void assertMatches(DataGroupStateMachine stateMachine, String description) throws IOException {
    Set<PartitionId> actualIds = new HashSet<>();
    for (PartitionReplica replica : stateMachine.partitions()) {
      PartitionId id = new PartitionId(replica.topicId(), replica.partition());
      actualIds.add(id);
      PartitionState state = partitions.get(id);
      assertThat(state).as(description).isNotNull();
      assertThat(replica.topicName()).as(description).isEqualTo(state.topicName);
      assertThat(replica.config()).as(description).isEqualTo(state.config);
      assertThat(replica.startOffset()).as(description).isEqualTo(state.startOffset);
      assertThat(replica.endOffset()).as(description).isEqualTo(state.values.size());
      int start = (int) state.startOffset;
      assertThat(readAll(stateMachine.reader(), id, start))
          .as(description)
          .isEqualTo(
              state.values.subList(start, state.values.size()).stream()
                  .filter(Objects::nonNull)
                  .toList());
    }
    assertThat(actualIds).as(description).isEqualTo(partitions.keySet());
  }

  private static List<String> readAll(PartitionReader reader, PartitionId id, long startOffset)
      throws IOException {
    List<String> values = new ArrayList<>();
    long offset = startOffset;
    while (true) {
      PartitionRead read = reader.read(id.topicId(), id.partition(), offset, 500);
      PartitionRead.Batches batches = (PartitionRead.Batches) read;
      if (!batches.bytes().hasRemaining()) {
        return values;
      }
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          if (record.offset() >= offset) {
            values.add(text(record));
          }
        }
        offset = batch.nextOffset();
      }
    }
  }

  private static String text(StoredRecord record) {
    return StandardCharsets.UTF_8.decode(record.value().duplicate()).toString();
  }
}
