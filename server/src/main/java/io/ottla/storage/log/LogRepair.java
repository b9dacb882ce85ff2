package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentChecker;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects corrupt batches in a log and replaces them with copies from other replicas. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * Only bytes that do not form an intact batch are overwritten. The replacement is the batch at the
 * same position of the same file on another replica, and its checksum, base offset and leader epoch
 * are verified. Segment files are byte-identical on all replicas, so a repair restores the original
 * bytes.
 *
 * <h2>Threads</h2>
 *
 * Any thread may repair below the published end offset while the apply thread appends, trims or
 * compacts. A concurrent reader sees the corrupt bytes, the repaired bytes, or a mixture that fails
 * the checksum. Concurrent repairs of the same range are coalesced, and no lock is held. Two
 * replicas may repair from each other at the same time, because each serves only verified batches.
 *
 * <h2>Failure</h2>
 *
 * A failed write or fsync leaves the segment file in an unknown state, and the next checkpoint
 * fails.
 */
public final class LogRepair {
  private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

  /**
   * The maximum number of bytes repaired per read and per chunk. Limits how long a reader is
   * blocked.
   */
  static final long MAX_REPAIR_BYTES = 16L << 20;

  private final Supplier<SegmentList> liveSegments;
  private final Supplier<List<Segment>> segmentsOnDisk;
  private final Supplier<List<AbortIndex>> abortIndexes;
  private final Supplier<BatchVerifier> batchVerifier;
  private final Map<BatchPosition, CompletableFuture<RepairProgress>> inFlightRepairs =
      new ConcurrentHashMap<>();
  private final Map<BatchPosition, CorruptRange> corruptRanges = new ConcurrentHashMap<>();
  private final Set<BatchPosition> loggedPositions = ConcurrentHashMap.newKeySet();
  private volatile RepairSource source = RepairSource.NONE;

  /** The outcome of a repair. */
  enum RepairOutcome {
    /** At least the first corrupt batch was repaired. */
    REPAIRED,
    /** No corruption was found. */
    INTACT,
    /** No reachable replica has an intact copy. */
    NO_COPY
  }

  /** An operation that reads a segment. */
  @FunctionalInterface
  interface SegmentRead<T> {
    T read() throws IOException;
  }

  /**
   * The point at which a scrub resumes. Immutable.
   *
   * @param position the position of the next batch to verify
   * @param offset the base offset of that batch
   */
  public record ScrubCursor(BatchPosition position, long offset) {}

  /**
   * The result of a scrub. Immutable.
   *
   * @param next where to resume, or empty if the scrub reached the end of the log
   * @param bytesRead the number of bytes read
   * @param corruptCount the number of corrupt ranges found
   * @param repairedCount how many of those ranges were fully repaired
   */
  public record ScrubResult(
      Optional<ScrubCursor> next, long bytesRead, int corruptCount, int repairedCount) {}

  /**
   * Creates an instance for one log.
   *
   * @param liveSegments supplies the current segments of the log
   * @param segmentsOnDisk supplies the current segments, plus obsolete ones whose files still exist
   * @param abortIndexes supplies the abort indexes whose files exist
   * @param batchVerifier supplies a verifier for the log's current epochs and start offset
   */
  LogRepair(
      Supplier<SegmentList> liveSegments,
      Supplier<List<Segment>> segmentsOnDisk,
      Supplier<List<AbortIndex>> abortIndexes,
      Supplier<BatchVerifier> batchVerifier) {
    this.liveSegments = liveSegments;
    this.segmentsOnDisk = segmentsOnDisk;
    this.abortIndexes = abortIndexes;
    this.batchVerifier = batchVerifier;
  }

  /** Sets the source of intact copies. Until it is set, corruption is detected but not repaired. */
  public void setSource(RepairSource newSource) {
    source = newSource;
  }

  RepairSource source() {
    return source;
  }

  /**
   * Returns the intact batch that starts at a position, or empty if this replica has none. Serves
   * repair requests from other replicas. For a position in an abort index, returns its entries.
   */
  public Optional<ByteBuffer> batchAt(BatchPosition position) throws IOException {
    for (Segment segment : segmentsOnDisk.get()) {
      if (isInFile(position, segment)) {
        return new SegmentChecker(segment, batchVerifier).batchAt(position.positionBytes());
      }
    }
    for (AbortIndex index : abortIndexes.get()) {
      if (position.isInAbortIndexOf(index.summary().baseOffset())) {
        return index.entriesAt(position.positionBytes());
      }
    }
    return Optional.empty();
  }

