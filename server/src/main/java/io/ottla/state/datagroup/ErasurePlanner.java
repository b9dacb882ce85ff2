package io.ottla.state.datagroup;

import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.ErasureBound;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.KeyDigests;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Plans the next step of all running erasures by key in one partition, by scanning its log. Single
 * use; not thread-safe. It changes no replicated state, so any thread may run it.
 *
 * <p>A step covers one <i>run</i>: a segment, the parts into which a recall has divided one, or
 * local segments that together are no larger and span no more time than one may. It is the run at
 * which the oldest erasure continues, and all other erasures that have got that far take part.
 * Erasures that are requested meanwhile thus share the next pass, and delay no older one.
 *
 * <p>Invariant: a step advances an erasure only over offsets that it has read, and removes all
 * records with its keys among them, including aborted ones. That holds for a step of a deposed
 * leader too, because committed records never reappear.
 *
 * <p>A step indexes at most 60,000 keys.
 */
public final class ErasurePlanner {
  private static final int READ_BYTES = 1 << 20;

  /** Bounds the memory of a step. Further erasures wait for the next pass. */
  private static final int MAX_KEYS = 50_000;

  /**
   * A local run of this many segments is merged even if it has none of the keys. Each erasure may
   * close a small segment, so they would otherwise use up the limit on segments.
   */
  private static final int MIN_SEGMENTS_TO_MERGE = 3;

  private final PartitionReplica replica;
  private final ToIntFunction<ByteBuffer> schemaIds;
  private final Function<ByteBuffer, List<ByteBuffer>> texts;
  private final Run run;
  private final List<Target> targets;

  /** The erasures that have each digest, oldest first, by salt. */
  private final Map<UUID, Map<KeyDigests.Digest, List<Target>>> byDigest = new HashMap<>();

  private final Map<UUID, Long> erasedEvents = new HashMap<>();
  private final Map<UUID, BitSet> matchedKeys = new HashMap<>();

  /** The first offset of a retained, committed key with each schema id. */
  private final Map<Integer, Long> firstOffsets = new HashMap<>();

  /** The erasures that have the text of a retained, committed key. */
  private final Set<UUID> withRetainedText = new HashSet<>();

  private final RetainedOffsets.Builder retained;
  private boolean hasMatch;

  /** The offset after that of the last removed record. */
  private long removedTo;

  /**
   * An erasure's unfinished work in a partition. Immutable.
   *
   * @param fromOffset the first offset to examine
   * @param endOffset the exclusive end
   */
  public record Target(
      UUID id, KeyDigests keys, List<Integer> keySchemaIds, long fromOffset, long endOffset) {
    /** Returns the work from an offset on. It is finished if that is not below the end offset. */
    public Target from(long offset) {
      return new Target(id, keys, keySchemaIds, Math.max(fromOffset, offset), endOffset);
    }
  }

  /**
   * Segments that are rewritten together. Immutable.
   *
   * @param firstOffset the first offset that has not been deleted
   * @param isActive whether this is the active segment
   */
  public record Run(
      List<SegmentSummary> segments, long firstOffset, long nextOffset, boolean isActive) {}

  /** What the leader must do next. Immutable. */
  public sealed interface Step {
    /** The run has none of the keys. */
    record Advance(DataCommand.AdvanceErasures command) implements Step {}

    /** The run has some of the keys or is to be merged, and can be rewritten. */
    record Rewrite(DataCommand.EraseRecords command) implements Step {}

    /** The active segment has one of the keys. */
    record Roll(DataCommand.RollSegment command) implements Step {}

    /** The run has one of the keys, and is at least partly offloaded. */
    record Recall(long firstOffset, long nextOffset) implements Step {}

    /** The run is closed, but has an open transaction. */
    record AwaitTransaction() implements Step {}
  }

  private ErasurePlanner(
      PartitionReplica replica,
      ToIntFunction<ByteBuffer> schemaIds,
      Function<ByteBuffer, List<ByteBuffer>> texts,
      Run run,
      List<Target> targets) {
    this.replica = replica;
    this.schemaIds = schemaIds;
    this.texts = texts;
    this.run = run;
    this.targets = targets;
    this.retained = new RetainedOffsets.Builder(run.firstOffset());
    for (Target target : targets) {
      var ofSalt = byDigest.computeIfAbsent(target.keys().salt(), _ -> new HashMap<>());
      for (KeyDigests.Digest digest : target.keys().digests()) {
        ofSalt.computeIfAbsent(digest, _ -> new ArrayList<>(1)).add(target);
      }
    }
  }

