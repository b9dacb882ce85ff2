package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BucketVolumeTest {
  private Path root;
  private Path point;

  @BeforeEach
  void describeAVolumeThatIsNotMounted(@TempDir Path directory) throws IOException {
    root = directory.toRealPath();
    point = Files.createDirectory(root.resolve("my volume"));
    Files.writeString(
        Files.createDirectory(root.resolve("etc")).resolve("fstab"),
        """
        #/dev/old %1$s/other ext4 defaults 0 0

        /dev/a / ext4 defaults 0 1
        /dev/b none swap sw 0 0
        nas:/backup\t%1$s/my\\040volume/ nfs nofail 0 0
        """
            .formatted(root));
    mount("/");
  }

  private void mount(String path) throws IOException {
    Files.writeString(
        Files.createDirectories(root.resolve("proc/self")).resolve("mounts"),
        "device " + path + " ext4 rw 0 0\n");
  }

  @Test
  void directoryBelowAnEntryOfFstabNeedsItsMount() throws IOException {
    Path link = Files.createSymbolicLink(root.resolve("link"), point);
    List<Path> directories = List.of(point, point.resolve("new/ottla"), link.resolve("ottla"));

    for (Path directory : directories) {
      var volume = new BucketVolume(directory, root);
      assertThat(volume.findObjection(List.of()).orElseThrow()).contains("fstab", "my volume");
      assertThat(volume.findWarning(List.of()).orElseThrow()).contains("fstab");
    }

    mount(root + "/my\\040volume");
    for (Path directory : directories) {
      assertThat(new BucketVolume(directory, root).findObjection(List.of())).isEmpty();
    }
  }

  @Test
  void otherDirectoryOnTheRootFileSystemOnlyGetsAWarning() throws IOException {
    var volume = new BucketVolume(root.resolve("other"), root);

    assertThat(volume.findObjection(List.of())).isEmpty();
    assertThat(volume.findWarning(List.of()).orElseThrow()).contains("root file system");
  }
}
