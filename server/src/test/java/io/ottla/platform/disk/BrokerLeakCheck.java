package io.ottla.platform.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirDeletionStrategy;

/**
 * Fails a test that leaves a broker running in its {@code @TempDir}. Ratis locks a file in the
 * directory of each running replica. Stateless.
 */
public final class BrokerLeakCheck implements TempDirDeletionStrategy {
  private static final String LOCK_FILE = "in_use.lock";

  @Override
  public DeletionResult delete(
      Path directory, AnnotatedElementContext element, ExtensionContext extension)
      throws IOException {
    List<Path> running = runningReplicas(directory);
    DeletionResult result = Standard.INSTANCE.delete(directory, element, extension);
    assertThat(running).as("replicas that the test has left running").isEmpty();
    return result;
  }

  /** Returns the directories of the replicas that this process runs below {@code directory}. */
  public static List<Path> runningReplicas(Path directory) {
    List<Path> running = new ArrayList<>();
    // Unlike Files.walk, this tolerates what a test has deleted or made unreadable.
    for (File file : Objects.requireNonNullElse(directory.toFile().listFiles(), new File[0])) {
      if (file.getName().equals(LOCK_FILE) && isLockedByThisProcess(file.toPath())) {
        running.add(directory);
      } else if (Files.isDirectory(file.toPath(), LinkOption.NOFOLLOW_LINKS)) {
        running.addAll(runningReplicas(file.toPath()));
      }
    }
    return running;
  }

  private static boolean isLockedByThisProcess(Path file) {
    try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      var _ = channel.tryLock();
      return false;
    } catch (OverlappingFileLockException e) {
      return true;
    } catch (IOException e) {
      return false; // deleted or damaged by the test
    }
  }
}
