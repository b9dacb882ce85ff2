package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.node.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.TopologyCommand.AssignCluster;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The state machine of the controller quorum, which applies each {@link DeploymentCommand} to the
 * {@link DeploymentView}. A checkpoint contains the entire view. Not thread-safe.
 */
final class DeploymentState implements ReplicatedState {
  private final Consumer<DeploymentView> onChange;
  private final Optional<DeploymentView> initialView;
  private DeploymentView view = DeploymentView.EMPTY;

  /** The result of a command. Immutable. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  sealed interface Result {}

  /** A command other than a create command has taken effect, now or on an earlier attempt. */
  @JsonTypeName("done")
  record Done() implements Result {}

  /**
   * A cluster was created, now or on an earlier attempt.
   *
   * @param identity the cluster's identity, with its assigned number
   */
  @JsonTypeName("created")
  record Created(ClusterIdentity identity) implements Result {}

  /** The command had no effect. */
  @JsonTypeName("rejected")
  record Rejected(String reason) implements Result {}

  /**
   * Creates the state machine.
   *
   * @param initialView the view before the first entry, identical on all nodes; empty if the local
   *     copy is lost
   * @param onChange called on the apply thread with each new view; must not block
   */
  DeploymentState(Optional<DeploymentView> initialView, Consumer<DeploymentView> onChange) {
    this.initialView = initialView;
    this.onChange = onChange;
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    if (checkpoint.isPresent()) {
      publish(NodeJson.read(ByteBuffer.wrap(checkpoint.get()), DeploymentView.class));
    } else {
      publish(
          initialView.orElseThrow(() ->
              new LostReplicaException("the deployment's bootstrap state is missing or corrupt")));
    }
  }

  private void publish(DeploymentView next) {
    view = next;
    onChange.accept(next);
  }

  @Override
  public Result apply(Entry entry) throws IOException {
    DeploymentCommand command = NodeJson.read(entry.payload(), DeploymentCommand.class);
    Result result = new Done();
    DeploymentView next = view;
    switch (command.kind()) {
      case CREATE -> {
        ClusterIdentity requested = command.identity().orElseThrow();
        result =
            validate(assignmentOf(command)).orElseGet(() -> create(requested, command.restore()));
        if (result instanceof Created(ClusterIdentity identity)
            && view.cluster(requested.clusterId()).isEmpty()) {
          next = withCreated(identity, command, entry);
        }
      }
      case UPDATE_TOPOLOGY -> {
        result = validate(command.topologyCommand().orElseThrow()).orElse(result);
        next = result instanceof Done ? applyTopology(command, entry) : view;
      }
      case SPLIT -> {
        if (!view.cluster(command.id()).map(ClusterEntry::identity).equals(command.identity())) {
          result = validate(command.topologyCommand().orElseThrow()).orElse(result);
          next =
              result instanceof Done
                  ? applyTopology(command, entry).withSplitCluster(command.identity().orElseThrow())
                  : view;
        }
      }
      case DELETE -> next = clusterExists(command) ? view.withoutCluster(command.id()) : view;
      case CLAIM_TOPICS -> next = view.withClaim(command.claim().orElseThrow());
      case RECORD_RESTORE -> {
        RestoreRecord record = command.restore().orElseThrow();
        result = view.restores().validate(record).<Result>map(Rejected::new).orElse(result);
        next = result instanceof Done ? view.withRestore(record) : view;
      }
      case SET_KAFKA_PORT -> next = view.withKafkaPort(command.id(), command.kafkaPort());
      case MARK_PROVISIONED -> next = view.withProvisionedNode(command.id(), command.node());
      case REPLACE_NODE -> next = withReplacement(command);
      case UPDATE_TOKENS -> {
        String requested = command.tokens().orElseThrow();
        if (command.id().equals(DeploymentCommand.digest(view.tokens()))) {
          next = view.withTokens(requested);
        } else if (!requested.equals(view.tokens())) {
          result = new Rejected("the tokens were modified concurrently");
        }
      }
    }
    publish(next.committedAfter(view, entry.index()));
    return result;
  }

  /** Also commits the restore of the cluster, and deletes the cluster that it replaces. */
  private DeploymentView withCreated(
      ClusterIdentity identity, DeploymentCommand command, Entry entry) {
    DeploymentView created =
        applyTopology(command, entry).withCluster(identity, command.kafkaPort());
    DeploymentView committed = command.restore().map(created::withRestore).orElse(created);
    return command
        .restore()
        .flatMap(RestoreRecord::replaces)
        .map(committed::withoutCluster)
        .orElse(committed);
  }

  private DeploymentView withReplacement(DeploymentCommand command) {
    return view.replacements().stream()
            .anyMatch(replacement -> replacement.newNodeId().equals(command.id()))
        ? view
        : view.withReplacement(command.node(), command.id());
  }

  private static TopologyCommand assignmentOf(DeploymentCommand creation) {
    ClusterIdentity identity = creation.identity().orElseThrow();
    List<Integer> defaultNodes =
        identity.brokers().stream().map(ClusterIdentity.BrokerIdentity::id).toList();
    return creation.topologyCommand().orElse(new AssignCluster(identity.clusterId(), defaultNodes));
  }

  private Optional<Result> validate(TopologyCommand change) {
    return view.topology().validate(change, view.brokers()).map(Rejected::new);
  }

  private DeploymentView applyTopology(DeploymentCommand command, Entry entry) {
    return command
        .topologyCommand()
        .map(change -> view.withTopology(view.topology().apply(change, entry.index())))
        .orElse(view);
  }

  private boolean clusterExists(DeploymentCommand command) {
    return view.cluster(command.id()).isPresent();
  }

  private Result create(ClusterIdentity requested, Optional<RestoreRecord> restore) {
    Optional<ClusterEntry> existing = view.cluster(requested.clusterId());
    if (existing.isPresent()) {
      return new Created(existing.get().identity());
    }
    if (view.deletedClusterIds().contains(requested.clusterId())) {
      return new Rejected("the cluster was deleted concurrently");
    }
    Optional<String> objection = restore.flatMap(view.restores()::validate);
    if (objection.isPresent()) {
      return new Rejected(objection.get());
    }
    Optional<UUID> replaced = restore.flatMap(RestoreRecord::replaces);
    if (replaced.isPresent() && view.cluster(replaced.get()).isEmpty()) {
      return new Rejected("the cluster was deleted during its rewind");
    }
    for (ClusterEntry other : replaced.map(view::withoutCluster).orElse(view).clusters()) {
      if (other.identity().name().equals(requested.name())) {
        return new Rejected("cluster " + requested.name() + " already exists");
      }
      if (requested.restore().isPresent() && other.identity().number() == requested.number()) {
        return new Rejected("cluster " + other.identity().name() + " has the same number");
      }
    }
    if (requested.restore().isPresent()) {
      // The number is part of the producer and consumer ids in the restored state.
      return new Created(requested);
    }
    int number = Math.max(requested.number(), view.nextClusterNumber());
    return new Created(requested.withNumber(number));
  }

  @Override
  public Capture capture() {
    return new DeploymentCapture(view);
  }

  /** An immutable view captured for a checkpoint. */
  private record DeploymentCapture(DeploymentView view) implements Capture {
    @Override
    public void force() {}

    @Override
    public byte[] state() {
      return NodeJson.write(view);
    }

    @Override
    public List<PinnedFile> files() {
      return List.of();
    }

    @Override
    public ObsoleteFiles obsoleteFiles() {
      return ObsoleteFiles.NONE;
    }
  }

  @Override
  public List<Path> ownedDirectories() {
    return List.of();
  }

  @Override
  public void close() {}
}
