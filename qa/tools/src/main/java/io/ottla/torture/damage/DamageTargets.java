package io.ottla.torture.damage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the damage targets in a data directory and classifies them by name. An unrecognized file is
 * also a target, with its name as its kind, so new file types are covered automatically.
 */
final class DamageTargets {
  private static final Pattern GROUP_FILE = Pattern.compile("raft/([^/]+)/(.*/)?([^/]+)");
  private static final Pattern CHECKPOINT = Pattern.compile("checkpoints/([^/]+)/[^/]+");
  private static final Pattern PARTITION_FILE = Pattern.compile("topics/([^/]+)/([^/]+)");

  private final Path dataDirectory;
  private final String cluster;

  DamageTargets(Path dataDirectory, String cluster) {
    this.dataDirectory = dataDirectory;
    this.cluster = cluster;
  }

  /** Returns the files that exist once per process or cluster. */
  List<DamageTarget> ofProcess() {
    List<DamageTarget> targets = new ArrayList<>();
    for (String name : List.of("deployment.json", cluster + "/cluster.json")) {
      if (Files.exists(dataDirectory.resolve(name))) {
        Path path = Path.of(name);
        String kind = path.getFileName().toString();
        targets.add(new DamageTarget(kind, DamageTarget.PROCESS_SCOPE, path, false));
      }
    }
    return targets;
  }

  /** Returns the files and directories of one broker. */
  List<DamageTarget> ofBroker(int brokerId) throws IOException {
    Path broker = Path.of(cluster, "broker-" + brokerId);
    List<DamageTarget> targets = new ArrayList<>();
    targets.add(new DamageTarget("broker directory", DamageTarget.BROKER_SCOPE, broker, true));
    Path root = dataDirectory.resolve(broker);
    try (var paths = Files.walk(root)) {
      for (Path path : paths.sorted().toList()) {
        String name = root.relativize(path).toString().replace('\\', '/');
        if (!name.isEmpty()) {
          target(path, name).ifPresent(targets::add);
        }
      }
    }
    return targets;
  }

  private Optional<DamageTarget> target(Path path, String name) throws IOException {
    Path relative = dataDirectory.relativize(path);
    if (Files.isDirectory(path)) {
      return directoryKind(name).map(kind -> new DamageTarget(kind, scope(name), relative, true));
    }
    return Optional.of(new DamageTarget(fileKind(path, name), scope(name), relative, false));
  }

  private static Optional<String> directoryKind(String name) {
    if (name.matches("raft/[^/]+")) {
      return Optional.of("journal directory");
    }
    if (name.matches("checkpoints/[^/]+")) {
      return Optional.of("checkpoints directory");
    }
    return name.matches("topics/[^/]+") ? Optional.of("partition directory") : Optional.empty();
  }

  /**
   * Returns the first two path elements, or the broker scope if there is only one. A group's
   * journal and its checkpoints are therefore separate scopes.
   */
  private static String scope(String name) {
    Path path = Path.of(name);
    return path.getNameCount() > 1
        ? path.subpath(0, 2).toString().replace('\\', '/')
        : DamageTarget.BROKER_SCOPE;
  }

  private static String fileKind(Path path, String name) throws IOException {
    Matcher group = GROUP_FILE.matcher(name);
    if (group.matches()) {
      String file = group.group(3);
      if (file.startsWith("log_inprogress")) {
        return "journal open";
      }
      return file.startsWith("log_") ? "journal closed" : file;
    }
    if (CHECKPOINT.matcher(name).matches()) {
      return isLast(path) ? "checkpoint newest" : "checkpoint older";
    }
    Matcher partition = PARTITION_FILE.matcher(name);
    if (partition.matches() && partition.group(2).endsWith(".log")) {
      String segmentKind = partition.group(1).startsWith("__") ? "offsets segment" : "segment";
      return isLast(path) ? segmentKind + " last" : segmentKind + " closed";
    }
    String file = path.getFileName().toString();
    return file.matches("\\d+.*") ? file.substring(file.lastIndexOf('.') + 1) : file;
  }

  private static boolean isLast(Path path) throws IOException {
    String name = path.getFileName().toString();
    String extension = name.substring(name.lastIndexOf('.'));
    try (var files = Files.list(path.getParent())) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.endsWith(extension))
          .noneMatch(file -> file.compareTo(name) > 0);
    }
  }
}
