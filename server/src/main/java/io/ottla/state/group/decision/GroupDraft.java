package io.ottla.state.group.decision;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import java.util.ArrayList;
import java.util.List;

/**
 * Accumulates the records of a {@link Decision} and tracks the group state that results from them.
 * Not thread-safe.
 */
public final class GroupDraft {
  private final List<GroupRecord> records = new ArrayList<>();
  private final Group original;
  private Group group;
  private boolean rebalanceSkipped;

  /** Creates an empty draft based on the given group state. */
  public GroupDraft(Group group) {
    this.original = group;
    this.group = group;
  }

  /** Returns the group without this draft's records. */
  public Group original() {
    return original;
  }

  /** Returns the group with this draft's records applied. */
  public Group group() {
    return group;
  }

  /** Returns the records added so far, in order. */
  public List<GroupRecord> records() {
    return records;
  }

  /** Adds a record and applies it to {@link #group()}. */
  public GroupDraft add(GroupRecord record) {
    return addAll(List.of(record));
  }

  /** Adds records in order and applies them to {@link #group()}. */
  public GroupDraft addAll(List<GroupRecord> newRecords) {
    if (!newRecords.isEmpty()) {
      group = group.with(newRecords);
      records.addAll(newRecords);
    }
    return this;
  }

  /** Adds the records of a rebalance, or none of them if any exceeds the record size limit. */
  public void addRebalanceRecords(List<GroupRecord> newRecords) {
    rebalanceSkipped = !newRecords.stream().allMatch(GroupSize::fitsRecordLimit);
    if (!rebalanceSkipped) {
      addAll(newRecords);
    }
  }

  /** Returns whether the last rebalance was skipped because a record was too large. */
  public boolean isRebalanceSkipped() {
    return rebalanceSkipped;
  }

  /**
   * Returns the estimated change in the group's heap usage, which is negative if the group shrinks.
   */
  public long heapDeltaBytes() {
    return GroupSize.heapBytes(group) - GroupSize.heapBytes(original);
  }

  /** Adds a record that creates or replaces the member. */
  public void putMember(Member member) {
    add(new GroupRecord.MemberSet(group.name(), member));
  }
}
