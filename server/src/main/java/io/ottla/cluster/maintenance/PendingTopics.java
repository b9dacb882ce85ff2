package io.ottla.cluster.maintenance;

import io.ottla.state.metadata.ClusterView;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Selects the topics that the {@link Reconciler} compares in one data group, so that the cost of a
 * change does not depend on the number of other topics. Used only by the reconciler's thread.
 *
 * <p>Invariant: a topic that has changed in the metadata is selected until a pass finds that its
 * partitions match. All topics are selected in a new term, after a failed pass, and periodically,
 * because a delayed command can change a partition that already matched.
 */
final class PendingTopics {
  private final long fullPassIntervalNanos;

  /** The topics that differed in the last pass, or empty if that pass did not complete. */
  private Optional<Set<UUID>> differing = Optional.empty();

  private long lastTerm;
  private int lastFeatureLevel;
  private long lastViewIndex;
  private long lastFullPassNanos;

  PendingTopics(Duration fullPassInterval) {
    this.fullPassIntervalNanos = fullPassInterval.toNanos();
  }

  /** Returns the ids of the topics to compare, or empty if all must be compared. */
  Optional<Set<UUID>> beginPass(ClusterView view, long term, int featureLevel, long nowNanos) {
    Optional<Set<UUID>> changed = view.topicsChangedSince(lastViewIndex);
    Optional<Set<UUID>> unfinished = differing;
    boolean isFullPassDue =
        term != lastTerm
            || featureLevel != lastFeatureLevel
            || nowNanos - lastFullPassNanos >= fullPassIntervalNanos;
    differing = Optional.empty();
    lastTerm = term;
    lastFeatureLevel = featureLevel;
    lastViewIndex = view.appliedIndex();
    if (isFullPassDue || changed.isEmpty() || unfinished.isEmpty()) {
      lastFullPassNanos = nowNanos;
      return Optional.empty();
    }
    Set<UUID> selected = new HashSet<>(changed.get());
    selected.addAll(unfinished.get());
    return Optional.of(selected);
  }

  /** Records which of the selected topics did not match the metadata. */
  void completePass(Set<UUID> differingTopics) {
    differing = Optional.of(differingTopics);
  }
}
