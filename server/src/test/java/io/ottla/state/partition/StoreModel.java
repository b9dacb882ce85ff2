package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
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

/** What a store should hold after some entries: plain lists. */
final class StoreModel {
  private final Set<Long> expired = new HashSet<>();
  private final Map<PartitionId, Contents> partitions = new HashMap<>();

  private final class Contents {
    private final String topicName;
    private PartitionConfig config;
    private long startOffset;

    /** By offset; null where compaction removed the record. */
    private final List<String> values = new ArrayList<>();

    private final Map<Sequence, SequenceProgress> sequences = new HashMap<>();

    /** By producer: the highest sequence that is forgotten. */
    private final Map<Long, Long> floors = new HashMap<>();

    private record Sequence(long producerId, long number) {
      static Sequence of(SequenceDedupToken claim) {
        return new Sequence(claim.producer().producerId(), claim.sequence());
      }
    }

    /** Few enough sequences that none is forgotten but by a command. */
    private CommandResult refusal(SequenceDedupToken claim) {
      if (expired.contains(claim.producer().producerId())) {
        return CommandResult.PRODUCER_EXPIRED;
      }
      SequenceProgress progress = sequences.get(Sequence.of(claim));
      long floor = floors.getOrDefault(claim.producer().producerId(), -1L);
      if (progress == null && claim.sequence() <= floor) {
        return CommandResult.SEQUENCE_TOO_OLD;
      }
      if (progress == null) {
        return claim.before().line() < 0 ? null : CommandResult.SEQUENCE_TOO_OLD;
      }
      return progress.mark().equals(claim.before()) ? null : new CommandResult.Known(progress);
    }

    private void remember(SequenceDedupToken claim, long baseOffset, int count) {
      SequenceProgress before = sequences.get(Sequence.of(claim));
      boolean first = before == null;
      sequences.put(
          Sequence.of(claim),
          new SequenceProgress(
              claim.after(),
              first ? baseOffset : before.firstOffset(),
              baseOffset + count - 1,
              (first ? 0 : before.count()) + count,
              first ? claim.timestampMs() : before.timestampMs()));
    }

    private void shorten(int keep) {
      Map<Long, TreeSet<Long>> numbers = new HashMap<>();
      sequences
          .keySet()
          .forEach(
              s -> numbers.computeIfAbsent(s.producerId(), _ -> new TreeSet<>()).add(s.number()));
      numbers.forEach(
          (producerId, all) -> {
            while (all.size() > keep) {
              long lowest = all.pollFirst();
              sequences.remove(new Sequence(producerId, lowest));
              floors.put(producerId, lowest);
            }
          });
    }

    Contents(String topicName, PartitionConfig config) {
      this.topicName = topicName;
      this.config = config;
    }
  }

  /** What is remembered of some sequence of the partition. */
  Optional<SequenceProgress> progress(PartitionId id, long producerId, long sequence) {
    Contents contents = partitions.get(id);
    return contents == null
        ? Optional.empty()
        : Optional.ofNullable(contents.sequences.get(new Contents.Sequence(producerId, sequence)));
  }

  private CommandResult expire(DataCommand.ExpireProducers expire) {
    expired.addAll(expire.producerIds());
    for (Contents contents : partitions.values()) {
      contents.sequences.keySet().removeIf(s -> expired.contains(s.producerId()));
      contents.floors.keySet().removeAll(expired);
    }
    return CommandResult.DONE;
  }

  private CommandResult shorten(DataCommand.ShortenProducers shorten) {
    assertThat(shorten.usedBeforeMs()).as("everybody's").isEqualTo(Long.MAX_VALUE);
    partitions.values().forEach(contents -> contents.shorten(shorten.keep()));
    return CommandResult.DONE;
  }

  long endOffset(PartitionId id) {
    return partitions.containsKey(id) ? partitions.get(id).values.size() : 0;
  }

