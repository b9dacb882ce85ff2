package io.ottla.storage.segment;

import java.io.IOException;

/** Signals that an index from disk does not fit its segment. */
final class WrongIndexException extends IOException {
  private static final long serialVersionUID = 1L;

  WrongIndexException(String fact) {
    super(fact);
  }
}
