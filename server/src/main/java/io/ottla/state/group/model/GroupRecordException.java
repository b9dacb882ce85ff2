package io.ottla.state.group.model;

import java.io.IOException;

/**
 * Signals a record of {@code __consumer_offsets} that this version must not use. A newer version
 * wrote it, or it is not a group record.
 */
public final class GroupRecordException extends IOException {
  private static final long serialVersionUID = 1L;

  GroupRecordException(String fact) {
    super(fact);
  }

  GroupRecordException(String fact, Throwable cause) {
    super(fact, cause);
  }
}
