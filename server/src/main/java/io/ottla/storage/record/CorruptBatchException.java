package io.ottla.storage.record;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when data is not a valid record batch, because it is corrupt, truncated or malicious. The
 * message describes the problem and, for stored data, gives the file and position. No part of the
 * batch may be served.
 */
public sealed class CorruptBatchException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final long UNKNOWN_POSITION = -1;

  private final long positionBytes;

  public CorruptBatchException(String message) {
    super(message);
    this.positionBytes = UNKNOWN_POSITION;
  }

  public CorruptBatchException(String message, Throwable cause) {
    this(message, cause, UNKNOWN_POSITION);
  }

  private CorruptBatchException(String message, Throwable cause, long positionBytes) {
    super(message, cause);
    this.positionBytes = positionBytes;
  }

  /**
   * Wraps this exception, adding the file and position of the batch. The message reaches clients,
   * so it includes only the file name and the partition directory.
   */
  public CorruptBatchException withLocation(Path file, long positionBytes) {
    Path shortPath = file.subpath(Math.max(0, file.getNameCount() - 2), file.getNameCount());
    return new CorruptBatchException(
        "corrupt batch: file=%s positionBytes=%d: %s"
            .formatted(shortPath, positionBytes, getMessage()),
        this,
        positionBytes);
  }

  /** Wraps this exception, adding the requested offset to the message. */
  public CorruptBatchException withOffset(long offset) {
    return new CorruptBatchException(
        "%s (offset=%d)".formatted(getMessage(), offset), this, positionBytes);
  }

  /** Returns whether the position of the corruption in the segment file is known. */
  public boolean hasPosition() {
    return positionBytes != UNKNOWN_POSITION;
  }

  /** Returns the position of the corruption in the segment file, or -1 if it is unknown. */
  public long positionBytes() {
    return positionBytes;
  }

  /** Thrown when the decompressed records of a batch exceed a limit. */
  static final class TooLarge extends CorruptBatchException {
    private static final long serialVersionUID = 1L;

    TooLarge(int limitBytes) {
      this("the uncompressed records exceed %d bytes".formatted(limitBytes));
    }

    TooLarge(String message) {
      super(message);
    }
  }
}
