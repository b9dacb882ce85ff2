package io.ottla.server;

import io.ottla.platform.disk.IoFailure;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Implements {@code --temporary}, which ties a server and its data to the lifetime of its parent
 * process. The parent holds a pipe to the server's standard input. The kernel closes that pipe
 * however the parent ends, so the parent needs no cleanup code. Stateless.
 */
final class TemporaryMode {
  static final String FLAG = "--temporary";

  private TemporaryMode() {}

  /** Creates a directory that is deleted when the JVM exits. */
  static Path createDataDirectory() throws IOException {
    Path directory = Files.createTempDirectory("ottla-temporary-");
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> delete(directory), "delete-temporary-data"));
    return directory;
  }

  private static void delete(Path directory) {
    try {
      new SystemDisk().deleteTree(directory);
    } catch (IOException e) {
      // Logging has already been shut down.
      System.err.println("ottla: cannot delete " + directory + ": " + IoFailure.reason(e));
    }
  }

  /** Runs the action on a background thread once standard input has ended. */
  static void onEndOfInput(Runnable action) {
    Runnable monitor =
        () -> {
          discardInput();
          action.run();
        };
    Thread.ofPlatform().daemon().name("stdin-monitor").start(monitor);
  }

  private static void discardInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
      System.err.println("ottla: stopping the temporary server, because its input has ended");
    } catch (IOException e) {
      System.err.println("ottla: stopping the temporary server: " + IoFailure.reason(e));
    }
  }
}
