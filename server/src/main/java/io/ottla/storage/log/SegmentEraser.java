package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Removes records from the files of a log, by replacing closed segments with an {@link
 * ErasureCopy}. Used by the log's writer; any thread may call {@link #takeFailure}, {@link
 * #hasCopy}, {@link #copiedBytes}, {@link #isCopying} and {@link #isPrepared}.
 *
 * <p>Only {@link #erase} changes the log. {@link #start} and {@link #advance} do its work in
 * advance, in short steps, and a replica that has missed them obtains the same files. Offloaded
 * segments must be {@linkplain LogTiering#recall recalled} first.
 *
 * <p>A segment has up to 1 GiB, so {@code ContinueErasure} entries build the copy in steps of a few
 * MiB, and {@code EraseRecords} installs it. The copy is not replicated state: a replica that has
 * lost it builds it during that last entry. The watchdog counts its growth as progress.
 */
public final class SegmentEraser {
  private final PartitionLog log;
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
  private volatile @Nullable ErasureCopy copy;

  SegmentEraser(PartitionLog log) {
    this.log = log;
  }

  /**
   * Begins the copy for an erasure, unless it has been begun. Discards the copy for any other, also
   * if this one does not apply to the log.
   */
  public void start(SegmentErasure erasure) throws IOException {
    failure.set(null);
    List<Segment> sources = sourcesOf(erasure);
    if (sources.isEmpty()) {
      discardCopy();
    } else {
      var _ = copyFor(erasure, sources);
    }
  }

  /**
   * Continues the copy, if there is one. If the segments cannot be copied, this records the reason
   * and discards the copy.
   *
   * @param maxBytes see {@link ErasureCopy#advance}
   */
  public void advance(int maxBytes) throws IOException {
    ErasureCopy current = copy;
    try {
      if (current != null) {
        current.advance(maxBytes);
      }
    } catch (CorruptBatchException | SegmentRewriter.CannotRewriteException | LinkageError e) {
      failure.set(e.toString());
      discardCopy();
    }
  }

  /** Returns and clears the reason why {@link #advance} has discarded the copy, if any. */
  public Optional<String> takeFailure() {
    return Optional.ofNullable(failure.getAndSet(null));
  }

  /** Returns whether there is a copy that is not part of the log yet. */
  public boolean hasCopy() {
    return copy != null;
  }

  /** Returns the size of that copy, or 0. It also grows while {@link #erase} completes it. */
  public long copiedBytes() {
    ErasureCopy current = copy;
    return current == null ? 0 : current.target().summary().sizeBytes();
  }

  /** Returns whether there is a copy for this erasure. */
  public boolean isCopying(SegmentErasure erasure) {
    ErasureCopy current = copy;
    return current != null && current.erasure().equals(erasure);
  }

  /** Returns whether there is a complete copy for this erasure. */
  public boolean isPrepared(SegmentErasure erasure) {
    ErasureCopy current = copy;
    return current != null && current.erasure().equals(erasure) && current.isComplete();
  }

  /**
   * Completes the copy, and puts it in the place of its sources. {@link LogCapture#obsoleteFiles}
   * then lists their files.
   *
   * @return false, leaving the log unchanged, if the erasure does not match the local closed
   *     segments, or needs the outcome of an open transaction
   * @throws CorruptBatchException as for {@link PartitionLog#compact}
   */
  public boolean erase(SegmentErasure erasure) throws IOException {
    List<Segment> sources = sourcesOf(erasure);
    if (sources.isEmpty()) {
      return false;
    }
    Segment replacement = copyFor(erasure, sources).finish();
    copy = null;
    int fromIndex = log.currentSegments().floorIndex(erasure.firstOffset());
    log.replace(fromIndex, fromIndex + sources.size(), replacement);
    return true;
  }

  /** Returns the segments that an erasure replaces, or none if it does not apply. */
  private List<Segment> sourcesOf(SegmentErasure erasure) {
    SegmentList segments = log.currentSegments();
    long firstOffset = erasure.firstOffset();
    long nextOffset = erasure.nextOffset();
    int fromIndex = segments.floorIndex(firstOffset);
    int toIndex = segments.indexOfBaseOffset(nextOffset);
    if (toIndex <= fromIndex) {
      return List.of();
    }
    List<Segment> sources = List.copyOf(segments.subList(fromIndex, toIndex));
    List<SegmentSummary> summaries = sources.stream().map(Segment::summary).toList();
    long baseOffset = sources.getFirst().baseOffset();
    boolean applies =
        baseOffset <= firstOffset
            && firstOffset <= Math.max(baseOffset, log.startOffset())
            && nextOffset - firstOffset <= Integer.MAX_VALUE
            && sources.stream().noneMatch(Segment::isRemote)
            && (erasure.rewrites() == 0 || nextOffset <= log.lastStableOffset())
            && erasure.equals(
                SegmentErasure.of(summaries, firstOffset, nextOffset, erasure.retained()));
    return applies ? sources : List.of();
  }

  private ErasureCopy copyFor(SegmentErasure erasure, List<Segment> sources) throws IOException {
    ErasureCopy current = copy;
    if (current == null || !current.erasure().equals(erasure)) {
      discardCopy();
      Segment target = log.createSegment(erasure.firstOffset(), erasure.rewrites());
      current = new ErasureCopy(log, erasure, sources, target);
      copy = current;
    }
    return current;
  }

  /**
   * Deletes the unfinished copy if it reads one of these segments, which are being replaced or
   * removed. Their replacement may get its name.
   */
  void release(List<Segment> segments) throws IOException {
    ErasureCopy current = copy;
    if (current != null && !Collections.disjoint(current.sources(), segments)) {
      discardCopy();
    }
  }

  private void discardCopy() throws IOException {
    ErasureCopy current = copy;
    copy = null;
    if (current != null) {
      current.target().delete();
    }
  }

  /** Closes the unfinished copy, if any. The next restore deletes its file. */
  void close() throws IOException {
    ErasureCopy current = copy;
    if (current != null) {
      current.target().close();
    }
  }
}
