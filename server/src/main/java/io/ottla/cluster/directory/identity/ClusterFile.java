package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Rollback;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The content of {@code cluster.json}. Immutable.
 *
 * @param version the file format version
 * @param revision incremented by each write; the copy with the highest revision is authoritative
 * @param identity the cluster's identity
 * @param brokers one entry per broker, with broker k at index k - 1
 * @param kafkaPort the first Kafka listener port, or one of the special values in {@link
 *     KafkaPorts}
 * @param recoveryState the state of the unclean recoveries, or empty if there was none
 */
public record ClusterFile(
    @JsonProperty("version") int version,
    @JsonProperty("revision") long revision,
    @JsonProperty("state") ClusterStage state,
    @JsonProperty("identity") ClusterIdentity identity,
    @JsonProperty("brokers") List<BrokerEntry> brokers,
    @JsonProperty("kafka_port") int kafkaPort,
    @JsonProperty("recovery_state") Optional<RecoveryState> recoveryState) {
  /**
   * The state of unclean recoveries. It is stored outside the metadata, because the next recovery
   * could lose any metadata entry.
   *
   * @param isPending whether the last recovery of the metadata still has to be completed by a
   *     server start
   * @param skippedTo the value to which the last completed recovery advanced the id counter
   * @param rollbacks the recoveries of all groups. Their ids are times in epoch milliseconds
   */
  public record RecoveryState(
      @JsonProperty("is_pending") boolean isPending,
      @JsonProperty("skipped_to") long skippedTo,
      @JsonProperty("rollbacks") List<Rollback> rollbacks) {}

  /**
   * The state of a broker's assignment to this node, as indexes in the controller quorum's log.
   *
   * @param sinceIndex the entry that assigned the broker to this node, or 0 for the initial
   *     assignment
   * @param outgoingReassignment the last reassignment for which the broker was stopped, or 0 if
   *     there was none
   */
  public record AssignmentState(
      @JsonProperty("since_index") long sinceIndex,
      @JsonProperty("outgoing_reassignment") long outgoingReassignment) {}

  /** The lifecycle stages of a cluster. */
  public enum ClusterStage {
    @JsonProperty("CREATING")
    CREATING,
    @JsonProperty("READY")
    READY,
    @JsonProperty("DELETING")
    DELETING
  }

  /**
   * Identifies a broker's current directory, which must contain a matching {@link BrokerFile}.
   *
   * @param id the broker id, starting at 1
   * @param incarnation a random id that changes whenever the broker is recreated
   * @param generation incremented by each broker start; a directory with a lower generation is
   *     stale
   * @param starting whether the directory may not have received the new generation yet, in which
   *     case the previous generation is also valid
   * @param dataDirectory the absolute path of the broker's data directory, or an empty string if it
   *     has none yet
   * @param assignmentState the reassignment state, or empty if the broker was never reassigned to
   *     or from this node
   */
  record BrokerEntry(
      @JsonProperty("id") int id,
      @JsonProperty("incarnation") UUID incarnation,
      @JsonProperty("generation") long generation,
      @JsonProperty("starting") boolean starting,
      @JsonProperty("data_directory") String dataDirectory,
      @JsonProperty("assignment_state") Optional<AssignmentState> assignmentState) {
    BrokerEntry {
      Objects.requireNonNull(incarnation, "incarnation");
      Objects.requireNonNull(dataDirectory, "dataDirectory");
    }

    /**
     * Returns the entry for a start from a directory with the given generation. Until the start
     * completes, exactly that generation and the next are valid, even across repeated crashes.
     */
    BrokerEntry startingFrom(long directoryGeneration) {
      return new BrokerEntry(
          id, incarnation, directoryGeneration + 1, true, dataDirectory, assignmentState);
    }

    BrokerEntry started() {
      return new BrokerEntry(id, incarnation, generation, false, dataDirectory, assignmentState);
    }

    /** Returns the entry for a new incarnation of the broker in the given data directory. */
    BrokerEntry recreatedIn(String newDataDirectory) {
      return new BrokerEntry(
          id,
          UUID.randomUUID(),
          Math.max(generation, 1) + 1,
          true,
          newDataDirectory,
          assignmentState);
    }

    BrokerEntry withDataDirectory(String newDataDirectory) {
      return new BrokerEntry(
          id, incarnation, generation, starting, newDataDirectory, assignmentState);
    }

    BrokerEntry withAssignmentState(@Nullable AssignmentState newState) {
      return new BrokerEntry(
          id, incarnation, generation, starting, dataDirectory, Optional.ofNullable(newState));
    }
  }

  public ClusterFile {
    Objects.requireNonNull(state, "state");
    Objects.requireNonNull(identity, "identity");
    brokers = List.copyOf(brokers);
    if (brokers.size() != identity.brokers().size()) {
      throw new IllegalArgumentException(
          "broker entry count does not match the cluster identity: " + brokers.size());
    }
    for (int i = 0; i < brokers.size(); i++) {
      if (brokers.get(i).id() != i + 1) {
        throw new IllegalArgumentException(
            "entry of broker " + brokers.get(i).id() + " is out of order at index " + i);
      }
    }
  }

  /**
   * Returns the directory for cluster-wide files that have only one copy. It is in broker 1's data
   * directory if that is among {@code dataDirectories}, and otherwise in the first of them.
   */
  public Path mainDirectory(List<Path> dataDirectories) {
    Path recorded = Path.of(brokers.getFirst().dataDirectory());
    Path dataDirectory = dataDirectories.contains(recorded) ? recorded : dataDirectories.getFirst();
    return dataDirectory.resolve(identity.logDirectory());
  }

  /** Returns the file of a new cluster, which {@code deployment.json} does not list yet. */
  public static ClusterFile creating(ClusterIdentity identity, int kafkaPort) {
    return new ClusterFile(
        FormatVersion.CURRENT,
        0,
        ClusterStage.CREATING,
        identity,
        newEntries(identity),
        kafkaPort,
        Optional.empty());
  }

  /** Returns initial entries for all brokers, with generation 0 and no data directory. */
  static List<BrokerEntry> newEntries(ClusterIdentity identity) {
    List<BrokerEntry> entries = new ArrayList<>();
    for (BrokerIdentity broker : identity.brokers()) {
      entries.add(new BrokerEntry(broker.id(), UUID.randomUUID(), 0, false, "", Optional.empty()));
    }
    return entries;
  }

  ClusterFile nextRevision(ClusterStage newState, List<BrokerEntry> entries) {
    return new ClusterFile(
        FormatVersion.CURRENT, revision + 1, newState, identity, entries, kafkaPort, recoveryState);
  }

  /**
   * Returns the file after a split. Each new broker uses its parent's data directory, because it
   * hard-links the parent's files.
   */
  ClusterFile splitInto(ClusterIdentity newIdentity) {
    List<BrokerEntry> entries = new ArrayList<>(brokers);
    for (BrokerEntry child :
        newEntries(newIdentity).subList(brokers.size(), newIdentity.brokers().size())) {
      entries.add(
          child.withDataDirectory(brokers.get((child.id() - 1) % brokers.size()).dataDirectory()));
    }
    return new ClusterFile(
        version, revision, state, newIdentity, entries, kafkaPort, recoveryState);
  }

  ClusterFile withKafkaPort(int newPort) {
    return new ClusterFile(version, revision, state, identity, brokers, newPort, recoveryState);
  }

  RecoveryState lastRecovery() {
    return recoveryState.orElse(new RecoveryState(false, 0, List.of()));
  }

  ClusterFile withRecoveryState(RecoveryState newState) {
    return new ClusterFile(
        version, revision, state, identity, brokers, kafkaPort, Optional.of(newState));
  }

  BrokerEntry broker(int brokerId) {
    return brokers.get(brokerId - 1);
  }
}
