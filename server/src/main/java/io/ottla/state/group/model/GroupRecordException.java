package io.ottla.state.group.model;

import java.io.IOException;

/**
 * Thrown when a {@code __consumer_offsets} record or a group table snapshot is malformed or has an
 * unsupported version.
 */
public final class GroupRecordException extends IOException {
  private static final long serialVersionUID = 1L;

  GroupRecordException(String message) {
    super(message);
  }

  GroupRecordException(String message, Throwable cause) {
    super(message, cause);
  }
}
