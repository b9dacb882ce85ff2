package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The recoveries of the controller quorum that led to a view. Each one starts an <em>epoch</em>,
 * and discards all entries after the view that it was based on. Immutable.
 *
 * @param epochs the epochs after the initial one, oldest first
 * @param layoutIndex index of the last entry that changed the <em>layout</em>, or -1 if none did.
 *     The layout is the part of a view on which nodes act irreversibly; see {@link
 *     DeploymentView#hasSameLayout}
 */
public record QuorumHistory(
    @JsonProperty("epochs") List<Epoch> epochs, @JsonProperty("layout_index") long layoutIndex) {
  static final QuorumHistory INITIAL = new QuorumHistory(List.of(), -1);

  /** More terms and entries than a quorum can use up: a thousand per second for 30 years. */
  private static final long INDEXES_PER_EPOCH = 1_000_000_000_000L;

  /**
   * The period from one recovery to the next.
   *
   * @param number increases with each attempted recovery, starting at 1
   * @param id distinguishes epochs that disjoint sets of nodes have started with the same number
   * @param baseIndex the applied index of the view from which the epoch was started
   */
  public record Epoch(
      @JsonProperty("number") int number,
      @JsonProperty("id") UUID id,
      @JsonProperty("base_index") long baseIndex) {
    /** Returns the index of the epoch's first view, which exceeds all those of earlier epochs. */
    long firstIndex() {
      return Math.multiplyExact(INDEXES_PER_EPOCH, number);
    }
  }

  public QuorumHistory {
    epochs = List.copyOf(epochs);
  }

  /** Returns whether a view with this index is the one that a recovery has created. */
  static boolean isFirstIndexOfEpoch(long index) {
    return index > 0 && index % INDEXES_PER_EPOCH == 0;
  }

  /** Returns the number of the current epoch, which is 0 before the first recovery. */
  int epochNumber() {
    return epochs.isEmpty() ? 0 : epochs.getLast().number();
  }

  /** Returns the id of the current epoch, or empty before the first recovery. */
  Optional<UUID> epochId() {
    return epochs.isEmpty() ? Optional.empty() : Optional.of(epochs.getLast().id());
  }

  QuorumHistory withEpoch(Epoch epoch) {
    return new QuorumHistory(
        Stream.concat(epochs.stream(), Stream.of(epoch)).toList(), layoutIndex);
  }

  /**
   * Returns whether a node with this history can adopt a view that has a higher index and the given
   * history, without undoing a change of the layout.
   */
  boolean canAdvanceTo(QuorumHistory next) {
    if (epochNumber() == next.epochNumber()) {
      return epochs.equals(next.epochs);
    }
    // The histories agree up to the base of each epoch that only one of them has.
    return Stream.concat(epochs.stream(), next.epochs.stream())
        .filter(epoch -> epochs.contains(epoch) != next.epochs.contains(epoch))
        .allMatch(epoch -> layoutIndex <= epoch.baseIndex());
  }
}
