package io.ottla.state.producer;

import java.io.IOException;

/**
 * An error for bytes that are not an entry, a result or a checkpoint of this version or an older
 * one.
 */
public final class CorruptEntryException extends IOException {
  private static final long serialVersionUID = 1L;

  public CorruptEntryException(String fact) {
    super(fact);
  }

  public CorruptEntryException(String fact, Throwable cause) {
    super(fact, cause);
  }
}
