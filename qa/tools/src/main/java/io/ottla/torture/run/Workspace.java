package io.ottla.torture.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A directory of a run's own, removed at its end unless it is to be kept. One owner.
 *
 * @param keep whether the directory stays at the end
 */
public record Workspace(Path directory, boolean keep) implements AutoCloseable {
  /** Creates a directory below {@code parent}, which is created if it does not exist. */
  public static Workspace create(Path parent, boolean keep) throws IOException {
    Path made = Files.createDirectories(parent.toAbsolutePath().normalize());
    return new Workspace(Files.createTempDirectory(made, "torture-"), keep);
  }

  public Path resolve(String name) {
    return directory.resolve(name);
  }

  @Override
  public void close() {
    if (keep) {
      System.out.println("kept: " + directory);
      return;
    }
    try {
      Trees.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
