package io.ottla.broker.coordinate;

import static io.ottla.broker.host.TestDeployment.refusal;
import static io.ottla.broker.host.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Fact;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.append.Event;
import io.ottla.broker.coordinate.Consuming.Poll;
import io.ottla.broker.fetch.FetchRequest;
import io.ottla.broker.fetch.FetchResult;
import io.ottla.broker.memory.MemoryClaim;
import io.ottla.broker.memory.MemoryShare;
import io.ottla.broker.poll.PollEvents.PollResult;
import io.ottla.broker.produce.ProduceEvents;
import io.ottla.broker.produce.ProduceEvents.ProduceRequest;
import io.ottla.broker.read.ReadLimits;
import io.ottla.log.batch.Header;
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

  private static ReadLimits limits(int maxBytes, MemoryShare memory) {
    return new ReadLimits(100, maxBytes, Duration.ZERO, new MemoryClaim(memory));
  }

  private Answer<FetchResult> fetch(long offset, ReadLimits limits) {
    return it.fetches.fetch(
        new FetchRequest(Optional.empty(), "t", 0, Optional.of(offset), Optional.empty(), limits));
  }

  private Answer<PollResult> poll(Poll poll, ReadLimits limits) {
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
    MemoryShare little = new MemoryShare(8_000);

    long offset = 0;
    int answers = 0;
    while (offset < 10) {
      ReadLimits limits = limits(MEBIBYTE, little);
      FetchResult result = value(fetch(offset, limits));
      assertThat(result.nextOffset()).isBetween(offset + 1, offset + 5);
      assertThat(little.takenBytes()).isBetween(1_000L, 8_000L);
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
    MemoryShare none = new MemoryShare(100);

    var refused = refusal(poll(Poll.as(consumer), limits(MEBIBYTE, none)));

    assertThat(refused.code()).isEqualTo(RefusalCode.OVERLOADED);
    assertThat(refused.facts()).hasAtLeastOneElementOfType(Fact.RetryAfter.class);
    assertThat(refusal(fetch(0, limits(MEBIBYTE, none))).code()).isEqualTo(RefusalCode.OVERLOADED);
    assertThat(none.takenBytes()).isZero();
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

    FetchResult result = value(fetch(0, limits(250_000, new MemoryShare(Long.MAX_VALUE))));

    assertThat(result.nextOffset()).isEqualTo(2);
  }
}
