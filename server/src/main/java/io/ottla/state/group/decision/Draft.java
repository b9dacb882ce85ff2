package io.ottla.state.group.decision;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import java.util.ArrayList;
import java.util.List;

/**
 * A decision in preparation: the future group, and the records that lead to it. Has one owner at a
 * time.
 */
public final class Draft {
  private final List<GroupRecord> records = new ArrayList<>();
  private final Group before;
  private Group group;
  private boolean unbalanced;

  /** Begins a decision about this group. */
  public Draft(Group group) {
    this.before = group;
    this.group = group;
  }

  /** The group as it was before the decision. */
  public Group before() {
    return before;
  }

  /** The group as it will be after the decision. */
  public Group group() {
    return group;
  }

  /** The records that the decision consists of, in their order. */
  public List<GroupRecord> records() {
    return records;
  }

  /** Adds a record. */
  public Draft add(GroupRecord record) {
    return addAll(List.of(record));
  }

  /** Adds records in their order. */
  public Draft addAll(List<GroupRecord> more) {
    if (!more.isEmpty()) {
      group = group.with(more);
      records.addAll(more);
    }
    return this;
  }

  /** Adds the records that balance the group. Adds none of them if one would be too long. */
  public void balance(List<GroupRecord> more) {
    unbalanced = !more.stream().allMatch(GroupSize::fits);
    if (!unbalanced) {
      addAll(more);
    }
  }

  /** Returns whether the group was left unbalanced because a record would have been too long. */
  public boolean isUnbalanced() {
    return unbalanced;
  }

  /** Returns the additional heap that the group will take, in bytes. */
  public long growthBytes() {
    return GroupSize.heapBytes(group) - GroupSize.heapBytes(before);
  }

  /** Sets a member's whole state. */
  public void put(Member member) {
    add(new GroupRecord.MemberSet(group.name(), member));
  }
}
