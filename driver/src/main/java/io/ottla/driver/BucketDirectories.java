package io.ottla.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prepares a directory for a server's {@code --bucket}. Thread-safe. */
public final class BucketDirectories {
  private BucketDirectories() {}

  /** Does what {@code ottla backup init} does, but without a server. Idempotent. */
  public static void initialize(Path directory) throws IOException {
    Files.write(Files.createDirectories(directory).resolve(".ottla-bucket"), new byte[0]);
  }
}
