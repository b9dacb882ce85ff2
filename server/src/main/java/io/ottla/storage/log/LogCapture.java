package io.ottla.storage.log;

import io.ottla.storage.segment.LogFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A point-in-time view of a log, taken for a checkpoint. Created by the apply thread, and used by
 * the checkpoint thread while appends continue.
 */
public interface LogCapture {
  /** Returns the captured state, which can be passed to {@link PartitionLog#restore}. */
  LogCheckpoint checkpoint();

  /** Fsyncs the files that the checkpoint references. If this fails, the log must be restored. */
  void flush() throws IOException;

  /**
   * Returns the files that the checkpoint references. Indexes are excluded, because they can be
   * rebuilt.
   */
  List<LogFile> files();

  /**
   * Returns the files that neither this checkpoint nor any later one references, if there are any.
   * The result does not keep this capture on the heap.
   */
  Optional<ObsoleteFiles> obsoleteFiles();

  /** Files of a log that only older checkpoints reference. */
  interface ObsoleteFiles {
    /** Deletes the files. Call only after the checkpoint is durable. */
    void delete() throws IOException;
  }
}
