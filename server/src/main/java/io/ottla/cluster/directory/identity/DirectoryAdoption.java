package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import io.ottla.cluster.directory.identity.ClusterFile.RecoveryState;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.Rollback;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Offline operator tool that reports the state of a stopped cluster's broker directories, and
 * forces a broker to adopt a given directory. Not thread-safe. The caller must hold the deployment
 * lock.
 */
public final class DirectoryAdoption {
  private final BrokerStorage storage;
  private final ClusterFiles clusterFiles;
  private final BrokerFiles brokerFiles;
  private final DirectoryInspector inspector;
  private final Quarantine quarantine;
  private ClusterFile current;

  /**
   * Creates an instance for the cluster described by {@code file}.
   *
   * @param groups all groups of the cluster
   */
  public DirectoryAdoption(BrokerStorage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.clusterFiles = new ClusterFiles(storage.disk(), storage.dataDirectories());
    this.brokerFiles = new BrokerFiles(storage.disk());
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.quarantine = new Quarantine(storage.disk(), storage.clock());
    this.current = DirectoryInspector.relocate(file, storage.dataDirectories());
  }

  /**
   * Returns human-readable lines that describe each broker's current and quarantined directories.
   */
  public List<String> report() throws IOException {
    List<String> lines = new ArrayList<>();
    for (BrokerEntry entry : current.brokers()) {
      int id = entry.id();
      lines.add("  broker " + id + ": " + describe(id));
      for (Path dataDirectory : storage.dataDirectories()) {
        lines.addAll(
            describeQuarantined(DirectoryInspector.brokerDirectory(dataDirectory, current, id)));
      }
    }
    return lines;
  }

  private List<String> describeQuarantined(Path brokerDirectory) {
    try {
      return quarantine.list(brokerDirectory).stream()
          .map(directory ->
              "    quarantined: %s (%s, since %s, %d bytes)"
                  .formatted(
                      directory.path(),
                      directory.reason(),
                      directory.since(),
                      directory.sizeBytes()))
          .toList();
    } catch (IOException e) {
      return List.of(
          "    cannot list the quarantined directories of " + brokerDirectory + ": " + e);
    }
  }

  private String describe(int id) throws IOException {
    DirectoryStatus status;
    try {
      status = inspector.inspect(current, id);
    } catch (BrokerDirectoryException e) {
      return e.getMessage();
    } catch (UnsupportedFormatException e) {
      throw e;
    } catch (IOException e) {
      return "its directory cannot be read: " + e;
    }
    Path brokerDirectory = DirectoryInspector.brokerDirectory(status.dataDirectory(), current, id);
    return switch (status) {
      case DirectoryStatus.Valid valid -> "its directory " + brokerDirectory + " is valid";
      case DirectoryStatus.Missing missing ->
          "its directory " + brokerDirectory + " is missing or empty";
      case DirectoryStatus.Unidentified unidentified ->
          "directory "
              + brokerDirectory
              + " has no valid identity file"
              + (unidentified.journalsMatch() ? "; its journals belong to this cluster" : "");
      case DirectoryStatus.Mismatched mismatched ->
          brokerDirectory + " is not its current directory: " + mismatched.reason();
      case DirectoryStatus.Failed failed -> brokerDirectory + " cannot be read: " + failed.cause();
    };
  }

  /**
   * Returns why the broker cannot adopt the directory, or empty if it can.
   *
   * @param directory the absolute path of a quarantined directory, or of the one at the broker's
   *     path
   */
  public Optional<String> validate(int id, Path directory) throws IOException {
    if (id < 1 || id > current.brokers().size()) {
      return Optional.of("there is no broker " + id);
    }
    if (inspector.inspect(current, id) instanceof DirectoryStatus.Valid valid) {
      return Optional.of(
          "broker "
              + id
              + " already has a valid directory: "
              + DirectoryInspector.brokerDirectory(valid.dataDirectory(), current, id));
    }
    if (!inspector.hasMatchingJournals(directory, id)) {
      return Optional.of(directory + " does not contain the journals of this broker's groups");
    }
    for (BrokerFile file : brokerFiles.read(directory)) {
      if (!file.clusterId().equals(current.identity().clusterId()) || file.brokerId() != id) {
        return Optional.of(
            directory + " belongs to a different broker (id " + file.brokerId() + ")");
      }
    }
    if (inspector.canBeRebuilt(current, id)) {
      return Optional.of(
          "the next start rebuilds broker "
              + id
              + " from the other brokers, which have all acknowledged data: adopting an older"
              + " directory could only lose events");
    }
    return Optional.empty();
  }

  /**
   * Assigns the directory to the broker under a new incarnation, quarantining any other directory
   * at the broker's path. May be retried after a crash; the broker cannot start until it has
   * completed.
   */
  public void adopt(int id, Path directory) throws IOException {
    Path dataDirectory = inspector.inspect(current, id).dataDirectory();
    Path brokerDirectory = DirectoryInspector.brokerDirectory(dataDirectory, current, id);
    write(current.broker(id).recreatedIn(dataDirectory.toString()));
    if (!directory.equals(brokerDirectory)) {
      if (storage.disk().exists(brokerDirectory)) {
        quarantine.move(brokerDirectory, "replaced");
      }
      storage.disk().rename(directory, brokerDirectory);
    }
    brokerFiles.write(dataDirectory, brokerDirectory, BrokerFile.of(current, id));
    write(current.broker(id).started());
  }

  /**
   * Creates an empty directory for a broker that has none, accepting the loss of its previous data.
   */
  void recreate(int id) throws IOException {
    Path dataDirectory = inspector.inspect(current, id).dataDirectory();
    write(current.broker(id).recreatedIn(dataDirectory.toString()));
    Path brokerDirectory = DirectoryInspector.brokerDirectory(dataDirectory, current, id);
    brokerFiles.write(dataDirectory, brokerDirectory, BrokerFile.of(current, id));
    write(current.broker(id).started());
  }

  /**
   * Durably records that groups are about to be rolled back. If one is the metadata group, the next
   * startup reconciles it with the data groups before serving requests.
   *
   * @param nowMs the time in epoch milliseconds
   */
  public void beginRecovery(List<GroupSpec> rolledBack, long nowMs) throws IOException {
    RecoveryState before = current.lastRecovery();
    boolean includesMetadata =
        rolledBack.stream().anyMatch(group -> group.number() == GroupSpec.METADATA_GROUP);
    List<Rollback> rollbacks =
        Stream.concat(
                before.rollbacks().stream(),
                rolledBack.stream().map(group -> new Rollback(group.number(), nowMs)))
            .distinct()
            .toList();
    var after =
        new RecoveryState(before.isPending() || includesMetadata, before.skippedTo(), rollbacks);
    if (!after.equals(before)) {
      current = current.withRecoveryState(after).nextRevision(current.state(), current.brokers());
      clusterFiles.write(current);
    }
  }

  /** Returns the current content of {@code cluster.json}. */
  ClusterFile current() {
    return current;
  }

  private void write(BrokerEntry entry) throws IOException {
    List<BrokerEntry> entries = new ArrayList<>(current.brokers());
    entries.set(entry.id() - 1, entry);
    current = current.nextRevision(current.state(), entries);
    clusterFiles.write(current);
  }
}
