package io.ottla.state.group.decision;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupView;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The applied groups, changed by the decisions that are not applied yet. Has one owner at a time.
 */
public final class Overlay implements GroupView {
  private final GroupView applied;
  private final GroupMemoryLimit room;
  private final Map<String, Decided> decided = new HashMap<>();
  private long sequence;

  /**
   * Creates an overlay without decisions.
   *
   * @param room is told the heap that decisions will take until they are applied
   */
  public Overlay(GroupView applied, GroupMemoryLimit room) {
    this.applied = applied;
    this.room = room;
  }

  /**
   * A group as it will be once everything up to {@code sequence} is applied.
   *
   * @param growthBytes the additional heap that the group takes then
   */
  private record Decided(Group group, long sequence, long growthBytes) {}

  @Override
  public Optional<Group> group(String name) {
    Decided ahead = decided.get(name);
    Optional<Group> group = ahead == null ? applied.group(name) : Optional.of(ahead.group());
    return group.filter(g -> !g.isEmpty());
  }

  /** Returns the group as applied, without later decisions. */
  public Group applied(String name) {
    return applied.group(name).orElse(Group.empty(name));
  }

  @Override
  public Collection<Group> groups() {
    Map<String, Group> all = new TreeMap<>();
    applied.groups().forEach(group -> all.put(group.name(), group));
    decided.values().forEach(ahead -> all.put(ahead.group().name(), ahead.group()));
    all.values().removeIf(Group::isEmpty);
    return all.values();
  }

  /** Begins a decision about the group of this name. */
  public Draft draft(String name) {
    return new Draft(group(name).orElse(Group.empty(name)));
  }

  /**
   * Makes the draft's group the decided one.
   *
   * @return the sequence up to which decisions must be applied before the draft's group is valid
   */
  public long take(Draft draft) {
    String name = draft.group().name();
    if (!draft.records().isEmpty()) {
      sequence++;
      long growthBytes = draft.growthBytes();
      room.decided(growthBytes);
      Decided before = decided.get(name);
      long all = growthBytes + (before == null ? 0 : before.growthBytes());
      decided.put(name, new Decided(draft.group(), sequence, all));
    }
    Decided ahead = decided.get(name);
    return ahead == null ? 0 : ahead.sequence();
  }

  /** Drops the decisions up to this sequence, since they are applied. */
  public void appliedUpTo(long upTo) {
    decided
        .values()
        .removeIf(
            ahead -> {
              boolean isApplied = ahead.sequence() <= upTo;
              if (isApplied) {
                room.decided(-ahead.growthBytes());
              }
              return isApplied;
            });
  }

  /** Drops all decisions that are not applied. */
  public void drop() {
    decided.values().forEach(ahead -> room.decided(-ahead.growthBytes()));
    decided.clear();
  }
}
