package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.Candidates.Range;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.service.fetch.reader.CandidateRecords;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the selected events of one partition one at a time, in either direction. Used within one
 * {@linkplain FilteredScan#resume scan}. Not thread-safe.
 *
 * <p>Invariant: the range {@code [fromOffset, toOffset)} includes every selected event that has not
 * been {@linkplain #consume consumed}, and only shrinks.
 */
final class KeySearch {
  private static final int INITIAL_SPAN = 64;

  private final PartitionId partition;
  private final PartitionReader reader;
  private final Context context;
  private final Optional<Candidates> candidates;
  private long fromOffset;
  private long toOffset;

  /** How many offsets a backward read tries to cover, since a log can only be read forwards. */
  private long span = INITIAL_SPAN;

  /** The records at the current end of the range, unless they have been released. */
  private @Nullable CandidateRecords records;

  /** Whether {@link #records} are copies that {@link #shrink} has made. */
  private boolean isShrunk;

  /** The event that {@link #peek} has found, unless it has been consumed or released. */
  private @Nullable StoredRecord peeked;

  /** Reads the candidates of a range, as {@link CandidateRecords#read} does. */
  @FunctionalInterface
  interface Source {
    Optional<CandidateRecords> read(PartitionReader reader, PartitionId partition, Range range)
        throws IOException;
  }

  /** What the searches of one response share. */
  record Context(KeyOrder order, FilteredScan scan, ValueDecoder decoder, Source source) {}

  KeySearch(
      PartitionId partition,
      PartitionReader reader,
      long fromOffset,
      long toOffset,
      Context context) {
    this.partition = partition;
    this.reader = reader;
    this.fromOffset = fromOffset;
    this.toOffset = toOffset;
    this.context = context;
    this.candidates = context.scan().candidates(partition);
  }

  int partition() {
    return partition.partition();
  }

  /**
   * Returns the position for a cursor, which is the end of the range at which reading continues.
   */
  long position() {
    return isBackward() ? toOffset : fromOffset;
  }

  private boolean isBackward() {
    return context.order() == KeyOrder.NEWEST;
  }

  boolean isExhausted() {
    return fromOffset >= toOffset;
  }

  /**
   * Advances to the next selected event, without consuming it.
   *
   * @param mustStop is asked after each step that has advanced
   * @return null if the search is exhausted or has stopped
   */
  @Nullable StoredRecord peek(BooleanSupplier mustStop) throws IOException {
    if (peeked != null) {
      return peeked;
    }
    while (!isExhausted()) {
      CandidateRecords current = records;
      if (current == null || !current.covers(isBackward() ? toOffset - 1 : fromOffset)) {
        records = null;
        current = isBackward() ? readBackward() : readForward();
        records = current;
        isShrunk = false;
      }
      if (current != null) {
        List<StoredRecord> remaining = current.between(fromOffset, toOffset);
        for (StoredRecord record : isBackward() ? remaining.reversed() : remaining) {
          if (context.scan().selects(record, context.decoder())) {
            skipTo(isBackward() ? record.offset() + 1 : record.offset());
            peeked = record;
            return record;
          }
          consume(record);
          if (mustStop.getAsBoolean()) {
            return null;
          }
        }
        skipTo(isBackward() ? current.fromOffset() : current.toOffset());
      }
      if (mustStop.getAsBoolean()) {
        return null;
      }
    }
    return null;
  }

  /** Moves past an event. */
  void consume(StoredRecord record) {
    peeked = null;
    skipTo(isBackward() ? record.offset() : record.offset() + 1);
  }

  /** Frees the records that have been read. The next {@link #peek} reads them again. */
  void release() {
    peeked = null;
    records = null;
  }

  /** Frees the batch that has been read, but keeps as many of the next records as fit the limit. */
  void shrink(long maxHeapBytes) {
    if (records != null && !isShrunk) {
      peeked = null;
      records = records.detach(fromOffset, toOffset, maxHeapBytes, isBackward());
      isShrunk = true;
    }
  }

  private void skipTo(long position) {
    if (isBackward()) {
      toOffset = Math.clamp(position, fromOffset, toOffset);
    } else {
      fromOffset = Math.clamp(position, fromOffset, toOffset);
    }
  }

  /** Returns the records at the start of the range, or null if it has only skipped offsets. */
  private @Nullable CandidateRecords readForward() throws IOException {
    Range range =
        candidates
            .map(index -> index.first(reader, fromOffset, toOffset))
            .orElse(new Range(fromOffset, toOffset, false));
    skipTo(range.fromOffset());
    return read(range);
  }

  /** Like {@link #readForward}, for the end of the range. */
  private @Nullable CandidateRecords readBackward() throws IOException {
    Range range =
        candidates
            .map(index -> index.last(reader, fromOffset, toOffset))
            .orElse(new Range(fromOffset, toOffset, false));
    skipTo(range.toOffset());
    while (true) {
      long startOffset = Math.max(range.fromOffset(), toOffset - span);
      CandidateRecords read = read(range.withFromOffset(startOffset));
      if (read == null) {
        return null;
      }
      if (read.toOffset() >= toOffset) {
        span = Math.max(span, 2 * (toOffset - startOffset));
        return read;
      }
      span = Math.max(1, (read.toOffset() - startOffset) / 2);
    }
  }

  private @Nullable CandidateRecords read(Range range) throws IOException {
    context.scan().throttle().release();
    CandidateRecords read = range.isEmpty() ? null : readCandidates(range);
    context.scan().onSkipped(read == null || range.isIndexed() ? 0 : read.skippedBytes());
    return read;
  }

  private CandidateRecords readCandidates(Range range) throws IOException {
    try {
      return context
          .source()
          .read(reader, partition, range)
          .orElseThrow(() -> new IOException("the partition has changed during the read"));
    } catch (CorruptBatchException e) {
      throw new CorruptBatchException(
          ("partition %d has a corrupt batch at offset %d or later, which may have the key: repair"
               + " it, delete the events up to it, or read another \"partition\" with a filter on"
               + " the key (%s)")
              .formatted(partition(), range.fromOffset(), e.getMessage()),
          e);
    }
  }
}
