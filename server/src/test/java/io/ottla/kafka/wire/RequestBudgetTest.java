package io.ottla.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;

class RequestBudgetTest {
  private final MemoryPool allowance = new MemoryPool(100);
  private final MemoryPool pool = new MemoryPool(1 << 20);
  private final AtomicLong nanos = new AtomicLong();
  private final RequestBudget budget =
      new RequestBudget(allowance, pool.shareOf(Claimant.UNRESTRICTED), nanos::get);

  @Test
  void smallRequestProceedsWhileThePoolIsExhausted() {
    assertThat(pool.tryReserve(pool.limitBytes())).isTrue();

    budget.admit(60);

    assertThat(budget.tryReserve(40)).isTrue();
    assertThat(budget.tryReserve(1)).isFalse();
    budget.close();
    assertThat(allowance.reservedBytes()).isZero();
  }

  /** Fails if a new version of the generated parsers checks the length of an array differently. */
  @Test
  void parserIsChargedForEachElementInBothEncodings() {
    var request =
        new ListTransactionsRequestData().setProducerIdFilters(Collections.nCopies(500, 7L));
    ByteBuffer compact = MessageUtil.toByteBufferAccessor(request, (short) 0).buffer();
    ByteBuffer plain = ByteBuffer.allocate(1_004).putInt(0, 500);

    new ListTransactionsRequestData(RequestInput.of(new RequestFrame(compact, budget)), (short) 0);
    assertThat(pool.reservedBytes()).isEqualTo(500 * 512);
    new DescribeGroupsRequestData(RequestInput.of(new RequestFrame(plain, budget)), (short) 0);
    assertThat(pool.reservedBytes()).isEqualTo(2 * 500 * 512);
  }

  @Test
  void recordsAreChargedUnlessTheyAreLeased() {
    var partition = new FetchResponseData.PartitionData();
    Records.put(ByteBuffer.allocate(2 << 20), partition);
    var topic = new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition));
    var response = new FetchResponseData().setResponses(List.of(topic));

    assertThatThrownBy(() -> ResponseBuffer.of(1, ApiKeys.FETCH, (short) 12, response, budget))
        .isInstanceOf(BudgetExceededException.class);
    budget.addLeasedBytes(2 << 20);
    assertThat(ResponseBuffer.of(1, ApiKeys.FETCH, (short) 12, response, budget).sizeBytes())
        .isGreaterThan(2 << 20);
  }

  @Test
  void loopEndsAMinuteAfterItsFirstStep() {
    nanos.set(Duration.ofHours(1).toNanos());
    budget.step();
    nanos.addAndGet(Duration.ofSeconds(60).toNanos());
    budget.step();
    nanos.incrementAndGet();

    assertThatThrownBy(budget::step).isInstanceOf(BudgetExceededException.class);
  }
}
