package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.append.Event;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.storage.record.Header;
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

/** Reads while there is little memory for their answers. */
class AnswerMemoryTest {
  private static final int MEBIBYTE = 1 << 20;

  @TempDir private Path data;
  @AutoClose private Consuming it;

  @BeforeEach
  void open() throws IOException {
    it = Consuming.open(data);
    it.deployment.createCluster("c1", 1);
    it.deployment.createTopic("t", 1);
  }

  private static ReadLimits limits(int maxBytes, MemoryPool memory) {
    return new ReadLimits(100, maxBytes, Duration.ZERO, new MemoryReservation(memory));
  }

  private ServiceResult<FetchResult> fetch(long offset, ReadLimits limits) {
    return it.fetches.fetch(
        new FetchRequest(Optional.empty(), "t", 0, Optional.of(offset), Optional.empty(), limits));
  }

  private ServiceResult<PollResult> poll(Poll poll, ReadLimits limits) {
    return it.tryPoll(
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
  void answersHoldFewerEventsWhileMemoryIsShort() {
    it.publish("t", 0, Collections.nCopies(10, "v".repeat(1_000)).toArray(String[]::new));
    MemoryPool little = new MemoryPool(8_000);

    long offset = 0;
    int answers = 0;
    while (offset < 10) {
      ReadLimits limits = limits(MEBIBYTE, little);
      FetchResult result = value(fetch(offset, limits));
      assertThat(result.nextOffset()).isBetween(offset + 1, offset + 5);
      assertThat(little.reservedBytes()).isBetween(1_000L, 8_000L);
      limits.memory().close();
      offset = result.nextOffset();
      answers++;
    }

    assertThat(answers).isGreaterThan(1);
  }

  @Test
  void anEventThatThereIsNoMemoryForIsRefusedAndNotPassedOver() {
    it.publish("t", 0, "v".repeat(1_000));
    long consumer = value(it.tryCreate(Optional.empty(), "t")).consumerId();
    MemoryPool none = new MemoryPool(100);

    var refused = error(poll(Poll.as(consumer), limits(MEBIBYTE, none)));

    assertThat(refused.code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(refused.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
    assertThat(error(fetch(0, limits(MEBIBYTE, none))).code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(none.reservedBytes()).isZero();
    assertThat(Consuming.texts(it.poll(Poll.as(consumer)))).hasSize(1);
  }

  @Test
  void headersCountLikeValues() {
    List<Header> headers = List.of(new Header("h", "x".repeat(100_000).getBytes(UTF_8)));
    var event = new Event(0, null, ByteBuffer.allocate(1), headers, Event.NO_TIMESTAMP);
    value(
        new ProduceEvents(it.deployment.deployment(), InstantSource.system())
            .produce(
                new ProduceRequest(
                    Optional.empty(),
                    "t",
                    Collections.nCopies(5, event),
                    Duration.ofSeconds(20),
                    Optional.empty())));

    FetchResult result = value(fetch(0, limits(250_000, new MemoryPool(Long.MAX_VALUE))));

    assertThat(result.nextOffset()).isEqualTo(2);
  }
}
