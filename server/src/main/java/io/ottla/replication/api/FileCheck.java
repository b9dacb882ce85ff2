package io.ottla.replication.api;

import io.ottla.replication.api.ReplicatedState.PinnedFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Judges the files that a rebuild copies, and decides where they go, for the state that will own
 * them. Used by the rebuild's thread only.
 */
@FunctionalInterface
public interface FileCheck {
  /** A check that accepts every file as it is, for a state without files. */
  FileCheck NONE = (_, _) -> {};

  /**
   * Called when a file has been copied in full, in the order of the checkpoint's files. The copy is
   * not in its final place yet. Its damaged bytes are replaced by another replica's, if one has
   * them whole. Otherwise they stay, and the next reader finds them again.
   *
   * @param copy the present path of the copy
   * @throws IOException when the disk below the copy fails
   */
  void copied(PinnedFile file, Path copy) throws IOException;

  /**
   * Returns the place here for a directory of the other broker. Anything at that place belongs to
   * the group and is removed when the copy arrives. Nobody else may take the place until then.
   *
   * @param directory the directory of some of the checkpoint's files, relative to the other
   *     broker's directory
   * @return the place, relative to this broker's directory; different for each directory, and the
   *     same when asked again
   */
  default Path place(Path directory) throws IOException {
    return directory;
  }
}
