package io.ottla.service.search;

import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.Candidates.Range;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.Lookahead;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Searches an offset range of one partition backwards, one chunk at a time, and buffers the matches
 * of the last chunk until they are consumed. Not thread-safe.
 *
 * <p>The log can only be read forwards, so each chunk starts at an estimated offset. The size of a
 * chunk is used to estimate how many offsets the next one should span. If the key is fixed, only
 * the offsets that the key index selects or does not cover are read.
 *
 * <p>Invariant: between two checks of the time budget, a search processes at most one {@link
 * BatchPart}, and decodes at most one value with a schema. Only a few searches run at a time, so
 * they may hold their chunks while they wait to decompress a batch. They buffer events as stored.
 */
final class PartitionSearch {
  /**
   * The target size of a chunk. Scanning this much takes a few milliseconds, after which the search
   * yields.
   */
  private static final int TARGET_CHUNK_BYTES = 256 * 1024;

  /** The size at which a read is abandoned and retried with a smaller offset range. */
  private static final int MAX_CHUNK_BYTES = 4 * TARGET_CHUNK_BYTES;

  /** The number of values to decode, and the size of their JSON, after which a chunk ends early. */
  private static final int MAX_DECODED_VALUES = 4096;

  private static final long MAX_DECODED_BYTES = 16L * MAX_CHUNK_BYTES;

  private final SearchChunk.PartitionSource source;
  private final RecordFilter filter;
  private final EventFilter criteria;
  private final FilteredScan scan;
  private final ValueDecoder decoder;

  /** The matches that have not been consumed yet, newest first. */
  private final Deque<StoredRecord> buffered = new ArrayDeque<>();

  private final boolean isDeferred;
  private final Optional<Candidates> candidates;
  private long bufferedBytes;

  /** The lowest offset scanned. All matches between it and {@link #nextOffset} are buffered. */
  private long scannedFromOffset;

  private long startOffset;
  private final long initialNextOffset;
  private long nextOffset;
  private long newestTimestampMs;
  private long offsetsPerChunk = 1;
  private boolean startOffsetResolved;
  private int decodedValuesInChunk;
  private long decodedBytesInChunk;

  /** Whether the current chunk has covered any offset, so that it may end. */
  private boolean hasAdvanced;

  /**
   * Creates a search of {@code [fromOffset, nextOffset)}, clamped to the partition's readable
   * range.
   *
   * @param isDeferred whether this range is searched only after the other ranges; see {@link
   *     SearchPlan}
   * @throws IOException if the replica does not have the partition
   */
  PartitionSearch(
      SearchChunk.PartitionSource source,
      RecordFilter filter,
      FilteredScan scan,
      ValueDecoder decoder,
      long fromOffset,
      long nextOffset,
      boolean isDeferred)
      throws IOException {
    LogOffsets offsets = source.offsets();
    this.isDeferred = isDeferred;
    this.source = source;
    this.criteria = filter.criteria();
    this.scan = scan;
    this.decoder = decoder;
    this.filter = filter;
    var id = new PartitionId(source.topicId(), source.partition());
    this.candidates =
        criteria.key().isPresent()
            ? scan.candidates(id, criteria.key().get())
            : scan.candidates(id);
    this.startOffset =
        Math.max(offsets.logStartOffset(), Math.min(fromOffset, offsets.lastStableOffset()));
    this.nextOffset = Math.min(nextOffset, offsets.lastStableOffset());
    this.initialNextOffset = this.nextOffset;
    this.scannedFromOffset = this.nextOffset;
    this.newestTimestampMs = segmentMaxTimestampMs(source, this.nextOffset);
  }

  /**
   * Returns the maximum timestamp of the last non-empty segment that starts before the given
   * offset, or {@code Long.MIN_VALUE} if there is none.
   */
  private static long segmentMaxTimestampMs(SearchChunk.PartitionSource source, long nextOffset)
      throws IOException {
    long maxTimestampMs = Long.MIN_VALUE;
    for (SegmentSummary segment :
        source
            .reader()
            .segmentsInRange(
                source.topicId(), source.partition(), nextOffset - 1, nextOffset - 1)) {
      if (segment.baseOffset() < nextOffset && segment.sizeBytes() > 0) {
        maxTimestampMs = segment.maxTimestampMs();
      }
    }
    return maxTimestampMs;
  }

