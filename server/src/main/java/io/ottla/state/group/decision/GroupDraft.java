package io.ottla.state.group.decision;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.limit.LimitExceeded;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Accumulates the records of a {@link Decision} and tracks the group state that results from them.
 * Not thread-safe.
 */
public final class GroupDraft {
  private final List<GroupRecord> records = new ArrayList<>();
  private final Group original;
  private final GroupMemoryLimit memoryLimit;
  private final Owner owner;
  private Group group;
  private boolean rebalanceSkipped;
  private Optional<LimitExceeded> rejectedPartitions = Optional.empty();

  /** Creates an empty draft based on the given group state. */
  GroupDraft(Group group, GroupMemoryLimit memoryLimit) {
    this.memoryLimit = memoryLimit;
    this.owner = memoryLimit.ownerOf(group);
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

  /** Returns the owner of the group, which for a new group is the requester. */
  public Owner owner() {
    return owner;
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

  /** Checks whether the group may grow by this many bytes. */
  public Optional<LimitExceeded> checkGrowth(long bytes) {
    return memoryLimit.check(owner, bytes);
  }

  /**
   * Checks that there is memory for this draft, and for all partitions that the group subscribes
   * to.
   */
  public Optional<LimitExceeded> checkMemory() {
    return rejectedPartitions.or(() -> checkGrowth(heapDeltaBytes()));
  }

  /** Returns whether there is memory for the records of a rebalance, and remembers the outcome. */
  public boolean admitRebalance(List<GroupRecord> newRecords) {
    long bytes = GroupSize.heapBytes(group.with(newRecords));
    rejectedPartitions =
        bytes <= GroupSize.heapBytes(group)
            ? Optional.empty()
            : checkGrowth(bytes - GroupSize.heapBytes(original));
    return rejectedPartitions.isEmpty();
  }

  /** Returns whether the last rebalance had no memory for new partitions. */
  public boolean hasRejectedPartitions() {
    return rejectedPartitions.isPresent();
  }

  /** Adds a record that creates or replaces the member. */
  public void putMember(Member member) {
    add(new GroupRecord.MemberSet(group.name(), member));
  }
}
