package io.ottla.cluster.runtime.cluster;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The names that a server keeps when it restarts, but that one which starts from an image of its
 * disk usually does not have (decision 115). Immutable.
 */
public record MachineIdentity(List<String> names) {
  /**
   * Reads the host name and the machine id (see {@code machine-id(5)}), and adds the addresses. A
   * container gets a new host name and IP address whenever it is recreated, and its machine id is
   * that of its image, so only its other addresses count.
   *
   * @param root the root of the file system
   * @param addresses the server's hosts, as names or IP addresses
   */
  public static MachineIdentity read(
      Path root, Map<String, String> environment, List<String> addresses) {
    String hostName = readOrEmpty(root.resolve("proc/sys/kernel/hostname"));
    List<String> names = new ArrayList<>(addresses);
    if (isContainer(root, environment)) {
      names.removeIf(name -> name.equals(hostName) || InetAddresses.isInetAddress(name));
    } else {
      names.add(hostName);
      names.add(readOrEmpty(root.resolve("etc/machine-id")));
    }
    return new MachineIdentity(names.stream().distinct().sorted().toList());
  }

  /** Recognizes Docker, Podman, Kubernetes, Amazon ECS, and what follows systemd's convention. */
  private static boolean isContainer(Path root, Map<String, String> environment) {
    return Files.exists(root.resolve(".dockerenv"))
        || Files.exists(root.resolve("run/.containerenv"))
        || environment.containsKey("KUBERNETES_SERVICE_HOST")
        || environment.containsKey("ECS_CONTAINER_METADATA_URI_V4")
        || environment.containsKey("container");
  }

  private static String readOrEmpty(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
