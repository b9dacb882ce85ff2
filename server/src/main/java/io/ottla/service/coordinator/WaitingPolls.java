package io.ottla.service.coordinator;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.state.group.GroupReply.MemberKey;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Registry of the polls that are waiting for events. Holds the latest poll of each member.
 * Thread-safe.
 */
public final class WaitingPolls {
  final Map<MemberKey, Waiter> waiters = new ConcurrentHashMap<>();

  /**
   * Registers a member's latest poll. Any previous poll is woken, so that it detects that it was
   * superseded.
   */
  public void add(MemberKey member, Waiter waiter) {
    Waiter previous = waiters.put(member, waiter);
    if (previous != null) {
      previous.wake();
    }
  }

  public void remove(MemberKey member, Waiter waiter) {
    waiters.remove(member, waiter);
  }

  /** Wakes the member's poll, if any. Called when its assignment changes or a newer poll starts. */
  public void wake(MemberKey member) {
    Waiter waiter = waiters.get(member);
    if (waiter != null) {
      waiter.wake();
    }
  }

  boolean contains(MemberKey member) {
    return waiters.containsKey(member);
  }

  void wakeAll() {
    waiters.values().forEach(Waiter::wake);
  }
}
