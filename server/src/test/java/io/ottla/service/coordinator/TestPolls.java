package io.ottla.service.coordinator;

/** Observes the polls that wait in a coordinator. */
final class TestPolls {
  private TestPolls() {}

  /** Returns whether a consumer has a waiting poll in any group. */
  static boolean isWaiting(WaitingPolls polls, long consumerId) {
    return polls.waiters.keySet().stream()
        .anyMatch(member -> member.memberId().equals(Long.toString(consumerId)));
  }
}
