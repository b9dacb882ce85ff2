package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/** Expires empty Kafka groups, and the committed offsets of deleted topics. Stateless. */
public final class GroupExpiration {
  /** How long a group with neither members nor committed offsets is retained. */
  private static final long UNUSED_RETENTION_MS = 10 * 60_000;

  /** How long a group with committed offsets but no members is retained. */
  private static final long RETENTION_MS = 7L * 24 * 3600 * 1000;

  private GroupExpiration() {}

  /**
   * Removes the committed offsets of deleted topics, and deletes the group if it has had no members
   * and no new commits for the retention time.
   *
   * @param isUnused whether the group currently has no members
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public static void expire(
      GroupDraft draft,
      boolean isUnused,
      ExistingTopics topics,
      long nowMs,
      LongUnaryOperator ageMs) {
    Group group = draft.group();
    if (topics.isAuthoritative()) {
      List<GroupRecord> tombstones = new ArrayList<>();
      group
          .offsets()
          .forEach(
              (partition, offset) -> {
                if (topics.findById(partition.topicId()).isEmpty()) {
                  tombstones.add(
                      new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic()));
                }
              });
      draft.addAll(tombstones);
    }
    if (!isUnused || group.header().isEmpty()) {
      return;
    }
    GroupHeader header = group.header().get();
    if (header.emptySinceMs() == 0) {
      draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
      return;
    }
    long lastUsedMs = header.emptySinceMs();
    for (CommittedOffset offset : group.offsets().values()) {
      lastUsedMs = Math.max(lastUsedMs, offset.committedAtMs());
    }
    long retentionMs = draft.group().offsets().isEmpty() ? UNUSED_RETENTION_MS : RETENTION_MS;
    if (ageMs.applyAsLong(lastUsedMs) > retentionMs) {
      Memberships.deleteGroup(draft);
    }
  }
}