  /**
   * Applies the entry and says what the store should answer.
   *
   * @param answered by a replica: the model does not know which segments there are, so it believes
   *     whether a compaction was possible
   */
  List<CommandResult> apply(Entry entry, List<CommandResult> answered) throws IOException {
    List<CommandResult> results = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(entry.payload())) {
      results.add(
          switch (command) {
            case DataCommand.OfTransaction _, DataCommand.SplitGroup _, DataCommand.DropSeeds _ ->
                throw new IllegalArgumentException("see StoreTransactionsTest");
            case DataCommand.Compact compact -> compact(compact, answered.get(results.size()));
            case DataCommand.ExpireProducers expire -> expire(expire);
            case DataCommand.ShortenProducers shorten -> shorten(shorten);
            case DataCommand.ForgetKafkaProducers forget -> CommandResult.DONE;
            case DataCommand.OfPartition ofPartition -> apply(ofPartition);
          });
    }
    return results;
  }

  private CommandResult compact(DataCommand.Compact compact, CommandResult answered) {
    Contents contents = partitions.get(new PartitionId(compact.topicId(), compact.partition()));
    if (contents == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    if (!contents.config.compacted() || !answered.equals(CommandResult.DONE)) {
      return CommandResult.NOT_COMPACTED;
    }
    long end = compact.compaction().nextOffset();
    for (long offset = compact.compaction().firstBaseOffset(); offset < end; offset++) {
      if (!keeps(offset)) {
        contents.values.set((int) offset, null);
      }
    }
    return answered;
  }

  /** What the compactions of these tests keep. */
  static boolean keeps(long offset) {
    return offset % 3 != 1;
  }

  private CommandResult apply(DataCommand.OfPartition command) throws IOException {
    PartitionId id = new PartitionId(command.topicId(), command.partition());
    Contents contents = partitions.get(id);
    switch (command) {
      case DataCommand.RestoreIds _ -> throw new AssertionError("StoreIdsTest has a model of ids");
      case DataCommand.OfQueue _ -> throw new AssertionError("QueueModel has a model of queues");
      case DataCommand.CreatePartition create ->
          partitions.putIfAbsent(id, new Contents(create.topicName(), create.config()));
      case DataCommand.RestorePartition restore -> {
        if (contents == null) {
          Contents restored = new Contents(restore.topicName(), restore.config());
          restored.startOffset = restore.firstOffset();
          for (long offset = 0; offset < restore.firstOffset(); offset++) {
            restored.values.add(null);
          }
          partitions.put(id, restored);
        }
      }
      case DataCommand.AppendAt append -> {
        if (contents != null) {
          return appendAt(contents, append);
        }
      }
      case DataCommand.DropPartition drop -> partitions.remove(id);
      case DataCommand.Append append -> {
        if (contents != null) {
          long baseOffset = contents.values.size();
          Optional<SequenceDedupToken> claimed = append.claim().map(SequenceDedupToken.class::cast);
          CommandResult refusal = claimed.map(contents::refusal).orElse(null);
          if (refusal != null) {
            return refusal;
          }
          int count = RecordBatch.wrap(append.batch()).recordCount();
          claimed.ifPresent(claim -> contents.remember(claim, baseOffset, count));
          for (StoredRecord record : RecordBatch.wrap(append.batch()).records()) {
            contents.values.add(text(record));
          }
          return new CommandResult.Appended(baseOffset);
        }
      }
      case DataCommand.AlterPartition alter -> {
        if (contents != null) {
          contents.config = alter.config();
        }
      }
      case DataCommand.TrimFront trim -> {
        if (contents != null) {
          long front = Math.min(trim.newStartOffset(), contents.values.size());
          contents.startOffset = Math.max(contents.startOffset, front);
        }
      }
      case DataCommand.Compact compact -> throw new AssertionError("see compact");
    }
    boolean needsIt =
        !(command instanceof DataCommand.CreatePartition
            || command instanceof DataCommand.RestorePartition
            || command instanceof DataCommand.DropPartition);
    return contents == null && needsIt ? CommandResult.NO_SUCH_PARTITION : CommandResult.DONE;
  }

  private static CommandResult appendAt(Contents contents, DataCommand.AppendAt append)
      throws IOException {
    long endOffset = contents.values.size();
    if (endOffset < append.baseOffset()) {
      return CommandResult.offsetsMissing(endOffset);
    }
    if (endOffset == append.baseOffset()) {
      for (StoredRecord record : RecordBatch.wrap(append.batch()).records()) {
        contents.values.add(text(record));
      }
    }
    return new CommandResult.Appended(append.baseOffset());
  }

  /** Reads everything through the store's reader. */
  void check(DataGroupStateMachine store, String hint) throws IOException {
    Set<PartitionId> there = new HashSet<>();
    for (PartitionReplica replica : store.partitions()) {
      PartitionId id = new PartitionId(replica.topicId(), replica.partition());
      there.add(id);
      Contents contents = partitions.get(id);
      assertThat(contents).as(hint).isNotNull();
      assertThat(replica.topicName()).as(hint).isEqualTo(contents.topicName);
      assertThat(replica.config()).as(hint).isEqualTo(contents.config);
      assertThat(replica.startOffset()).as(hint).isEqualTo(contents.startOffset);
      assertThat(replica.endOffset()).as(hint).isEqualTo(contents.values.size());
      int start = (int) contents.startOffset;
      assertThat(readAll(store.reader(), id, start))
          .as(hint)
          .isEqualTo(
              contents.values.subList(start, contents.values.size()).stream()
                  .filter(Objects::nonNull)
                  .toList());
    }
    assertThat(there).as(hint).isEqualTo(partitions.keySet());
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
        for (StoredRecord record : batch.records()) {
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
