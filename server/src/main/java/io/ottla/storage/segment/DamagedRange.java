package io.ottla.storage.segment;

import io.ottla.storage.record.CorruptBatchException;
import java.nio.file.Path;

/**
 * A range of bytes of a segment that are not the expected batches. Immutable.
 *
 * @param file the segment's {@code .log} file
 * @param place the start of the damage; everything in front of it is whole
 * @param lengthBytes the distance to the next whole batch, or to the segment's end
 * @param startOffset the first offset that cannot be read
 * @param nextOffset the offset behind the last one that cannot be read
 * @param fact the reason, for the log
 */
public record DamagedRange(
    Path file,
    BatchPosition place,
    long lengthBytes,
    long startOffset,
    long nextOffset,
    String fact) {

  CorruptBatchException toException() {
    return new CorruptBatchException(fact).at(file, place.positionBytes());
  }
}
