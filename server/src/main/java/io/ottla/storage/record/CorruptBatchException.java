package io.ottla.storage.record;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Signals that bytes are not a record batch: they are damaged, cut short, or hostile. The message
 * says what is wrong and, for stored bytes, in which file and where. No part of the batch may be
 * served.
 */
public sealed class CorruptBatchException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final long NOWHERE = -1;

  private final long positionBytes;

  public CorruptBatchException(String fact) {
    super(fact);
    this.positionBytes = NOWHERE;
  }

  public CorruptBatchException(String fact, Throwable cause) {
    this(fact, cause, NOWHERE);
  }

  private CorruptBatchException(String fact, Throwable cause, long positionBytes) {
    super(fact, cause);
    this.positionBytes = positionBytes;
  }

  /**
   * Returns an exception with the same fact and the place where the bytes are stored. Clients get
   * the message, so it names only the file and its partition's directory.
   */
  public CorruptBatchException at(Path file, long positionBytes) {
    Path shown = file.subpath(Math.max(0, file.getNameCount() - 2), file.getNameCount());
    return new CorruptBatchException(
        "damaged batch: file=%s positionBytes=%d: %s".formatted(shown, positionBytes, getMessage()),
        this,
        positionBytes);
  }

  /** Returns an exception with the same fact and the requested offset. */
  public CorruptBatchException forOffset(long offset) {
    return new CorruptBatchException(
        "%s (offset=%d)".formatted(getMessage(), offset), this, positionBytes);
  }

  /** Returns whether the position of the damage in a segment's file is known. */
  public boolean hasPosition() {
    return positionBytes != NOWHERE;
  }

  /** The position of the damage in its file; -1 if it is not known. */
  public long positionBytes() {
    return positionBytes;
  }

  /** Signals that a batch's records take more bytes than allowed once they are decompressed. */
  static final class TooLarge extends CorruptBatchException {
    private static final long serialVersionUID = 1L;

    TooLarge(int limitBytes) {
      super("more than %d bytes of records".formatted(limitBytes));
    }
  }
}
