package io.ottla.replication.api;

import io.ottla.replication.api.ReplicatedState.PinnedFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Lets a state machine verify the files that a rebuild copies and choose their destination.
 * Confined to the rebuild thread.
 */
@FunctionalInterface
public interface FileCheck {
  /** Accepts every file unchanged. For state machines without files. */
  FileCheck NONE = (_, _) -> {};

  /**
   * Verifies a fully copied file before it is moved to its final location. Called in the order of
   * the checkpoint's file list. Corrupt bytes are repaired from another replica if one has them
   * intact. Otherwise they are left for the next reader to detect.
   *
   * @param copy the temporary path of the copy
   * @throws IOException if the disk holding the copy fails
   */
  void verifyCopy(PinnedFile file, Path copy) throws IOException;

  /**
   * Maps a directory on the source broker to its destination on this broker. Anything already at
   * the destination belongs to the group and is deleted when the copy is installed. The destination
   * must remain reserved until then.
   *
   * @param directory a directory containing files of the checkpoint, relative to the source
   *     broker's directory
   * @return the destination relative to this broker's directory; distinct for each source directory
   *     and stable across calls
   */
  default Path targetDirectory(Path directory) throws IOException {
    return directory;
  }
}
