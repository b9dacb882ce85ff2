package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.AssignmentState;
import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The current content of one cluster's {@code cluster.json}, and the writes of that file and of
 * each {@code broker.json}. Not thread-safe; guarded by the lock of its {@link BrokerDirectories}.
 */
final class IdentityFiles {
  private final BrokerStorage storage;
  private final List<Path> dataDirectories;
  private final ClusterFiles clusterFiles;
  private final BrokerFiles brokerFiles;
  private ClusterFile current;
  private DirectoryInspector inspector;

  IdentityFiles(BrokerStorage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.dataDirectories = List.copyOf(storage.dataDirectories());
    this.clusterFiles = new ClusterFiles(storage.disk(), dataDirectories);
    this.brokerFiles = new BrokerFiles(storage.disk());
    this.current = DirectoryInspector.relocate(file, dataDirectories);
    this.inspector = new DirectoryInspector(storage.disk(), dataDirectories, groups);
  }

  ClusterFile current() {
    return current;
  }

  DirectoryInspector inspector() {
    return inspector;
  }

  String clusterName() {
    return current.identity().name();
  }

  Path directory(int id) {
    return DirectoryInspector.brokerDirectory(dataDirectory(id), current, id);
  }

  Path dataDirectory(int id) {
    String recorded = current.broker(id).dataDirectory();
    boolean isRemotePath = storage.isMultiNode() && !dataDirectories.contains(Path.of(recorded));
    return recorded.isEmpty() || isRemotePath
        ? inspector.defaultDataDirectory(id)
        : Path.of(recorded);
  }

  AssignmentState assignmentState(int id) {
    return current.broker(id).assignmentState().orElse(new AssignmentState(0, 0));
  }

  /** Switches to the cluster's identity after a split. The next write persists it. */
  void splitInto(ClusterIdentity newIdentity, List<GroupSpec> groups) {
    current = current.splitInto(newIdentity);
    inspector = new DirectoryInspector(storage.disk(), dataDirectories, groups);
  }

  /** See {@link BrokerDirectories#markDeleting}. */
  void markDeleting() throws IOException {
    ClusterFile previous = current;
    try {
      write(ClusterFile.ClusterStage.DELETING, previous.brokers());
    } catch (IOException e) {
      rollBack(previous, e);
      throw e;
    }
  }

  private void rollBack(ClusterFile previous, IOException failure) {
    if (previous.state() != ClusterFile.ClusterStage.READY) {
      return;
    }
    try {
      write(ClusterFile.ClusterStage.READY, previous.brokers());
    } catch (IOException e) {
      failure.addSuppressed(e);
      current = current.nextRevision(ClusterFile.ClusterStage.DELETING, previous.brokers());
    }
  }

  void setKafkaPort(int kafkaPort) throws IOException {
    int previous = current.kafkaPort();
    current = current.withKafkaPort(kafkaPort);
    try {
      write(current.state(), current.brokers());
    } catch (IOException e) {
      current = current.withKafkaPort(previous);
      throw e;
    }
  }

  void setRecoveryState(ClusterFile.RecoveryState state) throws IOException {
    ClusterFile.RecoveryState previous = current.lastRecovery();
    current = current.withRecoveryState(state);
    try {
      write(current.state(), current.brokers());
    } catch (IOException e) {
      current = current.withRecoveryState(previous);
      throw e;
    }
  }

  /** See {@link ClusterFiles#repair}. */
  void repair() throws IOException {
    clusterFiles.repair(current);
  }

  /** Writes the {@code broker.json} of a broker, in its recorded data directory. */
  void writeBroker(int id) throws IOException {
    Path dataDirectory = Path.of(current.broker(id).dataDirectory());
    brokerFiles.write(
        dataDirectory,
        DirectoryInspector.brokerDirectory(dataDirectory, current, id),
        BrokerFile.of(current, id));
  }

  /** Writes the {@code broker.json} of a broker into a copy that will become its directory. */
  void writeBroker(int id, Path copy) throws IOException {
    brokerFiles.write(dataDirectory(id), copy, BrokerFile.of(current, id));
  }

  /**
   * Writes {@code cluster.json}. After a failure, the next write uses a higher revision than any
   * copy that may have been written.
   */
  void write(ClusterFile.ClusterStage state, List<BrokerEntry> entries) throws IOException {
    ClusterFile previous = current;
    ClusterFile next = previous.nextRevision(state, entries);
    current = next;
    try {
      clusterFiles.write(next);
    } catch (IOException e) {
      current = next.nextRevision(previous.state(), previous.brokers());
      throw e;
    }
  }

  /** Writes {@code cluster.json} with one broker's entry replaced. */
  void write(BrokerEntry entry) throws IOException {
    List<BrokerEntry> entries = new ArrayList<>(current.brokers());
    entries.set(entry.id() - 1, entry);
    write(current.state(), entries);
  }
}
