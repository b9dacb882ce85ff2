package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.PeerQueries.NodeQuestion;
import io.ottla.cluster.directory.identity.NodeFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The view on which this node acts. Any view is committed, so it may come from this node's replica
 * or from any other node. Thread-safe; one thread calls {@link #follow}.
 *
 * <p>Always true: the view never goes back, also across starts, since it is durable before anybody
 * sees it. A node without its file takes only the view of a replica that has everything.
 */
final class DeploymentViewCache {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentViewCache.class);
  private static final Duration PROOF_LIMIT = Duration.ofSeconds(2);

  private final NodeFiles files;
  private final UUID deployment;
  private final DeploymentGroup group;
  private final PeerQueries others;
  private final Runnable wake;
  private final AtomicReference<DeploymentView> newest;
  private volatile DeploymentView view;
  private volatile boolean isKnown;
  private boolean hasComplained;

  record KeptView(
      @JsonProperty("deployment") UUID deployment, @JsonProperty("view") DeploymentView view) {}

  /**
   * Asks for a view that is newer than {@code index}. With {@code proves}, only the leader answers.
   */
  @JsonTypeName("fetch_deployment_view")
  record NewerView(long index, boolean proves) implements NodeQuestion<ViewAnswer> {
    @Override
    public boolean returnsPersistedState() {
      return true;
    }
  }

  record ViewAnswer(Optional<DeploymentView> view) {}

  /**
   * @param wake has {@link #follow} called soon
   */
  DeploymentViewCache(
      NodeFiles files, UUID deployment, DeploymentGroup group, PeerQueries others, Runnable wake)
      throws IOException {
    this.files = files;
    this.deployment = deployment;
    this.group = group;
    this.others = others;
    this.wake = wake;
    Optional<KeptView> kept =
        files.readAgreed(KeptView.class).filter(one -> one.deployment().equals(deployment));
    this.isKnown = kept.isPresent();
    this.view = kept.map(KeptView::view).orElse(DeploymentView.EMPTY);
    this.newest = new AtomicReference<>(view);
    others.answer(NewerView.class, this::answer);
  }

  DeploymentView view() {
    return view;
  }

  /** Returns whether this node acts on a view with this entry. */
  boolean has(long index) {
    return isKnown && view.appliedIndex() >= index;
  }

  private ViewAnswer answer(NewerView asked) throws IOException, InterruptedException {
    if (asked.proves() && !group.stillLeads(PROOF_LIMIT)) {
      throw new IOException("this node does not lead");
    }
    return new ViewAnswer(
        Optional.of(asked.proves() ? group.view() : view)
            .filter(own -> own.appliedIndex() > asked.index()));
  }

  /**
   * Takes the newest view that is to be had. Returns whether there was one.
   *
   * @param prepare told of it once it is durable, and before anybody else sees it
   */
  boolean follow(Map<Integer, NodeStatus> words, Consumer<DeploymentView> prepare) {
    boolean isTrusted = isKnown;
    if (isKnown || group.isWhole()) {
      offer(group.view());
      isTrusted = true;
    }
    long index = isTrusted ? newest.get().appliedIndex() : Long.MIN_VALUE;
    Optional<DeploymentView> heard =
        words.values().stream()
            .filter(
                word ->
                    word.view().index() > index && (isKnown || word.view().wholeVote().isPresent()))
            .max(Comparator.comparingLong(word -> word.view().index()))
            .flatMap(word -> others.ask(word.id(), new NewerView(index, false)))
            .flatMap(ViewAnswer::view);
    heard.ifPresent(this::offer);
    DeploymentView next = newest.get();
    if (has(next.appliedIndex()) || (!isTrusted && heard.isEmpty()) || !keep(next)) {
      return false;
    }
    prepare.accept(next);
    synchronized (this) {
      view = next;
      isKnown = true;
      notifyAll();
    }
    return true;
  }

  /**
   * Before the first entry, the view of a founding with clusters takes the place of the empty one.
   */
  private void offer(DeploymentView other) {
    newest.updateAndGet(
        known ->
            other.appliedIndex() > known.appliedIndex() || known.equals(DeploymentView.EMPTY)
                ? other
                : known);
  }

  private boolean keep(DeploymentView next) {
    try {
      files.writeAgreed(KeptView.class, new KeptView(deployment, next));
      hasComplained = false;
      return true;
    } catch (IOException e) {
      if (!hasComplained) {
        LOG.error("what the nodes have agreed on cannot be written, trying again", e);
      }
      hasComplained = true;
      return false;
    }
  }

  /**
   * Waits until the view has all that was agreed on before this call. Returns false if that takes
   * seconds.
   */
  boolean prove(int leadingNode) {
    try {
      NewerView question = new NewerView(view.appliedIndex(), true);
      Optional<ViewAnswer> answer =
          group.isLeading() ? Optional.of(answer(question)) : others.ask(leadingNode, question);
      Optional<DeploymentView> newer = answer.flatMap(ViewAnswer::view);
      newer.ifPresent(this::offer);
      return answer.isPresent()
          && await(newer.map(DeploymentView::appliedIndex).orElse(question.index()), PROOF_LIMIT);
    } catch (IOException | InterruptedException e) {
      return false;
    }
  }

  /** Waits until the view has an entry, and returns whether it has. */
  synchronized boolean await(long index, Duration longest) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + longest.toNanos();
    while (!has(index) && deadlineNanos - System.nanoTime() > 0) {
      wake.run();
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return has(index);
  }
}
