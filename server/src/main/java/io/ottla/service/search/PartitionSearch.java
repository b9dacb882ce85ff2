package io.ottla.service.search;

import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionReader.Range;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Searches one partition backwards, piece by piece, and holds the events of the last piece until
 * they are taken. One owner at a time.
 *
 * <p>The log can only be read forwards. So each piece begins at a guessed offset, and its size
 * shows how far back the next one may begin.
 */
final class PartitionSearch {
  /** The usual size of a piece. It takes a few milliseconds, after which others have their turn. */
  private static final int PIECE_BYTES = 256 * 1024;

  /** The size at which a piece is given up and a shorter one is read. */
  private static final int MOST_PIECE_BYTES = 4 * PIECE_BYTES;

  private final SearchedBatches.SearchedPartition source;
  private final RecordFilter filter;
  private final EventFilter wanted;

  /** The events that were found and not taken yet, newest first. */
  private final Deque<StoredRecord> held = new ArrayDeque<>();

  private final boolean isLate;
  private long heldBytes;

  /** The offset from which on all events are found; those below {@link #nextOffset} are held. */
  private long searchedFrom;

  private long startOffset;
  private final long firstNextOffset;
  private long nextOffset;
  private long newestMs;
  private long stepOffsets = 1;
  private boolean begun;

  /**
   * Creates the search of the offsets {@code [fromOffset, nextOffset)}, as far as they exist.
   *
   * @param isLate whether other ranges are to be searched first
   * @throws IOException if the replica does not have the partition
   */
  PartitionSearch(
      SearchedBatches.SearchedPartition source,
      EventFilter wanted,
      long fromOffset,
      long nextOffset,
      boolean isLate)
      throws IOException {
    Range range = source.range();
    this.isLate = isLate;
    this.source = source;
    this.wanted = wanted;
    this.filter = new RecordFilter(wanted);
    this.startOffset = Math.max(range.startOffset(), Math.min(fromOffset, range.endOffset()));
    this.nextOffset = Math.min(nextOffset, range.endOffset());
    this.firstNextOffset = this.nextOffset;
    this.searchedFrom = this.nextOffset;
    this.newestMs = newestMs(source, this.nextOffset);
  }

  /** Returns the time of the newest record in the segment that ends at or behind an offset. */
  private static long newestMs(SearchedBatches.SearchedPartition source, long nextOffset) {
    long newestMs = Long.MIN_VALUE;
    for (SegmentSummary segment : source.reader().segments(source.topicId(), source.partition())) {
      if (segment.baseOffset() < nextOffset && segment.sizeBytes() > 0) {
        newestMs = segment.maxTimestampMs();
      }
    }
    return newestMs;
  }

  int partition() {
    return source.partition();
  }

  /**
   * Returns the time of the newest event that is held, or else the time before which the next one
   * probably is.
   */
  long newestMs() {
    return !held.isEmpty() ? held.getFirst().timestampMs() : isLate ? Long.MIN_VALUE : newestMs;
  }

  /** Returns whether other ranges are to be searched first. */
  boolean isLate() {
    return isLate;
  }

  /** Returns the first offset that is to be searched. */
  long startOffset() {
    return startOffset;
  }

  /** Returns the offset below which events are still to be searched or taken. */
  long nextOffset() {
    return isDone() ? 0 : nextOffset;
  }

  /** Returns the number of offsets that were searched, and whose events were taken. */
  long searched() {
    return firstNextOffset - nextOffset;
  }

  /** Returns the number of offsets that are still to be searched or taken. */
  long remaining() {
    return Math.max(0, nextOffset - startOffset);
  }

  /** Returns whether there is nothing more to search or take. */
  boolean isDone() {
    return remaining() == 0;
  }

  /** Returns whether an event is held. */
  boolean hasEvent() {
    return !held.isEmpty();
  }

  /** Returns the newest event that is held. */
  StoredRecord event() {
    return held.getFirst();
  }

  /** Returns the size of the events that are held. */
  long heldBytes() {
    return heldBytes;
  }

  /** Takes the newest event that is held. */
  void takeEvent() {
    StoredRecord taken = held.removeFirst();
    heldBytes -= RecordCollector.sizeBytes(taken);
    nextOffset = held.isEmpty() ? searchedFrom : taken.offset();
  }

