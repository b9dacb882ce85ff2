package io.ottla.service.coordinator;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.state.group.GroupReply.MemberKey;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The polls that wait for events: the newest one of each member. Thread-safe. */
public final class WaitingPolls {
  private final Map<MemberKey, Waiter> waiting = new ConcurrentHashMap<>();

  /** Adds the member's newest poll. An older poll is woken and finds that it is superseded. */
  public void add(MemberKey member, Waiter waiter) {
    Waiter older = waiting.put(member, waiter);
    if (older != null) {
      older.wake();
    }
  }

  public void remove(MemberKey member, Waiter waiter) {
    waiting.remove(member, waiter);
  }

  /** Wakes the member's poll, because its partitions have changed or a newer poll has begun. */
  public void wake(MemberKey member) {
    Waiter waiter = waiting.get(member);
    if (waiter != null) {
      waiter.wake();
    }
  }

  /** Returns whether a poll of this member waits, in any group. */
  boolean isWaiting(String memberId) {
    return waiting.keySet().stream().anyMatch(member -> member.memberId().equals(memberId));
  }

  void wakeAll() {
    waiting.values().forEach(Waiter::wake);
  }
}
