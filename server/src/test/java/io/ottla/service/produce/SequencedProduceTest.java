package io.ottla.service.produce;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.ScriptedGroup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests idempotent produce requests, which carry a producer id and a sequence. The test decides the
 * outcome of each proposal.
 */
class SequencedProduceTest {
  /**
   * Timeout for requests that are meant to time out. Long enough for the first attempt to start
   * even on a busy machine.
   */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  private final AtomicLong nowMs = new AtomicLong(1_700_000_000_000L);
  private final InstantSource clock = () -> Instant.ofEpochMilli(nowMs.get());
  private final ScriptedCluster cluster = new ScriptedCluster();
  private final UUID topicId =
      cluster.createTopic(
          "liked",
          4,
          TopicConfig.defaults(-1)
              .withSegmentBytes(1 << 20)
              .withCompression(Compression.LZ4)
              .withMaxRecordBytes(1000));
  private final long producerId =
      ((MetadataResult.ProducerRegistered)
              cluster.applyCommand(new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS)))
          .producer()
          .id();
  private final ProduceEvents service = new ProduceEvents(cluster, clock);
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  @AfterEach
  void close() {
    cluster.close();
    executor.shutdownNow();
  }

  @Test
  void retryReturnsOriginalResultWithoutAppending() {
    var first = produceAsync(7, event(0, "a"), event(0, "b"));
    cluster.first.next().succeed();
    var firstResult = value(first.join());
    nowMs.addAndGet(60_000);

    var retry = produceAsync(7, event(0, "a"), event(0, "b"));
    cluster.first.next().succeed();

    assertThat(value(retry.join())).isEqualTo(firstResult);
    assertThat(loggedValues(0)).containsExactly("a", "b");
  }

  @Test
  void retryAppendsOnlyToPartitionsThatFailed() {
    cluster.second.setLeadership(null);
    var first = produceAsync(SHORT_TIMEOUT, 7, event(0, "a"), event(1, "b"), event(0, "c"));
    cluster.first.next().succeed();
    var firstResult = value(first.join());
    // The last attempt may still be in flight. Let it fail before the group gets a leader.
    cluster.dataGroup(2).accumulator().submitAndAwait(List.of());
    cluster.second.setLeadership(new Leadership(2, 2));

    var retry = produceAsync(7, event(0, "a"), event(1, "b"), event(0, "c"));
    cluster.first.next().succeed();
    cluster.second.next().succeed();

    assertThat(firstResult.events().get(1)).isInstanceOf(EventResult.Failed.class);
    assertThat(value(retry.join()).events())
        .containsExactly(
            firstResult.events().get(0),
            new Committed(1, 0, nowMs.get()),
            firstResult.events().get(2));
    assertThat(loggedValues(0)).containsExactly("a", "c");
    assertThat(loggedValues(1)).containsExactly("b");
  }

  @Test
  void batchRetryOfInterleavedStreamReportsUnknownOutcome() {
    var stream =
        service.openStream(
            new StreamRequest(
                Optional.empty(),
                "liked",
                HangTimeout.DURATION,
                Optional.of(new ProducerSequence(producerId, 7))));
    var first =
        CompletableFuture.supplyAsync(
            () -> stream.append(List.of(new NumberedEvent(0, event(0, "a")))), executor);
    cluster.first.next().succeed();
    assertThat(first.join()).isEmpty();
    var interleaved = produceAsync(8, event(0, "between"));
    cluster.first.next().succeed();
    value(interleaved.join());
    var second =
        CompletableFuture.supplyAsync(
            () -> stream.append(List.of(new NumberedEvent(1, event(0, "b")))), executor);
    cluster.first.next().succeed();
    assertThat(second.join()).isEmpty();

    var batchRetry = produceAsync(7, event(0, "a"), event(0, "b"));
    cluster.first.next().succeed();
    ServiceError retryError = error(batchRetry.join());
    var differentEvents = produceAsync(7, event(0, "a"), event(0, "x"));
    cluster.first.next().succeed();

    assertThat(retryError.code()).isEqualTo(ErrorCode.SEQUENCE_REUSED);
    assertThat(retryError.mayBeAppended()).contains(true);
    assertThat(error(differentEvents.join()).mayBeAppended()).contains(false);
    assertThat(loggedValues(0)).containsExactly("a", "between", "b");
  }

  @Test
  void serverRetriesAppendWithUnknownOutcome() {
    for (boolean applied : new boolean[] {true, false}) {
      long sequence = applied ? 1 : 2;
      var future = produceAsync(sequence, event(0, "v" + sequence));

      cluster.first.next().completeAsUnknown(applied);
      cluster.first.next().succeed();

      assertThat(value(future.join()).events())
          .containsExactly(new Committed(0, sequence - 1, nowMs.get()));
    }
    assertThat(loggedValues(0)).containsExactly("v1", "v2");
  }

  @Test
  void outcomeStaysUnknownWhenLaterAttemptsFail() {
    var future = produceAsync(SHORT_TIMEOUT, 1, event(0, "a"));
    var entry = cluster.first.next();
    cluster.first.setLeadership(null);
    entry.completeAsUnknown(true);

    ServiceError error = error(future.join());

    assertThat(error.code()).isEqualTo(ErrorCode.NOT_COMMITTED);
    assertThat(error.mayBeAppended()).contains(true);
  }

  @Test
  void rejectsDifferentEventsWithSameSequence() {
    var first = produceAsync(7, event(0, "a"), event(0, "b"));
    cluster.first.next().succeed();
    value(first.join());

    for (List<Event> differentEvents :
        List.of(
            List.of(event(0, "a")),
            List.of(event(0, "b"), event(0, "a")),
            List.of(event(0, "a"), event(0, "c")),
            List.of(event(0, "a"), event(0, "b"), event(0, "c")),
            List.of(event(0, "a"), new Event(0, utf8("k"), utf8("b"), List.of(), 1)),
            List.of(event(0, "a"), new Event(0, null, utf8("b"), List.of(), 1)),
            List.of(
                event(0, "a"),
                new Event(0, null, utf8("b"), List.of(new Header("h", null)), NO_TIMESTAMP)),
            List.of(event(0, "a"), new Event(0, null, null, List.of(), NO_TIMESTAMP)))) {
      var retry = produceAsync(HangTimeout.DURATION, 7, differentEvents.toArray(new Event[0]));
      cluster.first.next().succeed();

      ServiceError error = error(retry.join());
      assertThat(error.code()).isEqualTo(ErrorCode.SEQUENCE_REUSED);
      assertThat(error.mayBeAppended()).contains(false);
    }
    assertThat(loggedValues(0)).containsExactly("a", "b");
  }

  @Test
  void partitionsKeylessEventBySequence() {
    for (int attempt = 0; attempt < 2; attempt++) {
      for (long sequence = 0; sequence < 8; sequence++) {
        var future = produceAsync(sequence, event(null, "s" + sequence));
        (sequence % 2 == 0 ? cluster.first : cluster.second).next().succeed();

        assertThat(value(future.join()).events())
            .containsExactly(new Committed((int) sequence % 4, sequence / 4, nowMs.get()));
      }
    }
  }

  @Test
  void keylessBatchPartitioningIsUnaffectedByInterleavedRequests() {
    Event[] batch = {
      event(null, "a"), event(null, "b"), event(null, "c"), event(null, "d"), event(null, "e")
    };
    var first = produceAsync(6, batch);
    cluster.first.next().succeed();
    cluster.second.next().succeed();
    var interleaved =
        CompletableFuture.supplyAsync(() -> service.produce(unsequenced("x", "y", "z")), executor);
    cluster.first.next().succeed();
    cluster.second.next().succeed();
    value(interleaved.join());

    var retry = produceAsync(6, batch);
    cluster.first.next().succeed();
    cluster.second.next().succeed();

    assertThat(value(retry.join())).isEqualTo(value(first.join()));
    assertThat(loggedValues(2)).containsExactly("a", "e", "z");
    assertThat(loggedValues(3)).containsExactly("b");
    assertThat(loggedValues(0)).containsExactly("c", "x");
    assertThat(loggedValues(1)).containsExactly("d", "y");
  }

  private static ProduceRequest unsequenced(String... values) {
    return new ProduceRequest(
        Optional.empty(),
        "liked",
        Stream.of(values).map(value -> event(null, value)).toList(),
        HangTimeout.DURATION,
        Optional.empty());
  }

  @Test
  void requestsInSameProposalKeepSeparateBatches() throws InterruptedException {
    var blocker = produceAsync(100, event(0, "hold"));
    var blockingEntry = cluster.first.next();
    var first = produceAsync(1, event(0, "a"));
    var second = produceAsync(2, event(0, "b"));
    var duplicate = produceAsync(1, event(0, "a"));
    blockingEntry.succeed();
    value(blocker.join());
    while (!(first.isDone() && second.isDone() && duplicate.isDone())) {
      var entry = cluster.first.poll(50);
      if (entry != null) {
        entry.succeed();
      }
    }

    assertThat(value(duplicate.join())).isEqualTo(value(first.join()));
    assertThat(loggedValues(0)).containsExactlyInAnyOrder("hold", "a", "b");
  }

  @Test
  void rejectsUnknownProducerBeforeProposing() {
    var result =
        service.produce(
            new ProduceRequest(
                Optional.empty(),
                "liked",
                List.of(event(0, "a")),
                HangTimeout.DURATION,
                Optional.of(new ProducerSequence(producerId + 1, 0))));

    assertThat(error(result).code()).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
    assertThat(error(result).mayBeAppended()).contains(false);
    assertThat(cluster.first.isIdle()).isTrue();
  }

  private static final long NO_TIMESTAMP = Event.NO_TIMESTAMP;

  private CompletableFuture<ServiceResult<ProduceResult>> produceAsync(
      long sequence, Event... events) {
    return produceAsync(HangTimeout.DURATION, sequence, events);
  }

  private CompletableFuture<ServiceResult<ProduceResult>> produceAsync(
      Duration timeout, long sequence, Event... events) {
    return CompletableFuture.supplyAsync(
        () ->
            service.produce(
                new ProduceRequest(
                    Optional.empty(),
                    "liked",
                    List.of(events),
                    timeout,
                    Optional.of(new ProducerSequence(producerId, sequence)))),
        executor);
  }

  private List<String> loggedValues(int partition) {
    ScriptedGroup group = partition % 2 == 0 ? cluster.first : cluster.second;
    return group.values.get(new PartitionId(topicId, partition));
  }

  private static Event event(Integer partition, String value) {
    return new Event(partition, null, utf8(value), List.of(), NO_TIMESTAMP);
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