  /**
   * Returns the work that remains in a partition, in the order of the erasures.
   *
   * @param running erasures of the partition's topic, oldest first
   */
  public static List<Target> targetsOf(
      LeaderReplica group, PartitionReplica replica, List<Erasure> running) {
    List<Target> targets = new ArrayList<>();
    for (Erasure erasure : running) {
      long fromOffset = fromOffset(group, replica, erasure.id());
      long endOffset = endOffset(replica, erasure.bound());
      if (fromOffset < endOffset) {
        targets.add(
            new Target(
                erasure.id(), erasure.keys(), erasure.keySchemaIds(), fromOffset, endOffset));
      }
    }
    return targets;
  }

  /** Returns the offset at which an erasure continues in a partition. */
  public static long fromOffset(LeaderReplica group, PartitionReplica replica, UUID erasureId) {
    return Math.max(
        group.erasures().progress(replica.id(), erasureId).nextOffset(), replica.startOffset());
  }

  /** Returns the exclusive end of an erasure in a partition. */
  public static long endOffset(PartitionReplica replica, ErasureBound bound) {
    return bound.endOffset(replica.partition(), replica.endOffset(), replica.log().epochs());
  }

  /**
   * Returns the run that begins with the segment of an offset. The parts of a recalled segment are
   * recognized by their equal append times.
   */
  public static Run runAt(PartitionReplica replica, long offset) {
    long endOffset = replica.endOffset();
    List<SegmentSummary> segments = replica.log().segments(offset, Long.MAX_VALUE);
    SegmentSummary first = segments.getFirst();
    long firstOffset = Math.max(first.baseOffset(), replica.startOffset());
    if (segments.size() == 1) {
      return new Run(segments, firstOffset, endOffset, true);
    }
    int count = 1;
    long sizeBytes = first.sizeBytes();
    while (count < segments.size() - 1) {
      SegmentSummary next = segments.get(count);
      sizeBytes += next.sizeBytes();
      long nextOffset = segments.get(count + 1).baseOffset();
      boolean isPart =
          next.firstAppendTimeMs() == first.firstAppendTimeMs()
              && next.lastAppendTimeMs() == first.lastAppendTimeMs();
      if (!(isPart || canMerge(replica, first, next, nextOffset))
          || sizeBytes > replica.config().segmentBytes()
          || nextOffset - firstOffset > Integer.MAX_VALUE) {
        break;
      }
      count++;
    }
    return new Run(
        List.copyOf(segments.subList(0, count)),
        firstOffset,
        segments.get(count).baseOffset(),
        false);
  }

  /**
   * Returns whether the segments from one to another may become one, if their size permits. That
   * must not postpone retention by more than a segment's age. Compaction merges segments itself.
   */
  private static boolean canMerge(
      PartitionReplica replica, SegmentSummary first, SegmentSummary last, long nextOffset) {
    return !replica.config().compacted()
        && last.lastAppendTimeMs() - first.firstAppendTimeMs() <= replica.config().segmentMs()
        && nextOffset <= replica.lastStableOffset()
        && !replica.hasOffloaded(first.baseOffset(), nextOffset);
  }

  /**
   * Plans the next step. Blocks while it reads a run, from the disk or from the bucket.
   *
   * @param schemaIds returns the encoding of a key, as in {@link Erasure#keySchemaIds}
   * @param texts returns the texts by which a read may find an encoded key
   * @param targets at least one, oldest first
   * @throws CorruptBatchException if a batch is corrupt or cannot be decoded
   */
  public static Step nextStep(
      PartitionReplica replica,
      ToIntFunction<ByteBuffer> schemaIds,
      Function<ByteBuffer, List<ByteBuffer>> texts,
      List<Target> targets)
      throws IOException {
    long fromOffset = targets.getFirst().fromOffset();
    Run run = runAt(replica, fromOffset);
    if (!run.isActive() && run.nextOffset() > replica.lastStableOffset()) {
      return new Step.AwaitTransaction();
    }
    List<Target> included = new ArrayList<>();
    int keyCount = 0;
    for (Target target : targets) {
      if (keyCount < MAX_KEYS
          && target.fromOffset() >= fromOffset
          && target.fromOffset() < run.nextOffset()) {
        included.add(target);
        keyCount += target.keys().size();
      }
    }
    return new ErasurePlanner(replica, schemaIds, texts, run, included)
        .plan(Math.max(fromOffset, run.firstOffset()));
  }

