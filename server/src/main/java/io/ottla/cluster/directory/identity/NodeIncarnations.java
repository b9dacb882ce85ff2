package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The incarnation history of a node's data directory, and the incarnations observed for all nodes.
 * Used to detect a node that runs from a stale or cloned directory. Immutable.
 *
 * <p>Each process start is a new incarnation. A node issues a {@link IncarnationMark} when it
 * starts and every few seconds afterwards. A copy of its directory has the same node UUID, but
 * lacks the marks issued after the copy was taken.
 *
 * <p>Invariant: a node publishes a mark only after it is durable. A directory that lacks a mark
 * observed by any node is therefore stale.
 *
 * @param history the last mark of each recent local incarnation, oldest first; never empty
 * @param observed the marks observed for all nodes, including this one; a node has several only
 *     until they are known to belong to the same history
 */
public record NodeIncarnations(
    @JsonProperty("history") List<IncarnationMark> history,
    @JsonProperty("observed") List<IncarnationMark> observed) {
  /**
   * The number of incarnations retained. Older marks cannot be verified and never cause fencing.
   */
  private static final int MAX_HISTORY = 16;

  public NodeIncarnations {
    history = List.copyOf(history);
    observed = List.copyOf(observed);
  }

  /**
   * A point in a node's incarnation history.
   *
   * @param startCount the number of times that the node had started
   * @param incarnationId a random id per start, which distinguishes cloned directories with the
   *     same start count
   * @param heartbeat a counter that is incremented every few seconds while the node is running
   */
  public record IncarnationMark(
      @JsonProperty("node") UUID node,
      @JsonProperty("start_count") long startCount,
      @JsonProperty("incarnation_id") UUID incarnationId,
      @JsonProperty("heartbeat") long heartbeat) {
    /** Orders the marks of one data directory chronologically. */
    public static final Comparator<IncarnationMark> ORDER =
        Comparator.comparingLong(IncarnationMark::startCount)
            .thenComparingLong(IncarnationMark::heartbeat);
  }

  /** Returns the state before a node's first start, with the node UUID as the incarnation id. */
  public static NodeIncarnations initial(UUID node) {
    return new NodeIncarnations(List.of(new IncarnationMark(node, 0, node, 0)), List.of());
  }

  /** Returns this node's latest mark. */
  public IncarnationMark current() {
    return history.getLast();
  }

  /** Returns a copy with a new incarnation, dropping the oldest one if the history is full. */
  public NodeIncarnations nextIncarnation() {
    List<IncarnationMark> updated =
        new ArrayList<>(
            history.subList(Math.max(0, history.size() - MAX_HISTORY + 1), history.size()));
    updated.add(
        new IncarnationMark(current().node(), current().startCount() + 1, UUID.randomUUID(), 0));
    return new NodeIncarnations(updated, observed);
  }

  /** Returns a copy with the current incarnation's heartbeat incremented. */
  public NodeIncarnations nextHeartbeat() {
    List<IncarnationMark> updated = new ArrayList<>(history);
    IncarnationMark last = updated.removeLast();
    updated.add(
        new IncarnationMark(
            last.node(), last.startCount(), last.incarnationId(), last.heartbeat() + 1));
    return new NodeIncarnations(updated, observed);
  }

  /**
   * Returns whether this directory issued the mark. Assumes so if the mark predates the history.
   */
  private boolean hasIssued(IncarnationMark mark) {
    for (IncarnationMark issued : history) {
      if (issued.incarnationId().equals(mark.incarnationId())
          && issued.heartbeat() >= mark.heartbeat()) {
        return true;
      }
    }
    return mark.startCount() < history.getFirst().startCount();
  }

  /**
   * Like {@link #hasIssued}, but accepts any heartbeat of the current incarnation, because a peer
   * may have advanced since it reported this state.
   */
  private boolean mayHaveIssued(IncarnationMark mark) {
    return mark.node().equals(current().node())
        && (hasIssued(mark) || mark.incarnationId().equals(current().incarnationId()));
  }

  private List<IncarnationMark> observedMarks(UUID node) {
    return observed.stream().filter(mark -> mark.node().equals(node)).toList();
  }

  /**
   * Returns whether this directory is stale: a mark observed for this node is not in its history.
   */
  public boolean stale() {
    for (IncarnationMark mark : observed) {
      if (mark.node().equals(current().node()) && !hasIssued(mark)) {
        return true;
      }
    }
    return false;
  }

  /** Returns a copy that is {@link #stale}, as if another directory had continued this node. */
  public NodeIncarnations superseded() {
    return withObserved(nextIncarnation().current());
  }

  /**
   * Returns whether a peer's history contains all marks observed for it, locally or by the peer
   * itself.
   */
  public boolean trusts(NodeIncarnations other) {
    for (IncarnationMark mark : observed) {
      if (mark.node().equals(other.current().node()) && !other.mayHaveIssued(mark)) {
        return false;
      }
    }
    return !other.stale();
  }

  /**
   * Returns the id of a node's active incarnation. The result is the node UUID if none has been
   * observed, and empty if several have.
   */
  public Optional<UUID> incarnationOf(UUID node) {
    List<IncarnationMark> marks = observedMarks(node);
    return marks.size() > 1
        ? Optional.empty()
        : Optional.of(marks.isEmpty() ? node : marks.getFirst().incarnationId());
  }

  /** Returns a copy that stays equal while only heartbeat counters advance. */
  public NodeIncarnations withoutHeartbeats() {
    return new NodeIncarnations(withoutHeartbeats(history), withoutHeartbeats(observed));
  }

  private static List<IncarnationMark> withoutHeartbeats(List<IncarnationMark> marks) {
    return marks.stream()
        .map(mark -> new IncarnationMark(mark.node(), mark.startCount(), mark.incarnationId(), 0))
        .sorted(IncarnationMark.ORDER.thenComparing(IncarnationMark::incarnationId))
        .toList();
  }

  /** Returns the ids of all observed incarnations. */
  public Set<UUID> observedIncarnationIds() {
    Set<UUID> ids = new LinkedHashSet<>();
    observed.forEach(mark -> ids.add(mark.incarnationId()));
    return ids;
  }

  /**
   * Returns a copy that includes an observed mark. A mark from an earlier incarnation is ignored
   * unless it is for this node, because only the node itself can check it against its history.
   */
  public NodeIncarnations withObserved(IncarnationMark mark) {
    boolean isLocal = mark.node().equals(current().node());
    for (IncarnationMark known : observedMarks(mark.node())) {
      boolean isKnown =
          known.incarnationId().equals(mark.incarnationId())
              && known.heartbeat() >= mark.heartbeat();
      if (isKnown || (known.startCount() > mark.startCount() && !isLocal)) {
        return this;
      }
    }
    List<IncarnationMark> updated = new ArrayList<>(observed);
    updated.removeIf(known -> known.incarnationId().equals(mark.incarnationId()));
    updated.add(mark);
    return new NodeIncarnations(history, updated);
  }

  /**
   * Returns a copy that keeps only the latest of the observed marks in the given node's history.
   */
  public NodeIncarnations compactedBy(NodeIncarnations node) {
    List<IncarnationMark> issued =
        observed.stream().filter(node::mayHaveIssued).sorted(IncarnationMark.ORDER).toList();
    List<IncarnationMark> remaining = new ArrayList<>(observed);
    remaining.removeAll(issued.subList(0, Math.max(0, issued.size() - 1)));
    return new NodeIncarnations(history, remaining);
  }

  /** Returns a copy with the observed marks of only the given nodes, which drops replaced nodes. */
  public NodeIncarnations retainNodes(List<UUID> nodes) {
    return new NodeIncarnations(
        history, observed.stream().filter(mark -> nodes.contains(mark.node())).toList());
  }
}
