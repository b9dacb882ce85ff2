package io.ottla.server;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An empty file in each data directory, which records that a setting was once in use. Immutable.
 * The data directories must be locked.
 *
 * @param name starts with a dot, which no log directory does
 */
record MarkerFile(Disk disk, List<Path> directories, String name) {
  /** Returns the directories that have the file. */
  List<Path> markedDirectories() throws IOException {
    List<Path> marked = new ArrayList<>();
    for (Path directory : directories) {
      if (disk.exists(directory.resolve(name))) {
        marked.add(directory);
      }
    }
    return marked;
  }

  /** Durably creates the file in each directory that lacks it. */
  void create() throws IOException {
    for (Path directory : directories) {
      if (!disk.exists(directory.resolve(name))) {
        disk.writeDurably(directory.resolve(name), new byte[0]);
      }
    }
  }

  /** Durably deletes the file from one of the {@link #markedDirectories}. */
  void deleteFrom(Path directory) throws IOException {
    disk.delete(directory.resolve(name));
    disk.forceDirectory(directory);
  }
}
