package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.MountTable;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a server never takes an empty mount point for a new data directory. */
class DataVolumesTest {
  private Path root;
  private Path data;
  private DataVolumes volumes;

  @BeforeEach
  void describeAVolumeThatIsNotMounted(@TempDir Path directory) throws IOException {
    root = directory.toRealPath();
    data = root.resolve("disk1/ottla");
    volumes = new DataVolumes(new SystemDisk(), new MountTable(root));
    write("etc/fstab", "/dev/b " + root + "/disk1 ext4 nofail 0 2");
    write("proc/self/mounts", "/dev/a / ext4 rw 0 0");
  }

  @Test
  void newDeploymentNeedsTheVolumesOfAllItsDirectories() throws IOException {
    List<Path> directories = List.of(root.resolve("other"), data);

    assertThatThrownBy(() -> volumes.requireMounted(directories))
        .hasMessageContainingAll(data.toString(), "/etc/fstab");

    write("proc/self/mounts", "/dev/b " + root + "/disk1 ext4 rw 0 0");
    assertThatCode(() -> volumes.requireMounted(directories)).doesNotThrowAnyException();
  }

  @Test
  void existingDeploymentStartsWithoutOneOfItsVolumes() throws IOException {
    write("other/deployment.json", "{}");

    assertThatCode(() -> volumes.requireMounted(List.of(data, root.resolve("other"))))
        .doesNotThrowAnyException();
  }

  private void write(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
