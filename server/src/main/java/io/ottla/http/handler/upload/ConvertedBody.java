package io.ottla.http.handler.upload;

import io.ottla.http.file.FileRecords;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.wire.body.ByteSource;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A body in JSON or CSV, as NDJSON. A read returns at most one line, so {@link #line} belongs to
 * the line that was read last. Not thread-safe.
 */
final class ConvertedBody implements ByteSource {
  private static final int PARSER_BYTES = 64 * 1024;

  /** A record exists as bytes, as characters and as JSON, in buffers that double in size. */
  private static final int RECORD_COPIES = 8;

  /**
   * The request's other buffers, apart from two copies of the record: its events and its inflater.
   */
  private static final int OTHER_BYTES = 1 << 20;

  /** The default limit of an event, and a margin for what the parser reads ahead. */
  private static final int USUAL_RECORD_BYTES = (1 << 20) + PARSER_BYTES;

  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(3);

  private final FileRecords records;
  private final BiPredicate<Long, ServiceError> trySkip;
  private final LongConsumer charge;
  private long convertedBytes;
  private long chargedBytes;

  /** The unread JSON of the current record, or null once its line feed has been read too. */
  private @Nullable ByteBuffer pending;

  /** Creates the reader of a format. */
  @FunctionalInterface
  interface Format {
    FileRecords open(InputStream in, LongConsumer onRecordBytes, ProduceStream stream);
  }

  /**
   * Creates a body.
   *
   * @param trySkip returns whether the invalid record on a zero-based line is skipped
   * @param charge is told the bytes that the conversion adds. The JSON of a row repeats the
   *     header's names, so it can be hundreds of times larger
   */
  ConvertedBody(FileRecords records, BiPredicate<Long, ServiceError> trySkip, LongConsumer charge) {
    this.records = records;
    this.trySkip = trySkip;
    this.charge = charge;
  }

  /**
   * Grows the reservation to what the parser needs for a record of this size. A usual record is
   * never too large: it is charged at most what the pool can spare, and the rest uses the heap's
   * headroom.
   */
  static void reserve(MemoryReservation memory, MemoryPool pool, long recordBytes) {
    long neededBytes = PARSER_BYTES + RECORD_COPIES * recordBytes;
    // Beyond this, the request would wait for its own memory, and its client would retry it
    // forever.
    long spareBytes =
        pool.limitBytes() - OTHER_BYTES - 2 * Math.max(recordBytes, USUAL_RECORD_BYTES);
    if (neededBytes > spareBytes && recordBytes > USUAL_RECORD_BYTES) {
      throw new ServiceException(
          ErrorCode.RECORD_TOO_LARGE, "The record is too large, or lacks a closing quote.");
    }
    long bytes = Math.min(neededBytes, spareBytes);
    if (!memory.ensureReserved(bytes, MEMORY_TIMEOUT)) {
      throw HttpErrors.OVERLOADED.exception();
    }
  }

  /** Returns the one-based line of the body on which the current record starts. */
  long line() {
    return records.line();
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    if (pending == null) {
      pending = nextRecord();
      if (pending == null) {
        return -1;
      }
      convertedBytes += pending.remaining();
      long addedBytes = convertedBytes - records.bytesRead() - chargedBytes;
      if (addedBytes > 0) {
        chargedBytes += addedBytes;
        charge.accept(addedBytes);
      }
    }
    int count = Math.min(length, pending.remaining());
    pending.get(buffer, from, count);
    if (count < length) {
      buffer[from + count++] = '\n';
      pending = null;
    }
    return count;
  }

  /** Returns null at the end of the body, and a blank line for a record that is skipped. */
  private @Nullable ByteBuffer nextRecord() {
    boolean isSkippable = false;
    try {
      isSkippable = records.next();
      return isSkippable ? ByteBuffer.wrap(records.toJson()) : null;
    } catch (ServiceException e) {
      if (isSkippable && trySkip.test(line() - 1, e.error())) {
        return ByteBuffer.allocate(0);
      }
      throw e.error().with(new ErrorDetail.Line(line())).exception();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