  /** Forgets the events that are held, to make room. They are searched again. */
  void forget() {
    newestMs = newestMs();
    held.clear();
    heldBytes = 0;
    stepOffsets = 1;
  }

  /**
   * Searches the next piece. Called when no event is held.
   *
   * @param mostEvents the number of events to hold, at least 1
   * @param mostBytes the size of the events to hold; one may exceed it
   * @return the damage that was met
   * @throws IOException if the replica cannot answer now
   */
  List<DamagedOffsets> searchPiece(int mostEvents, long mostBytes) throws IOException {
    begin();
    Range range = source.range();
    startOffset = Math.max(startOffset, range.startOffset());
    if (isDone()) {
      return List.of();
    }
    SearchedBatches piece = readPiece();
    List<DamagedOffsets> damaged = new ArrayList<>(piece.damaged());
    searchedFrom = piece.fromOffset();
    for (int i = piece.batches().size() - 1; i >= 0 && searchedFrom == piece.fromOffset(); i--) {
      RecordBatch batch = piece.batches().get(i);
      if (held.size() >= mostEvents || heldBytes >= mostBytes) {
        searchedFrom = batch.nextOffset();
        break;
      }
      newestMs = batch.baseTimestampMs();
      try {
        search(batch, mostEvents, mostBytes);
      } catch (CorruptBatchException e) {
        damaged.add(new DamagedOffsets(partition(), batch.baseOffset(), batch.nextOffset()));
      }
    }
    long covered = nextOffset - piece.fromOffset();
    stepOffsets =
        Math.clamp(covered * PIECE_BYTES / Math.max(1, piece.sizeBytes()), 1, 4 * covered);
    nextOffset = held.isEmpty() ? searchedFrom : held.getFirst().offset() + 1;
    return damaged;
  }

  /** Finds the first event that is new enough. All events before it are too old. */
  private void begin() throws IOException {
    if (begun || wanted.sinceMs().isEmpty()) {
      return;
    }
    begun = true;
    try {
      startOffset =
          switch (source.firstSince(wanted.sinceMs().getAsLong())) {
            case OffsetLookup.Found(long offset, _, _) -> Math.max(startOffset, offset);
            case OffsetLookup.NotFound(long endOffset) -> Math.max(startOffset, endOffset);
            case OffsetLookup.NoSuchPartition() ->
                throw new IOException("the partition is not here");
          };
    } catch (CorruptBatchException e) {
      // The search itself passes over damage, and every event's time is checked.
    }
  }

  private SearchedBatches readPiece() throws IOException {
    while (true) {
      long fromOffset = Math.max(startOffset, nextOffset - stepOffsets);
      int mostBytes = nextOffset - fromOffset == 1 ? Integer.MAX_VALUE : MOST_PIECE_BYTES;
      Optional<SearchedBatches> piece =
          SearchedBatches.read(source, fromOffset, nextOffset, mostBytes);
      if (piece.isPresent()) {
        return piece.get();
      }
      stepOffsets = Math.max(1, (nextOffset - fromOffset) / 8);
    }
  }

  /**
   * Adds the batch's events to those that are held. If there is no room for all, the newest ones
   * are held, and {@link #searchedFrom} moves to them.
   */
  private void search(RecordBatch batch, int mostEvents, long mostBytes)
      throws CorruptBatchException {
    if (!filter.mayPass(batch)) {
      return;
    }
    RecordScanner records = batch.scanner();
    if (!filter.mayPass(records)) {
      return;
    }
    Deque<StoredRecord> found = new ArrayDeque<>();
    long foundBytes = 0;
    while (records.next()) {
      if (records.offset() >= startOffset
          && records.offset() < nextOffset
          && filter.passes(records)) {
        StoredRecord event = records.copyRecord();
        found.addLast(event);
        foundBytes += RecordCollector.sizeBytes(event);
        while (found.size() + held.size() > 1
            && (found.size() + held.size() > mostEvents || foundBytes + heldBytes > mostBytes)) {
          StoredRecord dropped = found.removeFirst();
          foundBytes -= RecordCollector.sizeBytes(dropped);
          searchedFrom = dropped.offset() + 1;
        }
      }
    }
    while (!found.isEmpty()) {
      held.addLast(found.removeLast());
    }
    heldBytes += foundBytes;
  }
}
