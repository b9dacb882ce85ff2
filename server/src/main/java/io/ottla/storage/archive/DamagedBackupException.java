package io.ottla.storage.archive;

import java.io.IOException;

/**
 * Signals that bytes are not a whole backup that this build can read. The message says what is
 * wrong and where, in words for a person.
 */
public final class DamagedBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  DamagedBackupException(String fact) {
    super(fact);
  }

  DamagedBackupException(String fact, Throwable cause) {
    super(fact, cause);
  }
}
