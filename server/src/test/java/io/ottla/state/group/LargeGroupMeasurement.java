package io.ottla.state.group;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.MemberClient;
import java.lang.management.ManagementFactory;

/**
 * Measures the CPU time and record bytes needed for 1,000 members to join one group, stabilize and
 * leave. Run it manually; the test suite does not measure timing.
 */
final class LargeGroupMeasurement {
  private static final int MEMBERS = 1_000;
  private static final int POLLS_PER_MEMBER = 4;
  private static final long TICK_MS = 250;

  private final HttpGroupTestContext context = new HttpGroupTestContext();
  private final long startNanos = cpuNanos();

  private LargeGroupMeasurement(int partitions) {
    context.withTopic("liked", partitions);
  }

  /**
   * Prints the cost for 100 and 1,000 partitions, with idle members and with long-polling members.
   */
  public static void main(String[] arguments) {
    for (boolean longPolling : new boolean[] {false, true, false, true}) {
      for (int partitions : new int[] {100, 1_000}) {
        System.out.println(longPolling ? "long-polling members" : "idle members");
        new LargeGroupMeasurement(partitions).run(partitions, longPolling);
      }
    }
  }

  private void run(int partitions, boolean longPolling) {
    for (int i = 0; i < MEMBERS; i++) {
      var join =
          new GroupRequest.Join(
              "g", "m" + i, HttpGroupTestContext.subscription("liked"), MemberClient.UNKNOWN);
      context.applyNow(context.coordinator.join(join, context, context.nowMs));
      advanceClock();
      if (longPolling) {
        completeRevocations();
      }
    }
    report(partitions, "joined");
    for (int round = 0; round < POLLS_PER_MEMBER; round++) {
      for (int i = 0; i < MEMBERS; i++) {
        context.poll(HttpGroupTestContext.pollRequest("g", "m" + i), 1);
        advanceClock();
      }
    }
    report(partitions, "settled");
    for (int i = 0; i < MEMBERS; i++) {
      context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "m" + i), context));
      advanceClock();
    }
    report(partitions, "left");
  }

  /**
   * Polls twice for each member with a pending revocation: once to receive it, and once to release
   * the partitions.
   */
  private void completeRevocations() {
    for (Member member : context.table.group("g").orElseThrow().members().values()) {
      if (member.owned().values().stream().anyMatch(Ownership::revoking)) {
        context.poll(HttpGroupTestContext.pollRequest("g", member.id()), 1);
        context.poll(HttpGroupTestContext.pollRequest("g", member.id()), 1);
      }
    }
  }

  /**
   * Advances the clock by 1 ms, which simulates 1,000 requests per second, and runs a tick if one
   * is due.
   */
  private void advanceClock() {
    context.nowMs++;
    if (context.nowMs % TICK_MS == 0) {
      context.applyNow(context.tick());
    }
  }

  private void report(int partitions, String phase) {
    System.out.printf(
        "%d members, %d partitions, %s: %d ms of CPU, %d KB of records, generation %d%n",
        MEMBERS,
        partitions,
        phase,
        (cpuNanos() - startNanos) / 1_000_000,
        context.recordBytes / 1024,
        context.table.group("g").map(Group::generation).orElse(0));
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
