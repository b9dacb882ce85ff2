package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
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
 * @param version the version of the file format
 * @param revision a number that grows with each write. Of two copies, the one with the higher
 *     revision is valid.
 * @param identity the cluster's identity
 * @param brokers the home of each broker, with broker k as element k - 1
 * @param kafkaPort the first port for Kafka's clients, or one of the other choices of {@link
 *     KafkaPorts}
 * @param recovered the state of the last recovery by hand that concerned the metadata, if any
 */
public record ClusterFile(
    @JsonProperty("version") int version,
    @JsonProperty("revision") long revision,
    @JsonProperty("state") ClusterStage state,
    @JsonProperty("identity") ClusterIdentity identity,
    @JsonProperty("brokers") List<Home> brokers,
    @JsonProperty("kafka_port") int kafkaPort,
    @JsonProperty("recovered") Optional<Recovered> recovered) {
  /**
   * What is known of recoveries by hand in which the metadata may have gone back. It is kept here,
   * since the next recovery may give up any entry of the metadata.
   *
   * @param isPending whether no start has ended the last one yet
   * @param skippedTo the counter up to which ids were left out by the last one that has ended
   */
  public record Recovered(
      @JsonProperty("is_pending") boolean isPending, @JsonProperty("skipped_to") long skippedTo) {}

  /**
   * The time of a broker on this node, in indexes of the deployment's group.
   *
   * @param since the entry with which the directory came here; 0 if it was made with the cluster
   * @param leaving the last move for which the broker was stopped; 0 if there was none
   */
  public record Stay(@JsonProperty("since") long since, @JsonProperty("leaving") long leaving) {}

  /** The stages of a cluster's life. */
  public enum ClusterStage {
    @JsonProperty("CREATING")
    CREATING,
    @JsonProperty("READY")
    READY,
    @JsonProperty("DELETING")
    DELETING
  }

  /**
   * The record of which directory belongs to a broker. The directory holds the same facts in its
   * {@link BrokerFile}.
   *
   * @param id the broker's id, from 1
   * @param incarnation a random id that changes whenever the broker is recreated
   * @param generation a number that each start of the broker raises. A directory with a lower
   *     generation is an old copy.
   * @param starting whether the generation was raised here, but perhaps not yet in the directory.
   *     Then the generation before it is valid too.
   * @param dataDirectory the absolute path of the data directory that the broker lives in, or an
   *     empty string if it has none yet
   * @param stay what the directory has to do with moves; empty if the broker has never come or left
   */
  record Home(
      @JsonProperty("id") int id,
      @JsonProperty("incarnation") UUID incarnation,
      @JsonProperty("generation") long generation,
      @JsonProperty("starting") boolean starting,
      @JsonProperty("data_directory") String dataDirectory,
      @JsonProperty("stay") @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Stay> stay) {
    Home {
      Objects.requireNonNull(incarnation, "incarnation");
      Objects.requireNonNull(dataDirectory, "dataDirectory");
    }

    /**
     * Returns the home for a start from a directory of this generation. Until the broker has
     * started, exactly this generation and the next one are valid, however often a crash ends the
     * start.
     */
    Home startingFrom(long directoryGeneration) {
      return new Home(id, incarnation, directoryGeneration + 1, true, dataDirectory, stay);
    }

    Home started() {
      return new Home(id, incarnation, generation, false, dataDirectory, stay);
    }

    /** Returns the home for a broker that is recreated in this data directory. */
    Home remade(String where) {
      return new Home(id, UUID.randomUUID(), Math.max(generation, 1) + 1, true, where, stay);
    }

    Home movedTo(String where) {
      return new Home(id, incarnation, generation, starting, where, stay);
    }

    Home with(@Nullable Stay next) {
      return new Home(
          id, incarnation, generation, starting, dataDirectory, Optional.ofNullable(next));
    }
  }

  public ClusterFile {
    Objects.requireNonNull(state, "state");
    Objects.requireNonNull(identity, "identity");
    brokers = List.copyOf(brokers);
    if (brokers.size() != identity.brokers().size()) {
      throw new IllegalArgumentException("homes of " + brokers.size() + " brokers");
    }
    for (int i = 0; i < brokers.size(); i++) {
      if (brokers.get(i).id() != i + 1) {
        throw new IllegalArgumentException("home of " + brokers.get(i).id() + " at " + i);
      }
    }
  }

  /**
   * Returns the directory for the cluster's files that exist only once. It is in the data directory
   * of broker 1, or in the first given data directory if broker 1's is not given.
   */
  public Path mainDirectory(List<Path> dataDirectories) {
    Path written = Path.of(brokers.getFirst().dataDirectory());
    Path dataDirectory = dataDirectories.contains(written) ? written : dataDirectories.getFirst();
    return dataDirectory.resolve(identity.logDirectory());
  }

  /** Returns the file of a new cluster, which {@code deployment.json} does not list yet. */
  public static ClusterFile creating(ClusterIdentity identity, int kafkaPort) {
    return new ClusterFile(
        ChecksummedJson.VERSION,
        0,
        ClusterStage.CREATING,
        identity,
        newHomes(identity),
        kafkaPort,
        Optional.empty());
  }

  /** Returns homes that are still to be found or made, with generation 0 and no data directory. */
  static List<Home> newHomes(ClusterIdentity identity) {
    List<Home> homes = new ArrayList<>();
    for (BrokerIdentity broker : identity.brokers()) {
      homes.add(new Home(broker.id(), UUID.randomUUID(), 0, false, "", Optional.empty()));
    }
    return homes;
  }

  ClusterFile next(ClusterStage newState, List<Home> homes) {
    return new ClusterFile(
        ChecksummedJson.VERSION, revision + 1, newState, identity, homes, kafkaPort, recovered);
  }

  /**
   * Returns the file after a split. A new broker lives in the data directory of its parent, whose
   * files it links.
   */
  ClusterFile splitInto(ClusterIdentity larger) {
    List<Home> homes = new ArrayList<>(brokers);
    for (Home child : newHomes(larger).subList(brokers.size(), larger.brokers().size())) {
      homes.add(child.movedTo(brokers.get((child.id() - 1) % brokers.size()).dataDirectory()));
    }
    return new ClusterFile(version, revision, state, larger, homes, kafkaPort, recovered);
  }

  ClusterFile withKafkaPort(int other) {
    return new ClusterFile(version, revision, state, identity, brokers, other, recovered);
  }

  Recovered lastRecovery() {
    return recovered.orElse(new Recovered(false, 0));
  }

  ClusterFile with(Recovered other) {
    return new ClusterFile(
        version, revision, state, identity, brokers, kafkaPort, Optional.of(other));
  }

  Home home(int brokerId) {
    return brokers.get(brokerId - 1);
  }
}
