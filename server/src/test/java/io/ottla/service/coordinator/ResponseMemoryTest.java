package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.TestFetchRequests;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.storage.record.Header;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests fetches and polls when little memory is available for responses. */
class ResponseMemoryTest {
  private static final int MEBIBYTE = 1 << 20;

  @TempDir private Path dataDirectory;
  @AutoClose private ConsumerFixture fixture;

  @BeforeEach
  void open() throws IOException {
    fixture = ConsumerFixture.open(dataDirectory);
    fixture.deployment.createCluster("c1", 1);
    fixture.deployment.createTopic("t", 1);
  }

  private static ReadLimits limits(int maxBytes, MemoryPool pool) {
    return new ReadLimits(100, maxBytes, Duration.ZERO, new MemoryReservation(pool));
  }

  private ServiceResult<FetchResult> fetch(long offset, ReadLimits limits) {
    return ServiceResult.of(() ->
        fixture.fetchService.fetch(
            TestFetchRequests.of(
                Optional.empty(), "t", 0, Optional.of(offset), Optional.empty(), limits)));
  }

  private ServiceResult<PollResult> poll(Poll poll, ReadLimits limits) {
    return fixture.tryPoll(
        new Poll(
            poll.topic(),
            poll.consumerId(),
            poll.group(),
            poll.cursor(),
            poll.autoCommit(),
            limits,
            poll.from()));
  }

  @Test
  void responsesContainFewerEventsUnderMemoryPressure() {
    fixture.publish("t", 0, Collections.nCopies(10, "v".repeat(1_000)).toArray(String[]::new));
    MemoryPool smallPool = new MemoryPool(8_000);

    long offset = 0;
    int responseCount = 0;
    while (offset < 10) {
      ReadLimits limits = limits(MEBIBYTE, smallPool);
      FetchResult result = value(fetch(offset, limits));
      assertThat(result.nextOffset()).isBetween(offset + 1, offset + 5);
      assertThat(smallPool.reservedBytes()).isBetween(1_000L, 8_000L);
      limits.memory().close();
      offset = result.nextOffset();
      responseCount++;
    }

    assertThat(responseCount).isGreaterThan(1);
  }

  @Test
  void eventThatExceedsAvailableMemoryFailsReadAndIsNotSkipped() {
    fixture.publish("t", 0, "v".repeat(1_000));
    long consumerId = value(fixture.tryCreateConsumer(Optional.empty(), "t")).consumerId();
    MemoryPool tinyPool = new MemoryPool(100);
    // An evicted client does not wait for memory.
    MemoryPool share =
        tinyPool.shareOf(
            Claimant.UNRESTRICTED, EvictableClient.of(() -> Duration.ofHours(1), () -> {}));
    assertThat(share.tryReserve(50)).isTrue();
    assertThat(tinyPool.shareOf(Claimant.UNRESTRICTED).evictFor(100)).isTrue();

    var error = error(poll(Poll.forConsumer(consumerId), limits(MEBIBYTE, share)));

    assertThat(error.code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(error.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
    assertThat(error(fetch(0, limits(MEBIBYTE, share))).code()).isEqualTo(ErrorCode.OVERLOADED);
    share.release(50);
    assertThat(tinyPool.reservedBytes()).isZero();
    PollResult retry = value(poll(Poll.forConsumer(consumerId), limits(MEBIBYTE, tinyPool)));
    assertThat(ConsumerFixture.texts(retry)).hasSize(1);
  }

  @Test
  void headersCountTowardResponseSizeLimit() {
    List<Header> headers = List.of(new Header("h", "x".repeat(100_000).getBytes(UTF_8)));
    var event = new Event(0, null, ByteBuffer.allocate(1), headers, Event.NO_TIMESTAMP);
    value(
        new ProduceEvents(fixture.deployment.deployment(), InstantSource.system())
            .produce(
                new ProduceRequest(
                    Optional.empty(),
                    "t",
                    Collections.nCopies(5, event),
                    HangTimeout.DURATION,
                    Optional.empty())));

    FetchResult result = value(fetch(0, limits(250_000, new MemoryPool(Long.MAX_VALUE))));

    assertThat(result.nextOffset()).isEqualTo(2);
  }
}
