package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicDeletion;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Finds the last restore point that had some topics. Not thread-safe.
 *
 * <p>The metadata records when a topic was deleted. A binary search finds the restore points of
 * that time, and their metadata decides which one precedes the deletion.
 *
 * <p>It never chooses among topics that have had the same name, because any of them may be the
 * right one. Only a topic that a local cluster still has gives way to a deleted one.
 */
public final class LastRestorePoint {
  private static final int MAX_NAMED_CANDIDATES = 5;

  private final SelectedBackup newest;
  private final ClusterArchive archive;
  private final List<String> names;
  private final Optional<ClusterView> local;
  private final Map<Long, Contents> contentsByNumber = new HashMap<>();

  /** What the metadata of one restore point says about the requested names. */
  private record Contents(List<Topic> topics, List<TopicDeletion> deletions) {
    boolean hasTopic(UUID id) {
      return topics.stream().anyMatch(topic -> topic.id().equals(id));
    }

    boolean hasDeletion(UUID id) {
      return deletions.stream().anyMatch(deletion -> deletion.topicId().equals(id));
    }
  }

  /** A topic that a name may mean, and the number of the last restore point that had it. */
  private record Candidate(UUID id, long number, String description) {}

  private LastRestorePoint(SelectedBackup newest, List<String> names, Optional<ClusterView> local) {
    this.newest = newest;
    this.archive = newest.chain().archive();
    this.names = names;
    this.local = local;
  }

  /**
   * Runs an operation on the last restore point that had the topics.
   *
   * @param names at least one name or {@link Topic#uniqueName}
   * @param local the current metadata of the backup's cluster, if this deployment has it
   * @throws ServiceException if a name means no topic or several, or if the last restore points
   *     differ, so that one topic would lose its later events
   */
  public static <T> T use(
      SelectedBackup newest,
      List<String> names,
      Optional<ClusterView> local,
      SelectedBackup.Operation<T> operation)
      throws IOException {
    return newest.useOther(new LastRestorePoint(newest, names, local).find(), operation);
  }

  private long find() throws IOException {
    long number = find(names.getFirst());
    for (String name : names.subList(1, names.size())) {
      if (find(name) != number) {
        throw ServiceException.invalid(
            "topics",
            ("topics %s and %s have different last restore points: restore them separately,"
                    + " or select one with \"at\"")
                .formatted(names.getFirst(), name));
      }
    }
    return number;
  }

  private long find(String name) throws IOException {
    List<Candidate> candidates = findDeleted(name);
    for (Topic topic : contentsOf(newestNumber()).topics()) {
      boolean givesWay =
          !candidates.isEmpty() && local.flatMap(view -> view.topic(topic.id())).isPresent();
      if (topic.isNamed(name)
          && !givesWay
          && candidates.stream().noneMatch(candidate -> candidate.id().equals(topic.id()))) {
        String description =
            Topic.uniqueName(topic.name(), topic.id()) + " (in the newest restore point)";
        candidates.addFirst(new Candidate(topic.id(), newestNumber(), description));
      }
    }
    if (candidates.isEmpty()) {
      throw ServiceError.of(
              ErrorCode.TOPIC_NOT_FOUND,
              ("the backup of cluster %s has no topic %s, neither in its newest restore point"
                      + " nor before a recorded deletion")
                  .formatted(archive.name(), ServiceError.abbreviate(name)))
          .inField("topics")
          .exception();
    }
    if (candidates.size() > 1) {
      throw ServiceException.invalid(
          "topics",
          "several topics have had the name %s, so specify one, such as: %s"
              .formatted(
                  name,
                  candidates.stream()
                      .map(Candidate::description)
                      .collect(Collectors.joining(", "))));
    }
    return candidates.getFirst().number();
  }

  /** Returns the latest deleted topics of a name that a restore point has, newest first. */
  private List<Candidate> findDeleted(String name) throws IOException {
    List<TopicDeletion> deletions =
        local.isPresent() ? local.get().topicDeletions() : contentsOf(newestNumber()).deletions();
    List<Candidate> candidates = new ArrayList<>();
    for (TopicDeletion deletion : deletions.reversed()) {
      if (!isNamed(deletion, name)) {
        continue;
      }
      long number = findBefore(deletion);
      if (number < oldestNumber() || candidates.size() == MAX_NAMED_CANDIDATES) {
        break;
      }
      if (contentsOf(number).hasTopic(deletion.topicId())) {
        String description =
            "%s (deleted at %s)"
                .formatted(
                    Topic.uniqueName(deletion.name(), deletion.topicId()),
                    Instant.ofEpochMilli(deletion.deletedAtMs()));
        candidates.add(new Candidate(deletion.topicId(), number, description));
      }
    }
    return candidates;
  }

  private static boolean isNamed(TopicDeletion deletion, String name) {
    return name.equals(deletion.name())
        || name.equals(Topic.uniqueName(deletion.name(), deletion.topicId()));
  }

  /** Returns the last number that lacks a deletion. It is below the oldest if there is none. */
  private long findBefore(TopicDeletion deletion) throws IOException {
    long byTime =
        archive
            .findLast(
                newest.newest(), each -> each.guardedTimeMs() <= deletion.guardedDeletedAtMs())
            .map(RestorePoint::number)
            .orElse(oldestNumber() - 1);
    long number = Math.min(byTime, newestNumber());
    // A cut is taken after its time was read, and another node's clock may differ.
    while (number < newestNumber() && !contentsOf(number + 1).hasDeletion(deletion.topicId())) {
      number++;
    }
    while (number >= oldestNumber() && contentsOf(number).hasDeletion(deletion.topicId())) {
      number--;
    }
    return number;
  }

  private long newestNumber() {
    return newest.chain().restorePoint().number();
  }

  private long oldestNumber() {
    return Math.max(1, newest.newest().lowWaterMark());
  }

  private Contents contentsOf(long number) throws IOException {
    Contents contents = contentsByNumber.get(number);
    if (contents == null) {
      ClusterView view = newest.useOther(number, SelectedBackup::readMetadata);
      contents =
          new Contents(
              view.topics().stream()
                  .filter(topic -> names.stream().anyMatch(topic::isNamed))
                  .toList(),
              view.topicDeletions().stream()
                  .filter(deletion -> names.stream().anyMatch(name -> isNamed(deletion, name)))
                  .toList());
      contentsByNumber.put(number, contents);
    }
    return contents;
  }
}
