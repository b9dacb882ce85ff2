package io.ottla.platform.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SystemDiskTest {
  private final Disk disk = new SystemDisk();
  @TempDir private Path tempDir;

  @Test
  void largeReadsAndWritesTransferAllBytes() throws IOException {
    byte[] bytes = new byte[3 * 1024 * 1024 + 17];
    new Random(3).nextBytes(bytes);
    Path path = tempDir.resolve("large");

    ByteBuffer target = ByteBuffer.allocate(bytes.length + 5);
    int bytesRead;
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE)) {
      ByteBuffer source = ByteBuffer.wrap(bytes);
      file.write(source, 0);
      assertThat(source.hasRemaining()).isFalse();
      bytesRead = file.read(target, 0);
    }

    assertThat(bytesRead).isEqualTo(bytes.length);
    assertThat(target.position()).isEqualTo(bytes.length);
    assertThat(target.limit()).isEqualTo(bytes.length + 5);
    assertThat(Files.readAllBytes(path)).isEqualTo(bytes);
  }

  @Test
  void openModeDeterminesWhetherFileMustExist() throws IOException {
    Path path = tempDir.resolve("f");

    assertThatThrownBy(() -> disk.open(path, Disk.OpenMode.READ))
        .isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.open(path, Disk.OpenMode.READ_WRITE))
        .isInstanceOf(NoSuchFileException.class);
    disk.open(path, Disk.OpenMode.CREATE).close();
    assertThatThrownBy(() -> disk.open(path, Disk.OpenMode.CREATE))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  @Test
  void deleteTreeDoesNotFollowSymlinks() throws IOException {
    Path outside = Files.createDirectory(tempDir.resolve("outside"));
    Files.writeString(outside.resolve("kept"), "kept");
    Path tree = tempDir.resolve("tree");
    disk.createDirectories(tree.resolve("a/b"));
    disk.writeDurably(tree.resolve("a/b/c"), new byte[] {1});
    Files.createSymbolicLink(tree.resolve("link"), outside);

    disk.deleteTree(tree);
    disk.deleteTree(tree);

    assertThat(tree).doesNotExist();
    assertThat(outside.resolve("kept")).hasContent("kept");
  }

  @Test
  void existsDistinguishesMissingPathFromIoError() throws IOException {
    Path loop = Files.createSymbolicLink(tempDir.resolve("loop"), tempDir.resolve("loop"));
    Path dangling =
        Files.createSymbolicLink(tempDir.resolve("dangling"), tempDir.resolve("nowhere"));
    Path file = Files.writeString(tempDir.resolve("file"), "");

    assertThat(disk.exists(file)).isTrue();
    assertThat(disk.exists(dangling)).isTrue();
    assertThat(disk.exists(tempDir.resolve("missing"))).isFalse();
    assertThat(disk.exists(tempDir.resolve("missing/below"))).isFalse();
    assertThat(disk.exists(file.resolve("below"))).isFalse();
    assertThatThrownBy(() -> disk.exists(loop.resolve("below"))).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.exists(tempDir.resolve("n".repeat(300))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void listDistinguishesMissingDirectoryFromIoError() throws IOException {
    Path loop = Files.createSymbolicLink(tempDir.resolve("loop"), tempDir.resolve("loop"));
    Path file = Files.writeString(tempDir.resolve("file"), "");

    assertThat(disk.list(tempDir.resolve("missing"))).isEmpty();
    assertThatThrownBy(() -> disk.list(loop)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.list(file)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.deleteTree(loop.resolve("below")))
        .isInstanceOf(IOException.class);
  }

  @Test
  void createsFilesAndDirectoriesWithOwnerOnlyPermissions() throws IOException {
    Path directory = tempDir.resolve("a/b");

    disk.createDirectories(directory);
    disk.open(directory.resolve("opened"), Disk.OpenMode.CREATE).close();
    disk.writeDurably(directory.resolve("written"), new byte[] {1});

    assertThat(permissions(tempDir.resolve("a"))).isEqualTo("rwx------");
    assertThat(permissions(directory)).isEqualTo("rwx------");
    assertThat(permissions(directory.resolve("opened"))).isEqualTo("rw-------");
    assertThat(permissions(directory.resolve("written"))).isEqualTo("rw-------");
  }

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void replacedFileKeepsItsMode() throws IOException {
    Path path = Files.createFile(tempDir.resolve("f"));
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-r-----"));

    disk.writeDurably(path, new byte[] {1});

    assertThat(permissions(path)).isEqualTo("rw-r-----");
  }

  @Test
  void durableWriteReplacesExistingFile() throws IOException {
    Path path = tempDir.resolve("f");

    disk.writeDurably(path, new byte[] {1, 2, 3});
    disk.writeDurably(path, new byte[] {4});

    assertThat(disk.readAll(path)).containsExactly(4);
    assertThat(disk.list(tempDir)).containsExactly(path);
    assertThat(disk.sizeBytes(path)).isEqualTo(1);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void capacityExcludesReservedBlocks(@TempDir Path directory) throws IOException {
    Process df = new ProcessBuilder("df", "-Pk", directory.toString()).start();
    String[] columns =
        df.inputReader(StandardCharsets.UTF_8).lines().toList().getLast().split(" +", -1);
    long usedAndAvailableBytes = (Long.parseLong(columns[2]) + Long.parseLong(columns[3])) * 1024;

    assertThat(new SystemDisk().space(directory).capacityBytes())
        .isCloseTo(usedAndAvailableBytes, withinPercentage(3));
  }
}