  /**
   * Computes the digest of a prefix of a segment, and records any corruption found in it. The
   * result also lists the corruption in the segment's abort index.
   *
   * @param requested the segment as another replica has it; its size is the length of the prefix
   * @return the digest, or empty if the local segment is missing or shorter
   */
  public Optional<SegmentDigest> digest(SegmentSummary requested) throws IOException {
    Segment segment = liveSegments.get().floor(requested.baseOffset());
    SegmentSummary local = segment.summary();
    if (local.baseOffset() != requested.baseOffset()
        || local.compactions() != requested.compactions()
        || local.sizeBytes() < requested.sizeBytes()) {
      return Optional.empty();
    }
    SegmentDigest digest =
        segment.isRemote()
            ? SegmentDigest.of(segment.remoteObject().orElseThrow())
            : new SegmentChecker(segment, batchVerifier).digest(requested.sizeBytes());
    digest.corruptRanges().forEach(this::recordCorruption);
    List<CorruptRange> ranges = new ArrayList<>(digest.corruptRanges());
    for (AbortIndex index : abortIndexes.get()) {
      long baseOffset = index.summary().baseOffset();
      // Compaction may have merged the segment that the index was named after into this one.
      if (baseOffset == local.baseOffset()
          || (local.baseOffset() < baseOffset && baseOffset < segment.nextOffset())) {
        index.findCorruption().ifPresent(ranges::add);
      }
    }
    if (!ranges.isEmpty()) {
      source.onCorruption();
    }
    return Optional.of(new SegmentDigest(digest.sha256(), digest.sizeBytes(), ranges));
  }

  /**
   * Returns the corrupt ranges of the current segments that have been detected but not yet
   * repaired.
   */
  public List<CorruptRange> knownCorruptRanges() {
    List<Segment> segments = liveSegments.get();
    corruptRanges
        .keySet()
        .removeIf(position -> segments.stream().noneMatch(segment -> isInFile(position, segment)));
    loggedPositions.retainAll(corruptRanges.keySet());
    return List.copyOf(corruptRanges.values());
  }

  /** Returns whether a segment or an abort index has corruption that is known, but not repaired. */
  public boolean needsRepair() {
    return !knownCorruptRanges().isEmpty()
        || abortIndexes.get().stream().anyMatch(AbortIndex::needsRepair);
  }

  /**
   * Retries the repair of all known corrupt ranges and abort indexes, and returns how many were
   * fully repaired.
   */
  public int retryRepairs() throws IOException {
    int repairedCount = 0;
    for (CorruptRange range : knownCorruptRanges()) {
      for (Segment segment : liveSegments.get()) {
        if (isInFile(range.position(), segment) && repairRange(segment, range)) {
          repairedCount++;
        }
      }
    }
    for (AbortIndex index : abortIndexes.get()) {
      if (index.needsRepair()) {
        repairedCount += index.scrub(source).repairedCount();
      }
    }
    return repairedCount;
  }

  /**
   * Verifies the batches in log order and then the abort indexes, and repairs the corrupt ones.
   * Skips offloaded segments, because every read from the bucket is billed.
   *
   * @param from where to resume, or empty to start at the beginning of the log
   * @param maxBytes the read budget; once it is used up, the scrub stops at the end of an intact
   *     batch
   */
  public ScrubResult scrub(Optional<ScrubCursor> from, long maxBytes) throws IOException {
    ScrubCounters counters = new ScrubCounters();
    for (Segment segment : liveSegments.get()) {
      SegmentSummary summary = segment.summary();
      boolean alreadyScrubbed =
          from.isPresent() && summary.baseOffset() < from.get().position().segmentBaseOffset();
      if (alreadyScrubbed || segment.isRemote()) {
        continue;
      }
      boolean resuming = from.isPresent() && from.get().position().isIn(summary);
      ScrubCursor start =
          resuming
              ? from.get()
              : new ScrubCursor(
                  new BatchPosition(summary.baseOffset(), summary.compactions(), 0),
                  summary.baseOffset());
      Optional<ScrubCursor> resumeAt = scrubSegment(segment, start, maxBytes, counters);
      if (resumeAt.isPresent()) {
        return counters.toResult(resumeAt);
      }
    }
    for (AbortIndex index : abortIndexes.get()) {
      ScrubResult result = index.scrub(source);
      counters.bytesRead += result.bytesRead();
      counters.corruptCount += result.corruptCount();
      counters.repairedCount += result.repairedCount();
    }
    return counters.toResult(Optional.empty());
  }

  /** The running totals of a scrub. Not thread-safe. */
  private static final class ScrubCounters {
    private long bytesRead;
    private int corruptCount;
    private int repairedCount;

    ScrubResult toResult(Optional<ScrubCursor> next) {
      return new ScrubResult(next, bytesRead, corruptCount, repairedCount);
    }
  }

