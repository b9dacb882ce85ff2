package io.ottla.cluster.restore;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.RestorePoint;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.DeletedTopic;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the last restore point that had some topics. Not thread-safe.
 *
 * <p>The metadata of a later restore point records when a topic was deleted. A binary search finds
 * the restore points of that time, and their metadata decides which one precedes the deletion.
 */
public final class LastRestorePoint {
  private final SelectedBackup newest;
  private final ClusterArchive archive;
  private final List<String> topics;
  private final Map<Long, Contents> contentsByNumber = new HashMap<>();

  /** What the metadata of one restore point says about the requested topics. */
  private record Contents(Set<String> existing, Map<String, DeletedTopic> deletions) {}

  private LastRestorePoint(SelectedBackup newest, List<String> topics) {
    this.newest = newest;
    this.archive = newest.chain().archive();
    this.topics = topics;
  }

  /**
   * Runs an operation on the last restore point that had the topics.
   *
   * @param newest the newest restore point, which is used if it has them
   * @param topics at least one name
   * @throws RestoreRejectedException if no restore point has one of them, or if their last restore
   *     points differ, so that one topic would silently lose its later events
   */
  public static <T> T use(
      SelectedBackup newest, List<String> topics, SelectedBackup.Operation<T> operation)
      throws IOException {
    return newest.useOther(new LastRestorePoint(newest, topics).find(), operation);
  }

  private long find() throws IOException {
    long number = find(topics.getFirst());
    for (String topic : topics.subList(1, topics.size())) {
      if (find(topic) != number) {
        throw new RestoreRejectedException(
            ServiceError.invalid(
                "topics",
                "topics %s and %s have different last restore points: restore them separately"
                    .formatted(topics.getFirst(), topic)));
      }
    }
    return number;
  }

  /** Repeats the search if a topic was recreated and deleted again between two restore points. */
  private long find(String topic) throws IOException {
    long number = newest.chain().restorePoint().number();
    while (!contentsOf(number).existing().contains(topic)) {
      DeletedTopic deletion = contentsOf(number).deletions().get(topic);
      number = deletion == null ? 0 : findBefore(deletion, number);
      if (number < oldestNumber()) {
        throw new RestoreRejectedException(
            ServiceError.of(
                    ErrorCode.TOPIC_NOT_FOUND,
                    "no restore point of cluster %s has a topic %s"
                        .formatted(archive.name(), ServiceError.abbreviate(topic)))
                .inField("topics"));
      }
    }
    return number;
  }

  /**
   * Returns a number below that of a restore point that has the deletion. All restore points
   * between the two have it as well.
   */
  private long findBefore(DeletedTopic deletion, long laterNumber) throws IOException {
    long byTime =
        archive
            .findLast(
                newest.newest(), each -> each.guardedTimeMs() <= deletion.guardedDeletedAtMs())
            .map(RestorePoint::number)
            .orElse(oldestNumber() - 1);
    long number = Math.min(byTime, laterNumber - 1);
    // A later cut lacks the deletion if it was taken before the commit, or by a faster clock.
    while (!deletion.equals(contentsOf(number + 1).deletions().get(deletion.name()))) {
      number++;
    }
    return number;
  }

  private long oldestNumber() {
    return Math.max(1, newest.newest().lowWaterMark());
  }

  private Contents contentsOf(long number) throws IOException {
    Contents contents = contentsByNumber.get(number);
    if (contents == null) {
      ClusterView view = newest.useOther(number, SelectedBackup::readMetadata);
      contents = new Contents(new HashSet<>(), new HashMap<>());
      for (String topic : topics) {
        if (view.topic(topic).isPresent()) {
          contents.existing().add(topic);
        }
        Map<String, DeletedTopic> deletions = contents.deletions();
        view.deletedTopic(topic).ifPresent(deletion -> deletions.put(topic, deletion));
      }
      contentsByNumber.put(number, contents);
    }
    return contents;
  }
}
