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
 * The starts that a node's data directory has had, and how far each node was seen to be. A copy of
 * the directory has the node's id, but not the marks that were made after the copy. Immutable.
 *
 * <p>Always true: a node tells of a mark of its own only after the mark is durable. So a directory
 * that lacks a mark which somebody has seen is not the node's current one (decision 0036).
 *
 * @param own the last mark of each of the newest starts, the oldest first; never empty
 * @param seen the marks with which nodes have taken part, this one included. A node has several
 *     only while it is not known that one follows from the other
 */
public record NodeIncarnations(
    @JsonProperty("own") List<StartMark> own, @JsonProperty("seen") List<StartMark> seen) {
  /** The number of starts that are remembered. A mark from before them condemns nobody. */
  private static final int KEPT_STARTS = 16;

  public NodeIncarnations {
    own = List.copyOf(own);
    seen = List.copyOf(seen);
  }

  /**
   * A moment in the life of a node.
   *
   * @param start the number of starts until then
   * @param run the random id of that start, which tells two copies with equal numbers apart
   * @param beat a number that grows every few seconds while the node runs
   */
  public record StartMark(
      @JsonProperty("node") UUID node,
      @JsonProperty("start") long start,
      @JsonProperty("run") UUID run,
      @JsonProperty("beat") long beat) {
    /** The order of the marks that one directory has made. */
    public static final Comparator<StartMark> ORDER =
        Comparator.comparingLong(StartMark::start).thenComparingLong(StartMark::beat);
  }

  /** Returns the state before a node's first start. Its id then stands for that of a start. */
  public static NodeIncarnations none(UUID node) {
    return new NodeIncarnations(List.of(new StartMark(node, 0, node, 0)), List.of());
  }

  /** The node's newest mark. */
  public StartMark now() {
    return own.getLast();
  }

  /** Returns the state after one more start. */
  public NodeIncarnations started() {
    List<StartMark> more =
        new ArrayList<>(own.subList(Math.max(0, own.size() - KEPT_STARTS + 1), own.size()));
    more.add(new StartMark(now().node(), now().start() + 1, UUID.randomUUID(), 0));
    return new NodeIncarnations(more, seen);
  }

  /** Returns the state after one more beat. */
  public NodeIncarnations beaten() {
    List<StartMark> later = new ArrayList<>(own);
    StartMark last = later.removeLast();
    later.add(new StartMark(last.node(), last.start(), last.run(), last.beat() + 1));
    return new NodeIncarnations(later, seen);
  }

  /** Returns whether this directory has made a mark, as far as it remembers. */
  private boolean has(StartMark mark) {
    return mark.start() < own.getFirst().start()
        || own.stream().anyMatch(any -> any.run().equals(mark.run()) && any.beat() >= mark.beat());
  }

  /** Like {@link #has}, for what a node has said a moment ago: it may have beaten since. */
  private boolean hasOrRuns(StartMark mark) {
    return mark.node().equals(now().node()) && (has(mark) || mark.run().equals(now().run()));
  }

  private List<StartMark> seenOf(UUID node) {
    return seen.stream().filter(mark -> mark.node().equals(node)).toList();
  }

  /** Returns whether this node is known to have taken part with a mark that it lacks here. */
  public boolean outdated() {
    return !seenOf(now().node()).stream().allMatch(this::has);
  }

  /** Returns whether another node has all marks that were seen of it, here and by itself. */
  public boolean trusts(NodeIncarnations other) {
    return !other.outdated() && seenOf(other.now().node()).stream().allMatch(other::hasOrRuns);
  }

  /** Returns the start of a node that takes part; empty while several were seen. */
  public Optional<UUID> runOf(UUID node) {
    List<StartMark> marks = seenOf(node);
    return marks.size() > 1
        ? Optional.empty()
        : Optional.of(marks.isEmpty() ? node : marks.getFirst().run());
  }

  /** The ids of all starts that were seen. */
  public Set<UUID> seenRuns() {
    Set<UUID> runs = new LinkedHashSet<>();
    seen.forEach(mark -> runs.add(mark.run()));
    return runs;
  }

  /**
   * Returns the state with a mark that has been seen. One of an earlier start is no news, except to
   * the node itself, which alone can tell whether it has made it.
   */
  public NodeIncarnations seeing(StartMark mark) {
    boolean isOwn = mark.node().equals(now().node());
    for (StartMark known : seenOf(mark.node())) {
      boolean isKnown = known.run().equals(mark.run()) && known.beat() >= mark.beat();
      if (isKnown || (known.start() > mark.start() && !isOwn)) {
        return this;
      }
    }
    List<StartMark> more = new ArrayList<>(seen);
    more.removeIf(known -> known.run().equals(mark.run()));
    more.add(mark);
    return new NodeIncarnations(own, more);
  }

  /** Returns the state in which the newest of the marks that a node has stands for all of them. */
  public NodeIncarnations shortenedBy(NodeIncarnations node) {
    List<StartMark> passed = seen.stream().filter(node::hasOrRuns).sorted(StartMark.ORDER).toList();
    List<StartMark> left = new ArrayList<>(seen);
    left.removeAll(passed.subList(0, Math.max(0, passed.size() - 1)));
    return new NodeIncarnations(own, left);
  }

  /** Returns the state without the marks of nodes that were replaced. */
  public NodeIncarnations ofOnly(List<UUID> nodes) {
    return new NodeIncarnations(
        own, seen.stream().filter(mark -> nodes.contains(mark.node())).toList());
  }
}
