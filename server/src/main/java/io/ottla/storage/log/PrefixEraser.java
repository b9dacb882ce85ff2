package io.ottla.storage.log;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Removes the records below the log start offset from the first segment of a log. Used by the log's
 * writer; any thread may call {@link #takeFailure}, {@link #hasCopy} and {@link #isPrepared}.
 *
 * <p>A segment is replaced with a {@link SuffixCopy}, which {@link #prepare} builds in short steps.
 * A compacted segment is compacted again instead, because a copy could get the name of one of the
 * segments that were merged into it, and a name must identify its content on all replicas. An
 * offloaded segment is left unchanged, and must be {@linkplain LogTiering#recall recalled} first.
 */
public final class PrefixEraser {
  private final PartitionLog log;
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
  private volatile @Nullable SuffixCopy copy;

  PrefixEraser(PartitionLog log) {
    this.log = log;
  }

  /**
   * Does part of the work of {@link #erase} in advance. Its only effect on the log is to roll the
   * segment if it is active. If the segment cannot be copied, this records the reason and discards
   * the copy.
   *
   * @param offset if there is nothing to erase below it, as for 0, any copy is discarded
   * @param maxBytes the approximate number of bytes to copy, at least 1
   */
  public void prepare(long offset, int maxBytes) throws IOException {
    failure.set(null);
    if (hasPrefixBelow(offset) && !isCompacted()) {
      try {
        copyFrom(offset).advance(maxBytes);
      } catch (CorruptBatchException | SegmentRewriter.CannotRewriteException | LinkageError e) {
        failure.set(e.toString());
        discardCopy();
      }
    } else {
      discardCopy();
    }
  }

  /**
   * Returns and clears the reason why the last {@link #prepare} could not copy the segment, if any.
   */
  public Optional<String> takeFailure() {
    return Optional.ofNullable(failure.getAndSet(null));
  }

  /** Returns whether {@link #prepare} has begun a copy that is not part of the log yet. */
  public boolean hasCopy() {
    return copy != null;
  }

  /** Returns whether {@link #prepare} has completed a copy from this offset. */
  public boolean isPrepared(long offset) {
    SuffixCopy current = copy;
    return current != null && current.target().baseOffset() == offset && current.isComplete();
  }

  /**
   * Replaces the first segment with one that has no records below an offset. {@link
   * LogCapture#obsoleteFiles} then lists the old files.
   *
   * @param compression the codec for rewriting a compacted segment
   * @return false if the segment was not replaced, as when the offset is not inside it or exceeds
   *     the log start offset
   * @throws CorruptBatchException as for {@link PartitionLog#compact}
   */
  public boolean erase(long offset, Compression compression) throws IOException {
    if (!hasPrefixBelow(offset)) {
      return false;
    }
    if (isCompacted()) {
      return log.compact(
          new Compaction(
              first().baseOffset(), first().nextOffset(), compression, RetainedOffsets.ALL));
    }
    Segment replacement = copyFrom(offset).finish();
    copy = null;
    log.replace(0, 1, replacement);
    return true;
  }

  private Segment first() {
    return log.currentSegments().getFirst();
  }

  private boolean hasPrefixBelow(long offset) {
    return !first().isRemote() && first().baseOffset() < offset && offset <= log.startOffset();
  }

  private boolean isCompacted() {
    return first().summary().compactions() > 0;
  }

  private SuffixCopy copyFrom(long offset) throws IOException {
    if (log.currentSegments().size() == 1) {
      log.rollIfNotEmpty();
    }
    SuffixCopy current = copy;
    if (current == null || current.target().baseOffset() != offset) {
      discardCopy();
      current = new SuffixCopy(log, first(), log.createSegment(offset, 0));
      copy = current;
    }
    return current;
  }

  /** Deletes the unfinished copy of a segment that is no longer part of the log. */
  void onSegmentsRemoved() throws IOException {
    SuffixCopy current = copy;
    if (current != null && current.source() != first()) {
      discardCopy();
    }
  }

  private void discardCopy() throws IOException {
    SuffixCopy current = copy;
    copy = null;
    if (current != null) {
      current.target().delete();
    }
  }

  /** Closes the unfinished copy, if any. The next restore deletes its file. */
  void close() throws IOException {
    SuffixCopy current = copy;
    if (current != null) {
      current.target().close();
    }
  }
}