  int partition() {
    return source.partition();
  }

  /**
   * Returns the timestamp of the newest buffered event or, if there is none, an estimated upper
   * bound for the next match. The estimate of a deferred range is {@code Long.MIN_VALUE}, so that
   * it sorts last.
   */
  long newestTimestampMs() {
    return !buffered.isEmpty()
        ? buffered.getFirst().timestampMs()
        : isDeferred ? Long.MIN_VALUE : newestTimestampMs;
  }

  /** Returns whether this range is searched only after the other ranges. */
  boolean isDeferred() {
    return isDeferred;
  }

  /** Returns the start of the range to search, inclusive. */
  long startOffset() {
    return startOffset;
  }

  /**
   * Returns the exclusive end of the offsets that remain to be searched or consumed, or 0 if none
   * remain.
   */
  long nextOffset() {
    return isDone() ? 0 : nextOffset;
  }

  /** Returns the number of offsets that have been searched and whose matches have been consumed. */
  long searchedOffsets() {
    return initialNextOffset - nextOffset;
  }

  /** Returns the number of offsets that remain to be searched or consumed. */
  long remainingOffsets() {
    return Math.max(0, nextOffset - startOffset);
  }

  /** Returns whether the entire range has been searched and all matches have been consumed. */
  boolean isDone() {
    return remainingOffsets() == 0;
  }

  /** Returns whether the request has used up its allowance for CEL filters. */
  boolean isScanLimitReached() {
    return scan.isLimitReached();
  }

  /** Returns whether an event is buffered. */
  boolean hasEvent() {
    return !buffered.isEmpty();
  }

  /** Returns the newest buffered event without consuming it. */
  StoredRecord peekEvent() {
    return buffered.getFirst();
  }

  /** Returns the total size of the buffered events. */
  long bufferedBytes() {
    return bufferedBytes;
  }

  /** Consumes the newest buffered event. */
  void removeEvent() {
    StoredRecord event = buffered.removeFirst();
    bufferedBytes -= RecordCollector.heapBytes(event);
    nextOffset = buffered.isEmpty() ? scannedFromOffset : event.offset();
  }

  /** Discards the buffered events to free memory. Their offsets will be searched again. */
  void evictBuffer() {
    newestTimestampMs = newestTimestampMs();
    buffered.clear();
    bufferedBytes = 0;
    offsetsPerChunk = 1;
  }

  /**
   * Searches the next chunk. The buffer must be empty.
   *
   * @param maxEvents the maximum number of events to buffer, at least 1
   * @param maxBytes the maximum total size of the buffered events; a single event may exceed it
   * @param isExpired ends the chunk early, but not before the search has advanced
   * @return the corrupt ranges that were skipped
   * @throws IOException if the replica is currently unreadable
   */
  List<CorruptOffsetRange> searchChunk(int maxEvents, long maxBytes, BooleanSupplier isExpired)
      throws IOException {
    resolveStartOffset();
    LogOffsets offsets = source.offsets();
    startOffset = Math.max(startOffset, offsets.logStartOffset());
    if (isDone()) {
      return List.of();
    }
    Range range =
        candidates
            .map(index -> index.last(source.reader(), startOffset, nextOffset))
            .orElse(new Range(startOffset, nextOffset, false));
    nextOffset = range.toOffset();
    if (range.isEmpty()) {
      return List.of();
    }
    SearchChunk chunk = readChunk(range.fromOffset());
    decodedValuesInChunk = 0;
    decodedBytesInChunk = 0;
    hasAdvanced = false;
    List<CorruptOffsetRange> corruptRanges = new ArrayList<>(chunk.corruptRanges());
    scannedFromOffset = chunk.fromOffset();
    for (int i = chunk.batches().size() - 1;
        i >= 0 && scannedFromOffset == chunk.fromOffset();
        i--) {
      RecordBatch batch = chunk.batches().get(i);
      try {
        searchBatch(batch, maxEvents, maxBytes, isExpired);
      } catch (CorruptBatchException e) {
        corruptRanges.add(
            new CorruptOffsetRange(partition(), batch.baseOffset(), batch.nextOffset()));
      } finally {
        scan.throttle().release();
      }
    }
    long coveredOffsets = nextOffset - chunk.fromOffset();
    offsetsPerChunk =
        Math.clamp(
            coveredOffsets * TARGET_CHUNK_BYTES / Math.max(1, chunk.sizeBytes()),
            1,
            4 * coveredOffsets);
    nextOffset = buffered.isEmpty() ? scannedFromOffset : buffered.getFirst().offset() + 1;
    return corruptRanges;
  }

