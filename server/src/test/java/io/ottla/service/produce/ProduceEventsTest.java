package io.ottla.service.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.ScriptedGroup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Failed;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.MetadataCommand;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProduceEventsTest {
  /**
   * Timeout for requests that are meant to time out. Long enough for the first attempt to start
   * even on a busy machine.
   */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  private static final long NOW = 1_700_000_000_000L;

  private final ScriptedCluster cluster = new ScriptedCluster();
  private final UUID topicId =
      cluster.createTopic(
          "liked",
          4,
          TopicConfig.defaults(-1)
              .withSegmentBytes(1 << 20)
              .withCompression(Compression.LZ4)
              .withMaxRecordBytes(1000));
  private final ProduceEvents service =
      new ProduceEvents(cluster, InstantSource.fixed(Instant.ofEpochMilli(NOW)));
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  @AfterEach
  void close() {
    cluster.close();
    executor.shutdownNow();
  }

  @Test
  void partitionsKeyedEventByKey() {
    var future = produceAsync(request(event("u42", "x")));
    int partition = Partitioner.partitionForKey(buffer("u42"), 4);
    groupOf(partition).next().succeed();

    assertThat(value(future).events()).containsExactly(new Committed(partition, 0, NOW));
    assertThat(loggedValues(partition)).containsExactly("x");
  }

  @Test
  void preservesInputOrderInResultsAndWithinPartitions() {
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      events.add(new Event(i * 7 % 4, null, buffer("v" + i), List.of(), i));
    }

    var future = produceAsync(request(events));
    cluster.first.next().succeed();
    cluster.second.next().succeed();

    List<EventResult> results = value(future).events();
    for (int i = 0; i < 100; i++) {
      Committed committed = (Committed) results.get(i);
      assertThat(committed.timestampMs()).isEqualTo(i);
      assertThat(committed.partition()).isEqualTo(i * 7 % 4);
      assertThat(loggedValues(committed.partition()).get((int) committed.offset()))
          .isEqualTo("v" + i);
    }
    for (int p = 0; p < 4; p++) {
      assertThat(loggedValues(p)).hasSize(25);
    }
  }

  @Test
  void distributesKeylessEventsRoundRobin() {
    var future = produceAsync(request(event(null, "a"), event(null, "b"), event(null, "c")));
    cluster.first.next().succeed();
    cluster.second.next().succeed();

    assertThat(value(future).events())
        .containsExactly(
            new Committed(0, 0, NOW), new Committed(1, 0, NOW), new Committed(2, 0, NOW));
  }

  @Test
  void oneInvalidEventRejectsRequestBeforeAnyAppend() {
    cluster.createTopic(
        "compacted",
        1,
        TopicConfig.defaults(-1)
            .withSegmentBytes(4096)
            .withCompression(Compression.NONE)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(1000));
    Event valid = event("k", "v");
    Event outOfRange = new Event(4, null, buffer("v"), List.of(), 1);
    Event negative = new Event(-1, null, buffer("v"), List.of(), 1);
    Event large = event("k", "v".repeat(1000));
    Event largeHeader = new Event(null, null, null, List.of(new Header("name", new byte[997])), 1);

    assertRejected(request(valid, outOfRange), ErrorCode.PARTITION_OUT_OF_RANGE, 1);
    assertRejected(request(negative), ErrorCode.PARTITION_OUT_OF_RANGE, 0);
    assertRejected(request(valid, valid, large), ErrorCode.RECORD_TOO_LARGE, 2);
    assertRejected(request(largeHeader), ErrorCode.RECORD_TOO_LARGE, 0);
    cluster.createTopic("default-limits", 1, TopicConfig.defaults(-1));
    Event longNames =
        new Event(null, null, null, List.of(new Header("é".repeat(131_073), null)), 1);
    assertRejected(request("default-limits", List.of(longNames)), ErrorCode.RECORD_TOO_LARGE, 0);
    List<Header> headers = Collections.nCopies(10_001, new Header("", null));
    assertRejected(request(new Event(null, null, null, headers, 1)), ErrorCode.RECORD_TOO_LARGE, 0);
    assertRejected(
        request("compacted", List.of(valid, event(null, "v"))), ErrorCode.KEY_REQUIRED, 1);
    assertRejected(request("__consumer_offsets", List.of(valid)), ErrorCode.INTERNAL_TOPIC, null);
    assertRejected(request("unheard-of", List.of(valid)), ErrorCode.TOPIC_NOT_FOUND, null);
    assertThat(cluster.first.isIdle() && cluster.second.isIdle()).isTrue();
  }

  /**
   * Asserts that the request fails with {@code code} and appends nothing.
   *
   * @param eventIndex index of the offending event, or null if the error must not identify one
   */
  private void assertRejected(ProduceRequest request, ErrorCode code, Integer eventIndex) {
    ServiceError error = error(produceAsync(request));
    assertThat(error.code()).isEqualTo(code);
    assertThat(error.mayBeAppended()).contains(false);
    assertThat(error.attributes().stream().filter(ErrorDetail.Index.class::isInstance).toList())
        .isEqualTo(eventIndex == null ? List.of() : List.of(new ErrorDetail.Index(eventIndex)));
  }

  @Test
  void oversizedPartitionBatchRejectsRequestBeforeAnyAppend() {
    UUID wideTopicId =
        cluster.createTopic(
            "wide",
            2,
            TopicConfig.defaults(-1)
                .withSegmentBytes(1 << 20)
                .withCompression(Compression.NONE)
                .withMaxRecordBytes(3 << 20));
    assertThat(wideTopicId).isNotEqualTo(topicId);
    byte[] incompressible = new byte[2 << 20];
    new Random(1).nextBytes(incompressible);
    Event small = new Event(0, null, buffer("small"), List.of(), 1);
    Event large = new Event(1, null, ByteBuffer.wrap(incompressible), List.of(), 1);

    ServiceError error = error(produceAsync(request("wide", List.of(small, large, large))));

    assertThat(error.code()).isEqualTo(ErrorCode.BATCH_TOO_LARGE);
    assertThat(error.mayBeAppended()).contains(false);
    assertThat(cluster.first.isIdle() && cluster.second.isIdle()).isTrue();
  }

  @Test
  void appendsBatchThatFitsOnlyAfterCompression() {
    cluster.createTopic(
        "even",
        1,
        TopicConfig.defaults(-1)
            .withSegmentBytes(1 << 20)
            .withCompression(Compression.LZ4)
            .withMaxRecordBytes(3 << 20));
    Event large = event("k", "v".repeat(2 << 20));

    var future = produceAsync(request("even", List.of(large, large, large)));
    cluster.first.next().succeed();

    assertThat(value(future).allCommitted()).isTrue();
  }

  @Test
  void appendsEventsOfOnePartitionAsSingleBatch() {
    for (int size : new int[] {1, 500}) {
      var future =
          produceAsync(
              request(
                  new Event(0, null, buffer("a".repeat(size)), List.of(), 1),
                  new Event(1, null, buffer("b".repeat(size)), List.of(), 1),
                  new Event(0, null, buffer("c".repeat(size)), List.of(), 1)));

      ScriptedGroup.Submission entry = cluster.first.next();
      entry.succeed();
      cluster.second.next().succeed();

      assertThat(entry.commands()).hasSize(1);
      assertThat(value(future).allCommitted()).isTrue();
      assertThat(cluster.first.isIdle()).isTrue();
    }
  }

  @Test
  void commitTimeoutReportsUnknownOutcome() {
    var future =
        produceAsync(
            new ProduceRequest(
                Optional.empty(),
                "liked",
                List.of(new Event(0, null, buffer("a"), List.of(), 1)),
                SHORT_TIMEOUT,
                Optional.empty()));
    ScriptedGroup.Submission inFlight = cluster.first.next();

    ServiceError error = error(future);
    inFlight.succeed();

    assertThat(error.code()).isEqualTo(ErrorCode.NOT_COMMITTED);
    assertThat(error.mayBeAppended()).contains(true);
    assertThat(error.attributes()).contains(new ErrorDetail.RetryAfter(1));
    assertThat(loggedValues(0)).containsExactly("a");
  }

  @Test
  void failureInOneDataGroupDoesNotAffectOthers() {
    var future =
        produceAsync(
            request(
                new Event(1, null, buffer("a"), List.of(), 1),
                new Event(0, null, buffer("b"), List.of(), 1),
                new Event(1, null, buffer("c"), List.of(), 1)));
    cluster.first.next().succeed();
    cluster.second.next().completeAsUnknown(true);

    List<EventResult> results = value(future).events();

    assertThat(results.get(1)).isEqualTo(new Committed(0, 0, 1));
    for (int i : new int[] {0, 2}) {
      ServiceError error = ((Failed) results.get(i)).error();
      assertThat(error.code()).isEqualTo(ErrorCode.NOT_COMMITTED);
      assertThat(error.mayBeAppended()).contains(true);
    }
  }

  @Test
  void unknownOutcomeTakesPrecedenceOverDefiniteFailure() {
    cluster.first.setLeadership(null);
    var future =
        produceAsync(
            new ProduceRequest(
                Optional.empty(),
                "liked",
                List.of(
                    new Event(0, null, buffer("a"), List.of(), 1),
                    new Event(1, null, buffer("b"), List.of(), 1)),
                SHORT_TIMEOUT,
                Optional.empty()));
    cluster.second.next().completeAsUnknown(false);

    ServiceError error = error(future);

    assertThat(error.code()).isEqualTo(ErrorCode.NOT_COMMITTED);
    assertThat(error.mayBeAppended()).contains(true);
  }

  @Test
  void retriesUntilLeaderIsAvailable() {
    cluster.first.setLeadership(null);
    var future = produceAsync(request(new Event(0, null, buffer("a"), List.of(), 1)));

    cluster.first.setLeadership(new Leadership(2, 2));
    cluster.first.next().reject();
    cluster.first.next().succeed();

    assertThat(value(future).events()).containsExactly(new Committed(0, 0, 1));
    assertThat(loggedValues(0)).containsExactly("a");
  }

  @Test
  void appendsNothingWhenNoLeaderIsElectedBeforeTimeout() {
    cluster.first.setLeadership(null);

    ServiceError error =
        error(
            produceAsync(
                new ProduceRequest(
                    Optional.empty(),
                    "liked",
                    List.of(new Event(0, null, buffer("a"), List.of(), 1)),
                    SHORT_TIMEOUT,
                    Optional.empty())));

    assertThat(error.code()).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(error.mayBeAppended()).contains(false);
    assertThat(error.attributes()).contains(new ErrorDetail.RetryAfter(1));
    assertThat(cluster.first.isIdle()).isTrue();
  }

  @Test
  void reportsConcurrentlyDeletedTopicAsNotFound() {
    cluster.first.missingPartitions.add(0);
    var future = produceAsync(request(new Event(0, null, buffer("a"), List.of(), 1)));
    ScriptedGroup.Submission inFlight = cluster.first.next();

    cluster.applyCommand(new MetadataCommand.DeleteTopic(topicId));
    inFlight.succeed();

    ServiceError error = error(future);
    assertThat(error.code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    assertThat(error.mayBeAppended()).contains(false);
  }

  @Test
  void retriesPartitionThatIsNotYetCreated() {
    cluster.first.missingPartitions.add(0);
    var future = produceAsync(request(new Event(0, null, buffer("a"), List.of(), 1)));

    cluster.first.next().succeed();
    cluster.first.missingPartitions.clear();
    ScriptedGroup.Submission retry = cluster.first.next();
    retry.succeed();

    assertThat(value(future).events()).containsExactly(new Committed(0, 0, 1));
  }

  private CompletableFuture<ServiceResult<ProduceResult>> produceAsync(ProduceRequest request) {
    return CompletableFuture.supplyAsync(() -> service.produce(request), executor);
  }

  private static ProduceResult value(CompletableFuture<ServiceResult<ProduceResult>> future) {
    return ((ServiceResult.Ok<ProduceResult>) future.join()).value();
  }

  private static ServiceError error(CompletableFuture<ServiceResult<ProduceResult>> future) {
    return ((ServiceResult.Rejected<ProduceResult>) future.join()).error();
  }

  private ScriptedGroup groupOf(int partition) {
    return partition % 2 == 0 ? cluster.first : cluster.second;
  }

  private List<String> loggedValues(int partition) {
    return groupOf(partition).values.get(new PartitionId(topicId, partition));
  }

  private static ProduceRequest request(Event... events) {
    return request(List.of(events));
  }

  private static ProduceRequest request(List<Event> events) {
    return request("liked", events);
  }

  private static ProduceRequest request(String topic, List<Event> events) {
    return new ProduceRequest(
        Optional.empty(), topic, events, HangTimeout.DURATION, Optional.empty());
  }

  private static Event event(String key, String value) {
    return new Event(
        null, key == null ? null : buffer(key), buffer(value), List.of(), Event.NO_TIMESTAMP);
  }

  private static ByteBuffer buffer(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
