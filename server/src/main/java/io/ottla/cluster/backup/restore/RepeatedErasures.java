package io.ottla.cluster.backup.restore;

import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.Topic;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The erasures by key that a restore repeats, because its restore point still has their events.
 * Immutable.
 *
 * <p>An erasure that the restore point does not know was requested after it. It therefore covers
 * all events in the restore point, whatever their offsets, and none that are published after the
 * restore. It applies to the topic with its topic's name, because the restore of a topic changes
 * the id.
 *
 * @param restored the metadata of the restore point
 * @param later the erasures that were requested or completed after the restore point
 */
public record RepeatedErasures(ClusterView restored, List<Erasure> later) {
  /**
   * Compares the metadata of a restore point with later metadata of its cluster, from any sources.
   *
   * @param guardedMs the guarded time of the restore point
   */
  public static RepeatedErasures of(
      ClusterView restored, long guardedMs, List<ClusterView> newest) {
    // After a rewind, the newest metadata may have one that the restore point has seen expire.
    long expiredBeforeMs = guardedMs - Erasure.MIN_RETENTION.toMillis();
    Set<UUID> ids = new HashSet<>();
    return new RepeatedErasures(
        restored,
        newest.stream()
            .flatMap(view -> view.erasures().all().stream())
            .filter(erasure -> isLater(erasure, restored))
            .filter(erasure -> erasure.isRunning() || erasure.changedAtMs() >= expiredBeforeMs)
            .filter(erasure -> ids.add(erasure.id()))
            .toList());
  }

  private static boolean isLater(Erasure erasure, ClusterView restored) {
    return restored
        .erasures()
        .find(erasure.id())
        .map(known -> known.isRunning() && !erasure.isRunning())
        .orElse(true);
  }

  /**
   * Returns the erasures to run in a topic of the restore point, oldest first. They include those
   * that were running at the time.
   *
   * @param newName the name under which the topic is restored, whose erasures apply too
   * @param lastEpoch at least the leader epoch of all restored records
   * @param guardedMs the time from which their deadline counts
   */
  public List<Erasure> in(Topic topic, String newName, int lastEpoch, long guardedMs) {
    return Stream.concat(
            restored.erasures().runningByTopic().getOrDefault(topic.id(), List.of()).stream(),
            later.stream()
                .filter(each -> restored.erasures().find(each.id()).isEmpty())
                .filter(each -> each.topic().equals(topic.name()) || each.topic().equals(newName))
                .map(each -> each.repeatedIn(topic, lastEpoch, guardedMs)))
        .toList();
  }

  /** Returns the number of erasures that a restore of the whole cluster repeats or continues. */
  public int count() {
    return restored.topics().stream().mapToInt(topic -> in(topic, topic.name(), 0, 0).size()).sum();
  }

  /** Returns whether all erasures that another instance repeats are among these. */
  public boolean includes(RepeatedErasures other) {
    return laterIds().containsAll(other.laterIds());
  }

  Set<UUID> laterIds() {
    return later.stream().map(Erasure::id).collect(Collectors.toSet());
  }
}
