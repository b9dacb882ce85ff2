package io.ottla.storage.archive;

import java.io.IOException;

/**
 * Thrown when the input is not an intact backup in a supported format version. The message is meant
 * for users, and describes the problem and its location.
 */
public final class DamagedBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  DamagedBackupException(String message) {
    super(message);
  }

  DamagedBackupException(String message, Throwable cause) {
    super(message, cause);
  }
}
