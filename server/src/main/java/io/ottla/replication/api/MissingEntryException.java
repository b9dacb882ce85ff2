package io.ottla.replication.api;

import java.io.IOException;

/** Indicates that a committed entry has been purged from a journal, or is corrupt there. */
public final class MissingEntryException extends IOException {
  private static final long serialVersionUID = 1L;

  public MissingEntryException(long index) {
    super("journal entry " + index + " has been purged or is corrupt");
  }
}
