package io.ottla.service.queue;

import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.Candidates.Range;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.JobPage;
import io.ottla.state.queue.QueueState;
import io.ottla.storage.index.IndexQuery;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Finds jobs by the id in their records, independently of the deduplication window. It intersects
 * the unfinished, dead and recently cancelled jobs with the candidates of the key index, and lets
 * each side skip ahead in the other. Neither a long backlog nor the finished jobs of an id are thus
 * read. {@link #findLatest} instead searches backwards through the log. Confined to one request's
 * thread.
 */
final class JobIdSearch {
  /** The number of offsets that a backward search reads in a row, in their stored order. */
  private static final int OFFSETS_PER_STEP = 1000;

  private final JobReader reader;
  private final byte[] id;
  private final int limit;
  private final Candidates candidates;
  private final NavigableSet<Long> found = new TreeSet<>();

  /** The lower offsets have been examined or ruled out. */
  private long nextOffset;

  private JobIdSearch(JobReader reader, byte[] id, int limit) {
    this.reader = reader;
    this.id = id;
    this.limit = limit;
    this.candidates =
        new Candidates(
            reader.partition.cluster().keyIndex(),
            reader.partition.id(),
            IndexQuery.of(IndexQuery.Field.ID, ByteBuffer.wrap(id)));
  }

  /**
   * Returns the offsets of the jobs with an id, in ascending order. Some may have finished. Corrupt
   * ones are left out, and so are those that the bucket cannot supply now; see {@link
   * JobReader#trySkip}. The reader counts both, unless the index rules them out.
   *
   * @param id the id in UTF-8
   * @param limit the number of offsets at which the search stops
   */
  static NavigableSet<Long> find(JobReader reader, byte[] id, int limit) throws IOException {
    var search = new JobIdSearch(reader, id, limit);
    search.run();
    return search.found;
  }

  /**
   * Returns the highest offset, from the given one on, whose event has an id. It passes over
   * corrupt events, and ends at one that the bucket cannot supply now; see {@link
   * JobReader#trySkip}.
   *
   * @param deadlineNanos from this {@link System#nanoTime} on, it fails with {@code NOT_READY}
   *     instead of reading offsets that the index has yet to cover
   */
  static Optional<Long> findLatest(JobReader reader, byte[] id, long fromOffset, long deadlineNanos)
      throws IOException {
    try {
      return new JobIdSearch(reader, id, 1).searchBackwards(fromOffset, deadlineNanos);
    } catch (IOException e) {
      if (!reader.trySkip(e)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private Optional<Long> searchBackwards(long fromOffset, long deadlineNanos) throws IOException {
    LogOffsets offsets = reader.offsets();
    long startOffset = Math.max(fromOffset, offsets.logStartOffset());
    long endOffset = offsets.lastStableOffset();
    while (startOffset < endOffset && found.isEmpty()) {
      Range range = candidates.last(reader.partition.reader(endOffset - 1), startOffset, endOffset);
      if (range.toOffset() - range.fromOffset() > OFFSETS_PER_STEP
          && !range.isIndexed()
          && System.nanoTime() - deadlineNanos >= 0) {
        throw new ServiceException(ErrorCode.NOT_READY, "the topic's ids are being indexed");
      }
      endOffset = Math.max(range.fromOffset(), range.toOffset() - OFFSETS_PER_STEP);
      for (long offset = endOffset; offset < range.toOffset(); offset++) {
        addIfItHasTheId(offset);
      }
    }
    return found.reversed().stream().findFirst();
  }

  /** Returns false if the event is corrupt. */
  private boolean addIfItHasTheId(long offset) throws IOException {
    try {
      StoredRecord record = reader.recordAt(offset);
      if (record != null && Arrays.equals(Event.storedId(record.headers()), id)) {
        found.add(offset);
      }
      return true;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private void run() throws IOException {
    JobPage page;
    do {
      page = reader.page(Optional.empty(), nextOffset, QueueState.NEVER);
      for (DeliveryRange jobs : page.trackedOrCancelled()) {
        nextOffset = Math.max(nextOffset, jobs.first());
        searchUpTo(Math.min(jobs.end(), page.nextOffset()));
      }
      nextOffset = Math.max(nextOffset, page.nextOffset());
    } while (page.hasMore() && found.size() < limit);
  }

  /** Examines the candidates below an offset, and may advance beyond it to the next candidate. */
  private void searchUpTo(long endOffset) throws IOException {
    while (nextOffset < endOffset && found.size() < limit) {
      Range range = nextCandidates(endOffset);
      nextOffset = range.fromOffset();
      while (nextOffset < Math.min(range.toOffset(), endOffset) && found.size() < limit) {
        examine(nextOffset++);
      }
    }
  }

  private Range nextCandidates(long minEndOffset) throws IOException {
    PartitionReader log = reader.partition.reader(minEndOffset - 1);
    long endOffset =
        log.offsets(reader.partition.key().topicId(), reader.partition.key().partition())
            .map(LogOffsets::lastStableOffset)
            .orElse(0L);
    return nextOffset < endOffset
        ? candidates.first(log, nextOffset, endOffset)
        : new Range(nextOffset, minEndOffset, false);
  }

  private void examine(long offset) throws IOException {
    if (reader.isSkipped(offset)) {
      reader.noteUnreadable(offset);
      return;
    }
    try {
      if (!addIfItHasTheId(offset)) {
        reader.noteUnreadable(offset);
      }
    } catch (IOException e) {
      if (!reader.trySkip(e)) {
        throw e;
      }
      reader.noteUnreadable(offset);
    }
  }
}
