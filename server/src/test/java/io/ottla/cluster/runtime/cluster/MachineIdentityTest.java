package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineIdentityTest {
  @TempDir private Path root;

  private Map<String, String> environment = Map.of();

  private MachineIdentity read(String hostName, String machineId, String... addresses)
      throws IOException {
    Files.writeString(
        Files.createDirectories(root.resolve("proc/sys/kernel")).resolve("hostname"),
        hostName + "\n");
    Files.writeString(
        Files.createDirectories(root.resolve("etc")).resolve("machine-id"), machineId);
    return MachineIdentity.read(root, environment, List.of(addresses));
  }

  @Test
  void machineWithAnyOtherNameIsAnotherOne() throws IOException {
    assertThat(read("a", "1", "10.0.0.1"))
        .isEqualTo(read("a", "1", "10.0.0.1"))
        .isNotEqualTo(read("b", "1", "10.0.0.1"))
        .isNotEqualTo(read("a", "2", "10.0.0.1"))
        .isNotEqualTo(read("a", "1", "10.0.0.2"));
  }

  @Test
  void recreatedContainerIsTheSameMachine() throws IOException {
    Files.createFile(root.resolve(".dockerenv"));

    assertThat(read("a", "1", "a", "10.0.0.1", "events.example.org"))
        .isEqualTo(read("b", "2", "b", "fd00::2", "events.example.org"));
  }

  @Test
  void podInAnotherNamespaceIsAnotherMachine() throws IOException {
    environment = Map.of("KUBERNETES_SERVICE_HOST", "10.0.0.1");

    assertThat(read("ottla-0", "", "ottla-0.peers.live", "10.0.0.2"))
        .isEqualTo(read("ottla-0", "", "ottla-0.peers.live", "10.0.0.3"))
        .isNotEqualTo(read("ottla-0", "", "ottla-0.peers.staging", "10.0.0.2"));
  }
}
