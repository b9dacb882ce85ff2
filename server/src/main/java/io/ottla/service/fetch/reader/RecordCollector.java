package io.ottla.service.fetch.reader;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.api.ValueDecoder.SchemaProvider;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.DecodedSize;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the values of records as they are added to a response, enforces its limits, and reserves
 * memory for their JSON encoding. The first record is exempt from the size limit. It still needs
 * memory, but never more than the reservation can get. Not thread-safe.
 *
 * <p>Invariants: a response retains only records for which it has reserved memory. Adding a record
 * never waits for memory, because the caller holds the record's batch, which is not reserved. The
 * caller drops the batch, calls {@link #awaitMemory}, and reads it again.
 */
public final class RecordCollector {
  /** Approximate per-record overhead that counts toward the response size limit. */
  private static final int RECORD_OVERHEAD_BYTES = 64;

  /** JSON size of a record excluding its key, value and headers, but including the topic name. */
  private static final int JSON_OVERHEAD_BYTES = 512;

  /** Size of an escaped control character in a JSON string. */
  private static final int MAX_ESCAPE_BYTES = 6;

  /** What escapes or base64 add at most to a key, a value, or the values of all headers. */
  private static final int MAX_ADDED_TEXT_BYTES = 1024 * 1024;

  private static final long MAX_RESERVATION_STEP_BYTES = 256 * 1024;
  private static final int MAX_UNRESERVED_BYTES = 32 * 1024;
  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(5);

  /** The size of a filtered read, which is unrelated to that of the response. */
  private static final int SCAN_READ_BYTES = 256 * 1024;

  private final MemoryReservation memory;
  private final boolean raw;
  private final boolean asText;
  private final FilterThrottle throttle;
  private final ValueDecoder decoder;

  /** Null if every record is collected. */
  private final @Nullable FilteredScan scan;

  private int remainingEvents;
  private long collectedEvents;
  private long collectedBytes;
  private long collectedHeapBytes;
  private long remainingBytes;

  /** The parts of the remaining limits that are not in the current share. */
  private int withheldEvents;

  private long withheldBytes;

  /** Memory that has been reserved but not yet assigned to a record. */
  private long unusedReservedBytes;

  /** The most memory that an attempt to add the first record has needed. */
  private long firstRecordBytes;

  private boolean lacksMemory;

  private long reservationStepBytes = JSON_OVERHEAD_BYTES;
  private boolean empty = true;
  private Optional<ServiceError> error = Optional.empty();
  private long endOffset = Long.MAX_VALUE;
  private boolean reachedEnd;

  /** Creates an empty collector for all records. */
  public RecordCollector(SchemaProvider schemas, ReadLimits limits) {
    this(schemas, limits, null);
  }

  /** Creates an empty collector for the records that match the scan's filter. */
  public RecordCollector(SchemaProvider schemas, ReadLimits limits, @Nullable FilteredScan scan) {
    this.remainingEvents = limits.maxEvents();
    this.remainingBytes = limits.maxBytes();
    this.memory = limits.memory();
    this.raw = limits.raw();
    this.asText = limits.asText();
    this.scan = scan == null || scan.selectsAll() ? null : scan;
    this.throttle = scan == null ? new FilterThrottle() : scan.throttle();
    this.decoder = new ValueDecoder(schemas, throttle);
  }

  /** Called after a read, because the next one may return records with newer schemas. */
  void endRead() {
    throttle.release();
    decoder.resetBarrier();
    releaseUnusedMemory();
  }

  @Nullable FilteredScan scan() {
    return scan;
  }

  /** Excludes all records at or after this offset. Valid only for single-partition responses. */
  public void stopBefore(long offset) {
    endOffset = offset;
  }

  /** Returns the offset from which records are excluded; see {@link #stopBefore}. */
  long endOffset() {
    return endOffset;
  }

  /**
   * Makes the collector count as full, until {@link #endShare}, once it has reached this many more
   * events or bytes. The last record may exceed the bytes.
   */
  public void beginShare(int events, long bytes) {
    withheldEvents = Math.max(0, remainingEvents - events);
    withheldBytes = Math.max(0, remainingBytes - bytes);
  }

  /** Makes the rest of the response's limits available again. */
  public void endShare() {
    withheldEvents = 0;
    withheldBytes = 0;
  }

  private boolean isLimitReached() {
    return !empty && (remainingEvents <= withheldEvents || remainingBytes <= withheldBytes);
  }

  /** Returns whether no more records can be added. */
  public boolean isFull() {
    return error.isPresent()
        || reachedEnd
        || (scan != null && scan.isLimitReached())
        || isLimitReached();
  }

  /**
   * Returns the retriable error that prevented even the first record from being added: memory is
   * exhausted, or its schema cannot be looked up.
   */
  public Optional<ServiceError> error() {
    return error;
  }

  /** Allows another attempt after an {@link #error}. */
  public void clearError() {
    error = Optional.empty();
  }

  /** Ends the response with the records that it has, or else with the error. */
  void stop(ServiceError cause) {
    if (empty) {
      error = Optional.of(cause);
    } else {
      remainingBytes = 0;
    }
  }

  /**
   * If the first record lacked memory, blocks for up to five seconds to reserve it. The caller must
   * not hold a batch or a record.
   *
   * @return whether the memory has been reserved, so that the caller should add the record again
   */
  public boolean awaitMemory() {
    if (!lacksMemory) {
      return false;
    }
    lacksMemory = false;
    // Waiting readers must not keep memory from each other.
    memory.release(unusedReservedBytes);
    unusedReservedBytes = 0;
    if (!memory.reserveCapped(firstRecordBytes, MEMORY_TIMEOUT)) {
      return false;
    }
    unusedReservedBytes = firstRecordBytes;
    clearError();
    return true;
  }

  /**
   * Reserves memory for a batch if decoding its values may block, since the caller holds it
   * meanwhile. Records use up that memory, and {@link #releaseUnusedMemory} returns the rest.
   *
   * @param readBytes the size of the read buffer that the caller holds as well
   * @return false if memory is exhausted, which ends the response
   */
  public boolean tryHold(DecodedBatch batch, int readBytes) {
    // Filtered reads have permits instead.
    if (scan != null || raw || !batch.hasFramedValues()) {
      return true;
    }
    long bytes = readBytes + batch.memoryBytesOutside(0, 0);
    if (bytes > MAX_UNRESERVED_BYTES && !ensureUnusedMemory(bytes)) {
      stop(memoryExhaustedError());
      return false;
    }
    return true;
  }

  /** Releases what was reserved for batches and conversions beyond the needs of the records. */
  public void releaseUnusedMemory() {
    if (unusedReservedBytes > (empty ? 0 : MAX_RESERVATION_STEP_BYTES)) {
      memory.release(unusedReservedBytes);
      unusedReservedBytes = 0;
    }
  }

  /** Returns whether no record has been collected. */
  public boolean isEmpty() {
    return empty;
  }

  long collectedEvents() {
    return collectedEvents;
  }

  /** Returns the total size of the collected keys, values and headers. */
  public long collectedBytes() {
    return collectedBytes;
  }

  /**
   * Reads the next batches from a log. A large buffer is reserved as in {@link #tryHold}, since the
   * read may wait for the bucket. If that memory is lacking, reads as little as possible.
   *
   * @return null if memory is exhausted, which ends the response
   */
  @Nullable PartitionRead read(PartitionReader reader, UUID topicId, int partition, long offset)
      throws IOException {
    if (scan != null) { // Filtered reads have permits instead.
      return reader.read(topicId, partition, offset, SCAN_READ_BYTES);
    }
    int maxBytes = Math.clamp(remainingBytes - withheldBytes, 1, RecordBatch.MAX_BYTES);
    while (true) {
      try {
        return reader.read(topicId, partition, offset, maxBytes, this::allocate);
      } catch (ReadTarget.TargetFullException e) {
        if (maxBytes <= MAX_UNRESERVED_BYTES) {
          stopForBuffer(e.requiredBytes());
          return null;
        }
        maxBytes = MAX_UNRESERVED_BYTES;
      }
    }
  }

  /** Ends the response for lack of a read buffer, for which {@link #awaitMemory} then waits. */
  public void stopForBuffer(int bytes) {
    recordShortage(bytes);
    stop(memoryExhaustedError());
  }

  /** Allocates a read buffer, and reserves a large one as {@link #tryHold} does. Does not block. */
  public ByteBuffer allocate(int bytes) throws ReadTarget.TargetFullException {
    if (bytes > MAX_UNRESERVED_BYTES && !tryEnsureUnusedMemory(bytes)) {
      throw new ReadTarget.TargetFullException(bytes);
    }
    return ByteBuffer.allocate(bytes);
  }

  /**
   * Collects as many of the batch's records as fit, starting at index {@code from}.
   *
   * @param runs receives the collected records
   * @return the index of the first record that was neither collected nor skipped by the filter
   */
  int collect(DecodedBatch batch, int from, List<RecordRun> runs) {
    if (scan == null && (raw || !batch.hasFramedValues())) {
      return collectRun(batch, from, runs);
    }
    if (scan != null && !scan.usesValue()) {
      return collectCopies(batch.records(), from, runs);
    }
    try {
      DecodedBatch decoded = batch.withDecodedValues(decoder);
      return scan == null && decoded != batch
          ? collectRun(decoded, from, runs)
          : collectCopies(decoded.records(), from, runs);
    } catch (LeaderCallException e) {
      stop(e.error());
      return from;
    }
  }

  private int collectRun(DecodedBatch batch, int from, List<RecordRun> runs) {
    List<StoredRecord> records = batch.records();
    long heapBytesBefore = collectedHeapBytes;
    int to = from;
    while (to < records.size() && tryAdd(records.get(to))) {
      to++;
    }
    if (to == from) {
      return to;
    }
    long otherBytes = batch.memoryBytesOutside(to - from, collectedHeapBytes - heapBytesBefore);
    boolean mayRetainBatch =
        to - from == records.size()
            || memory.tryEnsureLongLived(memory.reservedBytes() + otherBytes);
    runs.add(
        mayRetainBatch
            ? new RecordRun(batch, from, to)
            : new RecordRun(DecodedBatch.copyOf(records.subList(from, to)), 0, to - from));
    return to;
  }

  /** Like {@link #collect}, but decodes and filters one record at a time. */
  int collectCopies(List<StoredRecord> records, int from, List<RecordRun> runs) {
    List<StoredRecord> matches = new ArrayList<>();
    int to = from;
    try (Lookahead lookahead = scan == null ? null : scan.lookAhead(records, from)) {
      for (; to < records.size() && !isFull(); to++) {
        if (records.get(to).offset() >= endOffset) {
          reachedEnd = true;
          break;
        }
        boolean isSkipped = scan != null && scan.trySkip(lookahead, to, records.get(to));
        if (!isSkipped && !addIfSelected(records.get(to), matches)) {
          break;
        }
      }
    } catch (LeaderCallException e) {
      stop(e.error());
    }
    if (!matches.isEmpty()) {
      runs.add(new RecordRun(DecodedBatch.copyOf(matches), 0, matches.size()));
    }
    return to;
  }

  /**
   * A filter sees the decoded value even if the response has the stored one.
   *
   * @return false if the record is selected but does not fit, or if there is no memory to convert
   *     it
   */
  private boolean addIfSelected(StoredRecord stored, List<StoredRecord> matches)
      throws LeaderCallException {
    FilteredScan filter = scan;
    if (filter != null && filter.usesValue() && !raw) {
      // Decodes the key too, so that a match need not be decoded again.
      filter.beforeEvaluating(stored);
      Optional<Boolean> isConsumed =
          decoder.decode(
              stored,
              /* isForFilter= */ true,
              maxJsonBytes -> reserveForConversion(stored, maxJsonBytes),
              record ->
                  Optional.of(!filter.matches(record) || (tryAdd(record) && matches.add(record))));
      return isConsumed.orElse(false);
    }
    if (filter != null && !filter.selects(stored, decoder)) {
      return true;
    }
    StoredRecord added = add(stored);
    return added != null && matches.add(added);
  }

  private @Nullable StoredRecord add(StoredRecord stored) throws LeaderCallException {
    if (raw) {
      StoredRecord record = stored.withDecoded(null, null);
      return tryAdd(record) ? record : null;
    }
    return decoder
        .decode(
            stored,
            /* isForFilter= */ false,
            maxJsonBytes -> reserveForConversion(stored, maxJsonBytes),
            record -> Optional.of(record).filter(this::tryAdd))
        .orElse(null);
  }

  /**
   * Reserves for the largest result before the first record is converted. Otherwise, the batches of
   * the readers that wait for a conversion could fill the pool, and each would discard its result.
   * The estimate is capped, so that the memory of other owners never makes it fail.
   */
  private boolean reserveForConversion(StoredRecord stored, long maxJsonBytes) {
    long maxBytes = memoryBytes(stored) + maxJsonBytes;
    boolean isReserved = !empty || ensureUnusedMemory(memory.capEstimate(maxBytes));
    if (!isReserved) {
      stop(memoryExhaustedError());
    }
    return isReserved;
  }

  /**
   * Adds a record that the caller has read itself.
   *
   * @return a copy of the record as the response must contain it, or null if it does not fit
   * @throws LeaderCallException if its schema cannot be looked up
   */
  public @Nullable StoredRecord decodeAndAdd(StoredRecord stored) throws LeaderCallException {
    try {
      StoredRecord record = add(stored);
      return record == null ? null : record.detach();
    } finally {
      throttle.release();
    }
  }

  /** Counts a record toward the response if it fits, and returns whether it did. */
  private boolean tryAdd(StoredRecord record) {
    if (record.offset() >= endOffset) {
      reachedEnd = true;
      return false;
    }
    if (isLimitReached()) {
      return false;
    }
    long contentBytes = sizeBytes(record);
    int headerCount = record.headers().size();
    long sizeBytes =
        RECORD_OVERHEAD_BYTES
            + contentBytes
            + (long) DecodedSize.HEADER_OVERHEAD_BYTES * headerCount;
    if (!empty && remainingBytes < sizeBytes) {
      remainingBytes = 0;
      return false;
    }
    if (empty) {
      throttle.release();
    } else if (decoder.isParseLimitReached()) {
      remainingBytes = 0;
      return false;
    }
    long jsonBytes = memoryBytes(record);
    if (!ensureUnusedMemory(jsonBytes)) {
      stop(memoryExhaustedError());
      return false;
    }
    unusedReservedBytes -= jsonBytes;
    empty = false;
    remainingEvents--;
    remainingBytes -= sizeBytes;
    collectedEvents++;
    collectedBytes += contentBytes;
    collectedHeapBytes += contentBytes + headerObjectsBytes(record);
    return true;
  }

  /**
   * Like {@link #tryEnsureUnusedMemory}, but lets {@link #awaitMemory} wait for what is lacking.
   */
  private boolean ensureUnusedMemory(long bytes) {
    boolean isReserved = tryEnsureUnusedMemory(bytes);
    if (!isReserved) {
      recordShortage(bytes);
    }
    return isReserved;
  }

  private void recordShortage(long bytes) {
    lacksMemory = empty;
    firstRecordBytes = Math.max(firstRecordBytes, bytes);
  }

  /** Grows the reservation in exponentially larger steps, without blocking. */
  private boolean tryEnsureUnusedMemory(long bytes) {
    if (unusedReservedBytes < bytes) {
      long missingBytes = bytes - unusedReservedBytes;
      reservationStepBytes = Math.min(2 * reservationStepBytes, MAX_RESERVATION_STEP_BYTES);
      if (reservationStepBytes > missingBytes && memory.tryReserve(reservationStepBytes)) {
        unusedReservedBytes += reservationStepBytes;
      } else if (empty
          ? memory.reserveCapped(missingBytes, Duration.ZERO)
          : memory.tryReserve(missingBytes)) {
        unusedReservedBytes += missingBytes;
      } else {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the most that a record needs, either in the heap or as JSON. A header takes less than
   * its objects do.
   */
  private long memoryBytes(StoredRecord record) {
    long nameBytes = 0;
    for (Header header : record.headers()) {
      nameBytes += header.name().length();
    }
    return JSON_OVERHEAD_BYTES
        + headerObjectsBytes(record)
        + MAX_ESCAPE_BYTES * nameBytes
        + maxTextBytes(headersBytes(record) - nameBytes)
        + memoryBytes(record.key(), record.decodedKey(), /* mayBeText= */ true)
        + memoryBytes(record.value(), record.decoded(), asText);
  }

  private static long memoryBytes(
      @Nullable ByteBuffer stored, @Nullable DecodedValue decoded, boolean mayBeText) {
    long storedBytes = sizeBytes(stored);
    long asStoredBytes = mayBeText ? maxTextBytes(storedBytes) : storedBytes + storedBytes / 2;
    // Even JSON is replaced by the stored bytes if a response cannot embed it.
    return decoded instanceof DecodedValue.AsJson asJson
        ? Math.max(asStoredBytes, storedBytes + asJson.json().remaining())
        : asStoredBytes + (long) MAX_ESCAPE_BYTES * ValueDecoder.sizeBytes(decoded);
  }

  private static long maxTextBytes(long bytes) {
    return Math.min(MAX_ESCAPE_BYTES * bytes, bytes + MAX_ADDED_TEXT_BYTES);
  }

  /**
   * Returns the total size of the record's key, value and headers. A decoded key or value counts in
   * its larger form.
   */
  public static long sizeBytes(StoredRecord record) {
    return keyBytes(record) + valueBytes(record) + headersBytes(record);
  }

  /** Returns {@link #sizeBytes} plus the objects of the headers, which may all be empty. */
  public static long heapBytes(StoredRecord record) {
    return sizeBytes(record) + headerObjectsBytes(record);
  }

  private static long headerObjectsBytes(StoredRecord record) {
    return (long) BatchPart.HEADER_HEAP_BYTES * record.headers().size();
  }

  private static long keyBytes(StoredRecord record) {
    return partBytes(record.key(), record.decodedKey());
  }

  private static long valueBytes(StoredRecord record) {
    return partBytes(record.value(), record.decoded());
  }

  private static long partBytes(@Nullable ByteBuffer stored, @Nullable DecodedValue decoded) {
    return switch (decoded) {
      case null -> sizeBytes(stored);
      case DecodedValue.Failed(String reason, _) -> sizeBytes(stored) + reason.length();
      case DecodedValue.AsJson(int _, ByteBuffer json) ->
          Math.max(sizeBytes(stored), json.remaining());
    };
  }

  private static long headersBytes(StoredRecord record) {
    long bytes = 0;
    for (Header header : record.headers()) {
      bytes += header.name().length() + (header.value() == null ? 0 : header.value().length);
    }
    return bytes;
  }

  private static long sizeBytes(@Nullable ByteBuffer bytes) {
    return bytes == null ? 0 : bytes.remaining();
  }

  /**
   * Returns the retriable error for a read that found an event but could not reserve memory for the
   * response.
   */
  public static ServiceError memoryExhaustedError() {
    return ServiceError.of(
            ErrorCode.OVERLOADED, "response memory is exhausted by slow clients; retry the request")
        .retrySoon();
  }

  /** Returns the retriable error for a read that could not decompress a large batch in time. */
  public static ServiceError toError(DecompressionBusyException e) {
    return ServiceError.of(ErrorCode.OVERLOADED, e.getMessage()).retrySoon();
  }
}
