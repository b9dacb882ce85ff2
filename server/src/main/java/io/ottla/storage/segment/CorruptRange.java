package io.ottla.storage.segment;

import io.ottla.storage.record.CorruptBatchException;
import java.nio.file.Path;

/**
 * A byte range of a segment that does not contain the expected batches. Immutable.
 *
 * @param file the segment's {@code .log} file
 * @param position the start of the range, where the preceding intact data ends
 * @param lengthBytes the distance to the next intact batch, or to the end of the segment
 * @param startOffset the first unreadable offset
 * @param nextOffset the exclusive end of the unreadable offsets
 * @param reason a description of the corruption, for log messages
 */
public record CorruptRange(
    Path file,
    BatchPosition position,
    long lengthBytes,
    long startOffset,
    long nextOffset,
    String reason) {

  CorruptBatchException toException() {
    return new CorruptBatchException(reason).withLocation(file, position.positionBytes());
  }
}
