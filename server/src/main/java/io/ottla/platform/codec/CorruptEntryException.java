package io.ottla.platform.codec;

import java.io.IOException;

/**
 * Thrown when a serialized entry, message or checkpoint is malformed or was written by a newer
 * version.
 */
public final class CorruptEntryException extends IOException {
  private static final long serialVersionUID = 1L;

  public CorruptEntryException(String message) {
    super(message);
  }

  public CorruptEntryException(String message, Throwable cause) {
    super(message, cause);
  }
}
