package io.ottla.kafka.handler.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.wire.RequestBudget;
import io.ottla.kafka.wire.ResponseBuffer;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class GroupSizesTest {
  private final MemoryPool pool = new MemoryPool(100_000);
  private final RequestBudget budget = budgetIn(pool);

  @Test
  void aGroupThatDoesNotFitGetsAnErrorAndLeavesTheMemoryToOthers() {
    assertThat(GroupSizes.reserve(50_000, 50_001, budget)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
    assertThat(GroupSizes.reserve(10_000, 60_000, budget)).isEqualTo(Errors.NONE);
    assertThat(GroupSizes.reserve(10_000, 60_000, budget))
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  }

  /** Tests the figure in {@code docs/reference/limits.md}. */
  @Test
  void aTokenCanDescribeAThousandMembersWith500TopicsWithTheDefaultMemory() {
    List<String> topics =
        IntStream.range(0, 500)
            .mapToObj("cdc.production.inventory.public.table_%04d"::formatted)
            .toList();
    var subscription = new Member.Subscription(topics, StartFrom.LATEST, 45_000, false);
    SortedMap<String, Member> members = new TreeMap<>();
    for (int i = 0; i < 1_000; i++) {
      members.put("m" + i, Member.newHttpMember("m" + i, subscription, MemberClient.UNKNOWN, 0));
    }
    var group = new Group("g", Optional.empty(), members, new TreeMap<>());
    var described = new CoordinatedGroup(group, Optional.empty(), Optional.empty());
    MemoryBudget memory = MemoryBudget.ofHeap(512L << 20);

    assertThat(GroupSize.subscriptionBytes(group)).isLessThan(memory.groupSubscriptionBytes());
    assertThat(
            GroupSizes.reserveDescription(
                described, false, budgetOf(memory.requestBytes() / 3 * 2)))
        .isEqualTo(Errors.NONE);
    assertThat(GroupSizes.reserveDescription(described, true, budgetOf(memory.requestBytes())))
        .isEqualTo(Errors.NONE);
  }

  private static RequestBudget budgetOf(long bytes) {
    return budgetIn(new MemoryPool(bytes));
  }

  private static RequestBudget budgetIn(MemoryPool pool) {
    return new RequestBudget(
        new MemoryPool(1), pool.shareOf(Claimant.UNRESTRICTED), System::nanoTime);
  }

  @Test
  void theResponseIsNotReservedAgain() {
    assertThat(GroupSizes.reserve(10_000, 60_000, budget)).isEqualTo(Errors.NONE);
    var body = new SyncGroupResponseData().setAssignment(new byte[59_000]);

    ResponseBuffer.of(1, ApiKeys.SYNC_GROUP, (short) 0, body, budget);

    assertThat(pool.reservedBytes()).isEqualTo(70_000);
  }
}
