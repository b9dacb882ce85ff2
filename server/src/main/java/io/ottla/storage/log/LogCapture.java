package io.ottla.storage.log;

import io.ottla.storage.segment.LogFile;
import java.io.IOException;
import java.util.List;

/**
 * A log at one moment, for a checkpoint. The apply thread makes it. The checkpoint thread uses it
 * while the log continues.
 */
public interface LogCapture {
  /** The checkpoint to which {@link PartitionLog#restore} can return. */
  LogCheckpoint checkpoint();

  /**
   * Makes the files that the checkpoint names durable. After a failure the log must be restored.
   */
  void force() throws IOException;

  /** The files that the checkpoint names, without indexes, since restoring rebuilds those. */
  List<LogFile> files();

  /**
   * Removes the files that neither this checkpoint nor a later one names. The checkpoint must be
   * durable.
   */
  void removeDoomed() throws IOException;
}
