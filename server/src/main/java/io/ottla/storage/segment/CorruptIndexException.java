package io.ottla.storage.segment;

import java.io.IOException;

/** Thrown when an index file is missing, malformed, or does not match its segment. */
final class CorruptIndexException extends IOException {
  private static final long serialVersionUID = 1L;

  CorruptIndexException(String message) {
    super(message);
  }
}