  private Optional<ScrubCursor> scrubSegment(
      Segment segment, ScrubCursor start, long maxBytes, ScrubCounters counters)
      throws IOException {
    SegmentChecker checker = new SegmentChecker(segment, batchVerifier);
    return segment.withFile(file -> {
      SegmentVerifier verifier =
          checker.verifierAt(file, start.position().positionBytes(), start.offset());
      long lastRepairPosition = -1;
      while (verifier.next()) {
        counters.bytesRead += verifier.nextPositionBytes() - verifier.positionBytes();
        if (!verifier.isIntact()) {
          boolean isNew = verifier.positionBytes() != lastRepairPosition;
          counters.corruptCount += isNew ? 1 : 0;
          recordCorruption(verifier.corruptRange());
          if (isNew && repairRange(segment, verifier.corruptRange())) {
            counters.repairedCount++;
            lastRepairPosition = verifier.positionBytes();
            verifier = checker.verifierAt(file, verifier.positionBytes(), verifier.offset());
          }
        } else if (counters.bytesRead >= maxBytes) {
          BatchPosition next =
              new BatchPosition(
                  start.position().segmentBaseOffset(),
                  start.position().compactions(),
                  verifier.nextPositionBytes());
          return Optional.of(new ScrubCursor(next, verifier.nextOffset()));
        }
      }
      return Optional.empty();
    });
  }

  /** Returns a verifier for the log's current epochs and start offset. */
  BatchVerifier currentVerifier() {
    return batchVerifier.get();
  }

  /**
   * Runs a read operation. If it encounters corruption, attempts a repair and retries the read.
   *
   * @param maxRepairBytes the maximum number of bytes to repair; the last batch may exceed it
   * @throws CorruptBatchException if the corruption cannot be repaired, or if repaired bytes still
   *     fail verification
   */
  <T> T readWithRepair(Segment segment, long maxRepairBytes, SegmentRead<T> operation)
      throws IOException {
    Set<Long> repairedPositions = new HashSet<>();
    long remainingBytes = maxRepairBytes;
    boolean wasIntact = false;
    while (true) {
      try {
        return operation.read();
      } catch (CorruptBatchException e) {
        if (!e.hasPosition() || remainingBytes <= 0) {
          throw e;
        }
        RepairResult result = repairUpTo(segment, e.positionBytes(), remainingBytes);
        remainingBytes -= result.repairedBytes;
        boolean retry =
            switch (result.outcome) {
              case REPAIRED -> repairedPositions.add(e.positionBytes());
              case INTACT -> !wasIntact;
              case NO_COPY -> false;
            };
        if (!retry) {
          throw e;
        }
        wasIntact = result.outcome == RepairOutcome.INTACT;
      }
    }
  }

  /** Records a corrupt range, and logs it the first time it is seen. */
  void recordCorruption(CorruptRange range) {
    corruptRanges.put(range.position(), range);
    source.onCorruption();
    if (loggedPositions.add(range.position())) {
      LOG.warn(
          "corrupt batch: file={} positionBytes={} lengthBytes={} startOffset={} nextOffset={}"
              + " reason={}",
          range.file(),
          range.position().positionBytes(),
          range.lengthBytes(),
          range.startOffset(),
          range.nextOffset(),
          range.reason());
    }
  }

  /** The outcome of a repair, and the number of repaired bytes. Immutable. */
  private record RepairResult(RepairOutcome outcome, long repairedBytes) {}

  /**
   * Repairs all corruption from the preceding index entry up to and including the given position.
   */
  private RepairResult repairUpTo(Segment segment, long positionBytes, long maxBytes)
      throws IOException {
    List<CorruptRange> ranges = findCorruptionUpTo(segment, positionBytes);
    long repairedBytes = 0;
    for (CorruptRange range : ranges) {
      if (repairedBytes < maxBytes) {
        RepairProgress progress = repairCoalesced(segment, range, maxBytes - repairedBytes);
        repairedBytes += progress.positionBytes - range.position().positionBytes();
      }
    }
    RepairOutcome outcomeIfUnchanged =
        ranges.isEmpty() ? RepairOutcome.INTACT : RepairOutcome.NO_COPY;
    return new RepairResult(
        repairedBytes > 0 ? RepairOutcome.REPAIRED : outcomeIfUnchanged, repairedBytes);
  }

  /**
   * Verifies a corrupt range again and repairs all of it. Returns false if any corruption remains.
   */
  private boolean repairRange(Segment segment, CorruptRange range) throws IOException {
    long endBytes = range.position().positionBytes() + range.lengthBytes();
    long position = range.position().positionBytes();
    while (position < endBytes) {
      CorruptRange remaining = null;
      for (CorruptRange candidate : findCorruptionUpTo(segment, position)) {
        remaining =
            candidate.position().positionBytes() + candidate.lengthBytes() > position
                ? candidate
                : remaining;
      }
      if (remaining == null) {
        return true;
      }
      position = remaining.position().positionBytes() + remaining.lengthBytes();
      if (!repairInChunks(segment, remaining)) {
        return false;
      }
    }
    return true;
  }

