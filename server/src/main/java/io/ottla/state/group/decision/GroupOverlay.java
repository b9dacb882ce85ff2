package io.ottla.state.group.decision;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A view of the groups that overlays pending decisions, whose records are not yet applied, on the
 * applied state. Not thread-safe.
 */
public final class GroupOverlay implements GroupView {
  private final GroupView applied;
  private final GroupMemoryLimit memoryLimit;
  private final Map<String, PendingGroup> pendingGroups = new HashMap<>();
  private long sequence;

  /**
   * Creates an overlay with no pending decisions.
   *
   * @param memoryLimit charged with the heap usage of decisions while they are pending
   */
  public GroupOverlay(GroupView applied, GroupMemoryLimit memoryLimit) {
    this.applied = applied;
    this.memoryLimit = memoryLimit;
  }

  /**
   * The state of a group once all decisions up to {@code sequence} are applied.
   *
   * @param heapDeltaBytes the total change in heap usage from those decisions
   * @param records the records of the decisions that are not applied yet, by sequence; mutable
   */
  private record PendingGroup(
      Group group,
      long sequence,
      long heapDeltaBytes,
      NavigableMap<Long, List<GroupRecord>> records) {}

  @Override
  public Optional<Group> group(String name) {
    PendingGroup pending = pendingGroups.get(name);
    Optional<Group> group = pending == null ? applied.group(name) : Optional.of(pending.group());
    return group.filter(g -> !g.isEmpty());
  }

  /** Returns the group without pending decisions, or an empty group if it does not exist. */
  public Group appliedGroup(String name) {
    return applied.group(name).orElse(Group.empty(name));
  }

  @Override
  public Collection<Group> groups() {
    Map<String, Group> merged = new TreeMap<>();
    applied.groups().forEach(group -> merged.put(group.name(), group));
    pendingGroups.values().forEach(pending -> merged.put(pending.group().name(), pending.group()));
    merged.values().removeIf(Group::isEmpty);
    return merged.values();
  }

  /**
   * Recomputes the offsets of a group with pending decisions from the applied state. Kafka
   * transactions commit offsets without a decision, so the overlay would otherwise hide them.
   */
  public void refreshOffsets(String name) {
    PendingGroup pending = pendingGroups.get(name);
    if (pending == null) {
      return;
    }
    Group replayed =
        appliedGroup(name).with(pending.records().values().stream().flatMap(List::stream).toList());
    Group refreshed =
        new Group(name, pending.group().header(), pending.group().members(), replayed.offsets());
    pendingGroups.put(
        name,
        new PendingGroup(
            refreshed, pending.sequence(), pending.heapDeltaBytes(), pending.records()));
  }

  /** Starts a draft from the group's latest state, or from an empty group if it does not exist. */
  public GroupDraft draft(String name) {
    return new GroupDraft(group(name).orElse(Group.empty(name)), memoryLimit);
  }

  /**
   * Adds the draft to the overlay as a pending decision, if it has any records.
   *
   * @return the sequence up to which decisions must be applied before the draft's group state is
   *     valid, or 0 if the group has no pending decisions
   */
  public long stage(GroupDraft draft) {
    String name = draft.group().name();
    if (!draft.records().isEmpty()) {
      sequence++;
      long heapDeltaBytes = draft.heapDeltaBytes();
      PendingGroup previous = pendingGroups.get(name);
      long totalDeltaBytes = heapDeltaBytes + (previous == null ? 0 : previous.heapDeltaBytes());
      NavigableMap<Long, List<GroupRecord>> records =
          previous == null ? new TreeMap<>() : previous.records();
      records.put(sequence, draft.records());
      memoryLimit.reserve(draft, GroupMemoryLimit.Purpose.PENDING_RECORDS, totalDeltaBytes);
      pendingGroups.put(name, new PendingGroup(draft.group(), sequence, totalDeltaBytes, records));
    }
    PendingGroup pending = pendingGroups.get(name);
    return pending == null ? 0 : pending.sequence();
  }

  /**
   * Marks all decisions up to and including the given sequence as applied, and removes the groups
   * that have no later ones from the overlay.
   */
  public void markApplied(long appliedSequence) {
    pendingGroups
        .values()
        .removeIf(pending -> {
          pending.records().headMap(appliedSequence, true).clear();
          boolean isApplied = pending.sequence() <= appliedSequence;
          if (isApplied) {
            memoryLimit.release(pending.group().name(), GroupMemoryLimit.Purpose.PENDING_RECORDS);
          }
          return isApplied;
        });
  }

  /** Discards all pending decisions and releases the heap reserved for them. */
  public void discardPending() {
    pendingGroups
        .values()
        .forEach(pending ->
            memoryLimit.release(pending.group().name(), GroupMemoryLimit.Purpose.PENDING_RECORDS));
    pendingGroups.clear();
  }
}
