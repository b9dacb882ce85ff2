package io.ottla.torture.run;

import io.ottla.driver.DirectoryTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * The temporary working directory of a run, deleted on close. Not thread-safe.
 *
 * @param keep decides on close whether to keep the directory instead of deleting it
 */
public record Workspace(Path directory, BooleanSupplier keep) implements AutoCloseable {
  /** Creates a new directory under {@code parent}, creating the parent if necessary. */
  public static Workspace create(Path parent, BooleanSupplier keep) throws IOException {
    Path absoluteParent = Files.createDirectories(parent.toAbsolutePath().normalize());
    return new Workspace(Files.createTempDirectory(absoluteParent, "torture-"), keep);
  }

  public Path resolve(String name) {
    return directory.resolve(name);
  }

  @Override
  public void close() {
    if (keep.getAsBoolean()) {
      System.out.println("working directory kept: " + directory);
      return;
    }
    try {
      DirectoryTrees.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