  /**
   * On the first call, advances the start offset to the first event at or after the filter's
   * minimum timestamp. No earlier event can match.
   */
  private void resolveStartOffset() throws IOException {
    if (startOffsetResolved || criteria.sinceMs().isEmpty()) {
      return;
    }
    startOffsetResolved = true;
    try {
      startOffset =
          switch (source.offsetForTimestamp(criteria.sinceMs().getAsLong())) {
            case OffsetLookup.Found(long offset, _, _) -> Math.max(startOffset, offset);
            case OffsetLookup.NotFound(long endOffset) -> Math.max(startOffset, endOffset);
            case OffsetLookup.NoSuchPartition() ->
                throw new IOException("partition not found on this replica");
          };
    } catch (CorruptBatchException e) {
      // The lookup is only an optimization: the scan skips corrupt batches and checks the timestamp
      // of every event.
    }
  }

  private SearchChunk readChunk(long minOffset) throws IOException {
    while (true) {
      long fromOffset = Math.max(minOffset, nextOffset - offsetsPerChunk);
      int maxBytes = nextOffset - fromOffset == 1 ? Integer.MAX_VALUE : MAX_CHUNK_BYTES;
      Optional<SearchChunk> chunk = SearchChunk.read(source, fromOffset, nextOffset, maxBytes);
      if (chunk.isPresent()) {
        return chunk.get();
      }
      offsetsPerChunk = Math.max(1, (nextOffset - fromOffset) / 8);
    }
  }

  /**
   * Searches the parts of a batch, newest first. At a limit, raises {@link #scannedFromOffset} past
   * the remaining ones.
   */
  private void searchBatch(
      RecordBatch batch, int maxEvents, long maxBytes, BooleanSupplier isExpired)
      throws IOException {
    long chunkFromOffset = scannedFromOffset;
    long firstOffset = Math.max(startOffset, batch.baseOffset());
    long endOffset = Math.min(nextOffset, batch.nextOffset());
    while (endOffset > firstOffset && scannedFromOffset == chunkFromOffset) {
      if (buffered.size() >= maxEvents
          || bufferedBytes >= maxBytes
          || (hasAdvanced && isExpired.getAsBoolean())) {
        scannedFromOffset = endOffset;
        return;
      }
      hasAdvanced = true;
      newestTimestampMs = batch.baseTimestampMs();
      if (!filter.mayMatch(batch)) {
        return;
      }
      BatchPart part = batch.partAt(endOffset - 1);
      searchPart(part, maxEvents, maxBytes, isExpired);
      endOffset = part.baseOffset();
      if (endOffset > firstOffset) {
        scan.throttle().release();
        FilterThrottle.yieldIfVirtual();
      }
    }
  }

  /**
   * Buffers the part's matching events. If they exceed the limits, keeps only the newest and raises
   * {@link #scannedFromOffset} past the dropped ones.
   */
  private void searchPart(BatchPart part, int maxEvents, long maxBytes, BooleanSupplier isExpired)
      throws IOException {
    // With a read grant, the client's criteria must not see other events, since the time that they
    // take would reveal content.
    boolean selectsAll = scan.selectsAll();
    Set<Long> selected = selectsAll ? Set.of() : selectOffsets(part);
    if (!selectsAll && selected.isEmpty()) {
      return;
    }
    RecordScanner records = part.scanner();
    if (selectsAll && !filter.mayMatch(records)) {
      return;
    }
    boolean mayContainText = !selectsAll || filter.mayContainText(records);
    Deque<StoredRecord> candidates = new ArrayDeque<>();
    long candidateBytes = 0;
    int maxCandidates = maxEvents;
    while (records.next()) {
      if (records.offset() >= startOffset
          && records.offset() < nextOffset
          && (selectsAll || selected.contains(records.offset()))
          && isCandidate(records, mayContainText)) {
        StoredRecord event = records.record().detach();
        candidates.addLast(event);
        candidateBytes += RecordCollector.heapBytes(event);
        if (ValueDecoder.isFramed(event.value()) || needsDecodedKey(event)) {
          maxCandidates = MAX_DECODED_VALUES;
        }
        while (candidates.size() + buffered.size() > 1
            && (candidates.size() + buffered.size() > maxCandidates
                || candidateBytes + bufferedBytes > maxBytes)) {
          StoredRecord dropped = candidates.removeFirst();
          candidateBytes -= RecordCollector.heapBytes(dropped);
          scannedFromOffset = dropped.offset() + 1;
        }
      }
    }
    bufferMatches(candidates, maxEvents, maxBytes, isExpired);
  }