  private Step plan(long fromOffset) throws IOException {
    boolean isOffloaded = replica.hasOffloaded(run.firstOffset(), run.nextOffset());
    long endOffset = targets.stream().mapToLong(Target::endOffset).max().orElse(fromOffset);
    long scannedTo =
        scan(fromOffset, Math.min(endOffset, run.nextOffset()), run.isActive() || isOffloaded);
    UUID topicId = replica.topicId();
    int partition = replica.partition();
    if (!hasMatch && (isOffloaded || run.segments().size() < MIN_SEGMENTS_TO_MERGE)) {
      return new Step.Advance(
          new DataCommand.AdvanceErasures(topicId, partition, progressUpTo(scannedTo)));
    }
    if (run.isActive()) {
      long baseOffset = run.segments().getFirst().baseOffset();
      return new Step.Roll(new DataCommand.RollSegment(topicId, partition, baseOffset));
    }
    if (isOffloaded) {
      return new Step.Recall(run.firstOffset(), run.nextOffset());
    }
    var erasure =
        SegmentErasure.of(run.segments(), run.firstOffset(), run.nextOffset(), retained.build());
    return new Step.Rewrite(
        new DataCommand.EraseRecords(topicId, partition, erasure, progressUpTo(scannedTo)));
  }

  /**
   * Marks the records in {@code [fromOffset, endOffset)} as retained or removed. Returns the offset
   * up to which it has done so, which is lower if one command cannot describe all removals.
   */
  private long scan(long fromOffset, long endOffset, boolean stopsAtMatch) throws IOException {
    long offset = fromOffset;
    while (offset < endOffset && !(stopsAtMatch && hasMatch)) {
      if (!(replica.log().read(offset, READ_BYTES) instanceof ReadResult.Batches read)
          || !read.bytes().hasRemaining()) {
        throw new IOException("offset is no longer available: offset=" + offset);
      }
      Predicate<RecordBatch> isAborted = replica.log().reader().findAborted(read.bytes());
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        if (batch.baseOffset() >= endOffset) {
          break;
        }
        RecordScanner records = batch.scanner();
        while (records.next()) {
          if (records.offset() >= offset
              && records.offset() < endOffset
              && !mark(records, isAborted.test(batch))) {
            return records.offset();
          }
        }
        offset = batch.nextOffset();
      }
    }
    return Math.min(offset, endOffset);
  }

  /** Returns false if the current record must be removed, but the command has no space for that. */
  private boolean mark(RecordScanner record, boolean isAborted) {
    if (hasMatch && record.offset() > removedTo) {
      retained.retain(removedTo); // Queues count the removed offsets, so these must exclude gaps.
    }
    ByteBuffer key = record.hasKey() ? record.key() : null;
    List<Match> erasures = key == null ? List.of() : findErasures(key, record.offset());
    if (erasures.isEmpty()) {
      if (key != null && !isAborted) {
        firstOffsets.putIfAbsent(schemaIds.applyAsInt(key), record.offset());
        for (ByteBuffer text : texts.apply(key)) {
          findErasures(text, record.offset()).forEach(match -> withRetainedText.add(match.id()));
        }
      }
      retained.retain(record.offset());
      return true;
    }
    if (!retained.remove(record.offset())) {
      return false;
    }
    hasMatch = true;
    removedTo = record.offset() + 1;
    if (!isAborted) {
      erasedEvents.merge(erasures.getFirst().id(), 1L, Long::sum);
      erasures.forEach(match -> matchedKeysOf(match.id()).set(match.keyIndex()));
    }
    return true;
  }

  private BitSet matchedKeysOf(UUID erasureId) {
    return matchedKeys.computeIfAbsent(erasureId, _ -> new BitSet());
  }

  /** An erasure, and the index of one of its keys. */
  private record Match(UUID id, int keyIndex) {}

  /** Returns the erasures that cover a key at an offset. */
  private List<Match> findErasures(ByteBuffer key, long offset) {
    List<Match> found = new ArrayList<>();
    for (var ofSalt : byDigest.entrySet()) {
      KeyDigests.Digest digest = KeyDigests.digest(ofSalt.getKey(), key);
      for (Target target : ofSalt.getValue().getOrDefault(digest, List.of())) {
        if (offset < target.endOffset()) {
          found.add(new Match(target.id(), target.keys().indexOf(digest)));
        }
      }
    }
    return found;
  }

  private Map<UUID, ErasureProgress> progressUpTo(long offset) {
    Map<UUID, ErasureProgress> progress = new HashMap<>();
    for (Target target : targets) {
      long fromOffset = target.fromOffset() > replica.startOffset() ? target.fromOffset() : 0;
      replica.matchedKeys().add(target.id(), fromOffset, offset, matchedKeysOf(target.id()));
      Map<Integer, Long> others = new HashMap<>(firstOffsets);
      target.keySchemaIds().forEach(others::remove);
      progress.put(
          target.id(),
          new ErasureProgress(
              Math.min(offset, target.endOffset()),
              erasedEvents.getOrDefault(target.id(), 0L),
              withRetainedText.contains(target.id())
                  || others.values().stream().anyMatch(first -> first < target.endOffset()),
              0));
    }
    return progress;
  }
}
