package io.ottla.cluster.membership;

import io.ottla.cluster.membership.DeploymentView.Listed;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.placement.TopologyCommand.SettleCluster;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One node's replica of the deployment's list of clusters. A checkpoint holds all of it. One thread
 * at a time applies or restores.
 */
final class DeploymentState implements ReplicatedState {
  private final Consumer<DeploymentView> onChange;
  private final Optional<DeploymentView> first;
  private DeploymentView view = DeploymentView.EMPTY;

  /**
   * The answer to a command.
   *
   * @param refusal why nothing was changed; empty if the command has its effect
   * @param identity the cluster with its number, after its creation
   */
  record Result(String refusal, Optional<ClusterIdentity> identity) {
    static final Result DONE = new Result("", Optional.empty());
  }

  /**
   * @param first the view before any entry, the same on all nodes; empty if it is lost here
   * @param onChange called with each new view, on the thread that applies; must not block
   */
  DeploymentState(Optional<DeploymentView> first, Consumer<DeploymentView> onChange) {
    this.first = first;
    this.onChange = onChange;
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    if (checkpoint.isPresent()) {
      publish(NodeJson.read(ByteBuffer.wrap(checkpoint.get()), DeploymentView.class));
    } else {
      publish(
          first.orElseThrow(
              () -> new LostReplicaException("the clusters of the founding are not known here")));
    }
  }

  private void publish(DeploymentView next) {
    view = next;
    onChange.accept(next);
  }

  @Override
  public Result apply(Entry entry) throws IOException {
    DeploymentCommand command = NodeJson.read(entry.payload(), DeploymentCommand.class);
    Result result = Result.DONE;
    DeploymentView next = view;
    switch (command.kind()) {
      case CREATE -> {
        ClusterIdentity wanted = command.identity().orElseThrow();
        List<Integer> usual =
            wanted.brokers().stream().map(ClusterIdentity.BrokerIdentity::id).toList();
        result =
            refusal(command.change().orElse(new SettleCluster(wanted.clusterId(), usual)))
                .orElseGet(() -> create(wanted));
        if (result.refusal().isEmpty() && view.cluster(wanted.clusterId()).isEmpty()) {
          next = placed(command, entry).with(result.identity().orElseThrow(), command.kafkaPort());
        }
      }
      case PLACE -> {
        result = refusal(command.change().orElseThrow()).orElse(result);
        next = result.refusal().isEmpty() ? placed(command, entry) : view;
      }
      case SPLIT -> {
        if (!view.cluster(command.id()).map(Listed::identity).equals(command.identity())) {
          result = refusal(command.change().orElseThrow()).orElse(result);
          next =
              result.refusal().isEmpty()
                  ? placed(command, entry).splitInto(command.identity().orElseThrow())
                  : view;
        }
      }
      case DELETE -> next = isListed(command) ? view.without(command.id()) : view;
      case LISTEN -> next = view.listeningOn(command.id(), command.kafkaPort());
      case MADE -> next = view.madeOn(command.id(), command.node());
      case REPLACE ->
          next =
              view.replacements().stream().anyMatch(each -> each.by().equals(command.id()))
                  ? view
                  : view.replaced(command.node(), command.id());
      case TOKENS -> {
        String wanted = command.tokens().orElseThrow();
        if (command.id().equals(DeploymentCommand.digest(view.tokens()))) {
          next = view.withTokens(wanted);
        } else if (!wanted.equals(view.tokens())) {
          result = new Result("the tokens were changed meanwhile", Optional.empty());
        }
      }
    }
    publish(next.at(entry.index()));
    return result;
  }

  private Optional<Result> refusal(TopologyCommand change) {
    return view.topology()
        .refusal(change, view.brokers())
        .map(reason -> new Result(reason, Optional.empty()));
  }

  private DeploymentView placed(DeploymentCommand command, Entry entry) {
    return command
        .change()
        .map(change -> view.with(view.topology().after(change, entry.index())))
        .orElse(view);
  }

  private boolean isListed(DeploymentCommand command) {
    return view.cluster(command.id()).isPresent();
  }

  private Result create(ClusterIdentity wanted) {
    Optional<Listed> same = view.cluster(wanted.clusterId());
    if (same.isPresent()) {
      return new Result("", Optional.of(same.get().identity()));
    }
    if (view.deleted().contains(wanted.clusterId())) {
      return new Result("it was deleted meanwhile", Optional.empty());
    }
    for (Listed other : view.clusters()) {
      if (other.identity().name().equals(wanted.name())) {
        return new Result("a cluster " + wanted.name() + " exists already", Optional.empty());
      }
    }
    int number = Math.max(wanted.number(), view.nextClusterNumber());
    return new Result("", Optional.of(wanted.withNumber(number)));
  }

  @Override
  public Capture capture() {
    return new DeploymentCapture(view);
  }

  /** A captured view, which is immutable. */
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
    public void releaseObsoleteFiles() {}
  }

  @Override
  public List<Path> ownedDirectories() {
    return List.of();
  }

  @Override
  public void close() {}
}
