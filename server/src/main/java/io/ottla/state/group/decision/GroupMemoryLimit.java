package io.ottla.state.group.decision;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.Group;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks a coordinator's decisions against the replicated limit on consumer groups. Not
 * thread-safe.
 *
 * <p>The coordinator orders all decisions of its term, so the applied state and its own pending
 * decisions tell it what every replica will hold. A group counts against the owner that created it.
 */
public final class GroupMemoryLimit {
  private static final StateKind KIND = StateKind.CONSUMER_GROUPS;

  private final UsageCounter applied;
  private final Supplier<StateLimits> limits;
  private final UsageCounter reserved = new UsageCounter(KIND);
  private final Map<ReservationKey, Reservation> reservations = new HashMap<>();
  private Owner requester = Owner.ANONYMOUS;
  private Optional<LimitExceeded> rejection = Optional.empty();

  /** Why a group needs more memory than its applied state. */
  public enum Purpose {
    /** Decisions that are not yet applied. */
    PENDING_RECORDS,
    /** Classic members that are joining, and have no records yet. */
    JOINING_MEMBERS
  }

  private record ReservationKey(String group, Purpose purpose) {}

  private record Reservation(Owner owner, long bytes) {}

  /**
   * Creates a limit without reservations.
   *
   * @param applied the live usage of the applied groups
   * @param limits supplies the data group's current limits
   */
  public GroupMemoryLimit(UsageCounter applied, Supplier<StateLimits> limits) {
    this.applied = applied;
    this.limits = limits;
  }

  /** Begins an operation. Any group that it creates belongs to the given owner. */
  public void beginOperation(Owner owner) {
    requester = owner;
    rejection = Optional.empty();
  }

  /** Returns the last growth that was rejected during the current operation. */
  public Optional<LimitExceeded> rejection() {
    return rejection;
  }

  /** Returns the owner of a group, which may not exist yet. */
  Owner ownerOf(Group group) {
    if (group.header().isPresent()) {
      return group.owner();
    }
    Reservation joining =
        reservations.get(new ReservationKey(group.name(), Purpose.JOINING_MEMBERS));
    return joining == null ? requester : joining.owner();
  }

  /** Checks whether the groups of an owner may grow by this many bytes on each replica. */
  Optional<LimitExceeded> check(Owner owner, long bytes) {
    long held = applied.heldBy(owner.id()) + reserved.heldBy(owner.id());
    Optional<LimitExceeded> exceeded =
        limits.get().check(KIND, owner.id(), held, applied.used() + reserved.used(), bytes);
    if (exceeded.isPresent()) {
      rejection = exceeded;
    }
    return exceeded;
  }

  /** Replaces a reservation of the draft's group. An amount of 0 or less only releases it. */
  public void reserve(GroupDraft draft, Purpose purpose, long bytes) {
    String group = draft.group().name();
    release(group, purpose);
    if (bytes > 0) {
      reservations.put(new ReservationKey(group, purpose), new Reservation(draft.owner(), bytes));
      reserved.add(draft.owner().id(), bytes);
    }
  }

  /** Releases a reservation, if there is one. */
  public void release(String group, Purpose purpose) {
    Reservation previous = reservations.remove(new ReservationKey(group, purpose));
    if (previous != null) {
      reserved.add(previous.owner().id(), -previous.bytes());
    }
  }
}