  /** Repairs a newly detected range in chunks. Returns false if a chunk makes no progress. */
  private boolean repairInChunks(Segment segment, CorruptRange range) throws IOException {
    CorruptRange remaining = range;
    while (remaining.lengthBytes() > 0) {
      RepairProgress progress = repairCoalesced(segment, remaining, MAX_REPAIR_BYTES);
      if (progress.positionBytes == remaining.position().positionBytes()) {
        return false;
      }
      remaining = remainderOf(segment, remaining, progress);
    }
    return true;
  }

  /** Returns the part of a range that is still corrupt after a partial repair. */
  private static CorruptRange remainderOf(
      Segment segment, CorruptRange range, RepairProgress progress) {
    return new CorruptRange(
        range.file(),
        batchPosition(segment, progress.positionBytes),
        range.lengthBytes() - (progress.positionBytes - range.position().positionBytes()),
        progress.offset,
        range.nextOffset(),
        range.reason());
  }

  /**
   * Finds and records the corrupt ranges up to a position. If the batch at that position is intact,
   * removes it from the known ranges.
   */
  private List<CorruptRange> findCorruptionUpTo(Segment segment, long positionBytes)
      throws IOException {
    List<CorruptRange> ranges =
        new SegmentChecker(segment, batchVerifier).corruptRangesUpTo(positionBytes);
    corruptRanges.remove(batchPosition(segment, positionBytes));
    ranges.forEach(this::recordCorruption);
    return ranges;
  }

  /** The exclusive end of the repaired prefix of a range. Immutable. */
  private record RepairProgress(long positionBytes, long offset) {}

  /**
   * Repairs a range, or waits for another thread that is already repairing it. Returns the end of
   * the repaired prefix.
   */
  private RepairProgress repairCoalesced(Segment segment, CorruptRange range, long maxBytes)
      throws IOException {
    CompletableFuture<RepairProgress> future = new CompletableFuture<>();
    CompletableFuture<RepairProgress> existing =
        inFlightRepairs.putIfAbsent(range.position(), future);
    if (existing != null) {
      return existing.join();
    }
    RepairProgress progress =
        new RepairProgress(range.position().positionBytes(), range.startOffset());
    try {
      progress = overwriteFromSource(segment, range, Math.min(maxBytes, MAX_REPAIR_BYTES));
      return progress;
    } finally {
      inFlightRepairs.remove(range.position(), future);
      future.complete(progress);
    }
  }

  private RepairProgress overwriteFromSource(Segment segment, CorruptRange range, long maxBytes)
      throws IOException {
    SegmentVerifier.Bounds bounds = segment.bounds();
    long startBytes = range.position().positionBytes();
    long endBytes = startBytes + range.lengthBytes();
    long position = startBytes;
    long offset = range.startOffset();
    while (position < endBytes && position - startBytes < maxBytes) {
      long baseOffset = offset;
      long availableBytes = bounds.sizeBytes() - position;
      Optional<ByteBuffer> copy =
          source.find(
              batchPosition(segment, position),
              bytes -> isValidCopy(bytes, baseOffset, availableBytes, bounds.nextOffset()));
      if (copy.isEmpty()) {
        break;
      }
      segment.overwrite(copy.get().duplicate(), position);
      offset = RecordBatch.wrap(copy.get()).nextOffset();
      position += copy.get().remaining();
    }
    if (position > startBytes) {
      segment.flushRepairs();
      corruptRanges.remove(range.position());
      loggedPositions.remove(range.position());
      LOG.info(
          "repaired corrupt range: file={} positionBytes={} lengthBytes={} startOffset={}"
              + " nextOffset={}",
          range.file(),
          startBytes,
          position - startBytes,
          range.startOffset(),
          offset);
    }
    RepairProgress progress = new RepairProgress(position, offset);
    if (position > startBytes && position < endBytes) {
      CorruptRange remainder = remainderOf(segment, range, progress);
      corruptRanges.put(remainder.position(), remainder);
    }
    return progress;
  }

  private boolean isValidCopy(
      ByteBuffer bytes, long baseOffset, long availableBytes, long nextOffset) {
    try {
      RecordBatch batch = batchVerifier.get().verify(bytes, baseOffset);
      return batch.sizeBytes() <= availableBytes && batch.nextOffset() <= nextOffset;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private static BatchPosition batchPosition(Segment segment, long positionBytes) {
    SegmentSummary summary = segment.summary();
    return new BatchPosition(summary.baseOffset(), summary.compactions(), positionBytes);
  }

  private static boolean isInFile(BatchPosition position, Segment segment) {
    return !segment.isRemote() && position.isIn(segment.summary());
  }
}