  /**
   * Returns whether the current record matches the client's criteria, or may once it is decoded.
   *
   * @param mayContainText false if only a value that has to be decoded can match
   */
  private boolean isCandidate(RecordScanner records, boolean mayContainText)
      throws CorruptBatchException {
    return ValueDecoder.isFramed(records.value())
        ? filter.matchesAttributes(records)
        : mayContainText && filter.matchesAttributes(records) && filter.matchesValue(records);
  }

  /**
   * Buffers the candidates that match, newest first. At a limit, raises {@link #scannedFromOffset}
   * past the remaining ones.
   */
  private void bufferMatches(
      Deque<StoredRecord> candidates, int maxEvents, long maxBytes, BooleanSupplier isExpired)
      throws IOException {
    for (StoredRecord candidate : candidates.reversed()) {
      if (buffered.size() >= maxEvents
          || bufferedBytes >= maxBytes
          || (decodedValuesInChunk > 0
              && (decoder.isParseLimitReached() || isExpired.getAsBoolean()))
          || decodedValuesInChunk >= MAX_DECODED_VALUES
          || decodedBytesInChunk >= MAX_DECODED_BYTES) {
        scannedFromOffset = candidate.offset() + 1;
        return;
      }
      if (needsDecodedKey(candidate)
          && !decoder.decodeForFilter(
              candidate, /* needsKey= */ true, /* needsValue= */ false, this::hasKey)) {
        continue;
      }
      if (criteria.text().isEmpty()
          || !ValueDecoder.isFramed(candidate.value())
          || decoder.decodeForFilter(
              candidate, /* needsKey= */ false, /* needsValue= */ true, this::containsText)) {
        buffered.addLast(candidate);
        bufferedBytes += RecordCollector.heapBytes(candidate);
      }
    }
  }

  private boolean needsDecodedKey(StoredRecord candidate) {
    return criteria.key().isPresent() && !criteria.key().get().equals(candidate.key());
  }

  private boolean hasKey(StoredRecord decoded) {
    decodedBytesInChunk += ValueDecoder.sizeBytes(decoded.decodedKey());
    decodedValuesInChunk++;
    return ReadFilter.NONE.withKey(criteria.key()).matchesKey(decoded);
  }

  private boolean containsText(StoredRecord decoded) {
    decodedValuesInChunk++;
    decodedBytesInChunk += RecordCollector.heapBytes(decoded);
    return filter.matchesValue(Objects.requireNonNull(decoded.readableValue()));
  }

  /**
   * Returns the offsets in the part that the CEL filters select. At the scan limit, raises {@link
   * #scannedFromOffset} past the older records that were not evaluated.
   */
  private Set<Long> selectOffsets(BatchPart part) throws IOException {
    Set<Long> selected = new HashSet<>();
    List<StoredRecord> records = part.records().reversed();
    scan.resume(source.topicId());
    try (Lookahead lookahead = scan.lookAhead(records, 0)) {
      for (int i = 0; i < records.size(); i++) {
        StoredRecord record = records.get(i);
        if (record.offset() < startOffset || record.offset() >= nextOffset) {
          continue;
        }
        if (!scan.trySkip(lookahead, i, record) && scan.selects(record, decoder)) {
          selected.add(record.offset());
        }
        if (scan.isLimitReached()) {
          scannedFromOffset = record.offset();
          break;
        }
      }
    } finally {
      scan.pause();
    }
    return selected;
  }
}
