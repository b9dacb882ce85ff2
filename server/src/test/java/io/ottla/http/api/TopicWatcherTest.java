package io.ottla.http.api;

import static io.ottla.platform.result.Rejections.errorOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.content.filter.Filter;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.poll.KeyOrder;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.consumer.poll.PollTopic.TopicRequest;
import io.ottla.service.consumer.poll.TopicTailer;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests many filtered readers of one topic. They wait without keepalives, which would hide a lost
 * wakeup.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TopicWatcherTest {
  private static final int PARTITIONS = 3;
  private static final int READERS = 12;
  private static final Duration FOREVER = Duration.ofHours(1);
  private static final ReadLimits LIMITS = new ReadLimits(3, 1 << 20, FOREVER);

  @AutoClose private EmbeddedDeployment deployment;

  @AutoClose("shutdown")
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  private String topic;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    deployment = EmbeddedDeployment.open(directory);
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    topic = "t-" + UUID.randomUUID();
    deployment
        .api()
        .post("/topic", "{\"name\":\"%s\",\"partitions\":%s}".formatted(topic, PARTITIONS))
        .ok(201);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void readersThatComeAndGoGetExactlyTheirEventsInOrder(long seed) throws Exception {
    var random = new Random(seed);
    int[] keys = random.ints(200, 0, READERS).toArray();
    List<Future<?>> readers = new ArrayList<>();
    for (int key : IntStream.range(0, READERS).toArray()) {
      List<Integer> expected =
          IntStream.range(0, keys.length).filter(i -> keys[i] == key).boxed().toList();
      var reconnects = new Random(random.nextLong());
      readers.add(
          executor.submit(
              () -> assertThat(read(key, expected.size(), reconnects)).isEqualTo(expected)));
    }

    int from = 0;
    while (from < keys.length) {
      int to = Math.min(keys.length, from + 1 + random.nextInt(5));
      publish(IntStream.range(from, to).mapToObj(i -> event(keys[i], i)).toList());
      from = to;
    }

    for (Future<?> reader : readers) {
      reader.get();
    }
  }

  @Test
  void readerDoesNotEvaluateTheEventsOfOthers() throws Exception {
    FilteredScans scans = deployment.services().filteredScans();
    try (TopicTailer tailer = open(0, Optional.empty())) {
      Future<TopicEvents> result = startWaiting(tailer);
      long before = scans.evaluations(Verdict.NO_MATCH);

      publish(IntStream.range(0, 100).mapToObj(i -> event(PARTITIONS, i)).toList());
      publish(List.of(event(0, 100)));

      assertThat(result.get().records()).hasSize(1);
      assertThat(scans.evaluations(Verdict.NO_MATCH)).isEqualTo(before);
    }
  }

  @Test
  void waitingReadersLeaveHalfOfTheRequestMemory() {
    Filter filter = Filter.compile("value in [" + "1,".repeat(500) + "1]");
    var pool = new MemoryPool(3L * filter.memoryBytes());
    Supplier<TopicTailer> opener =
        () ->
            open(
                filter,
                Optional.empty(),
                new ReadLimits(
                    1,
                    1,
                    FOREVER,
                    MemoryReservation.unbounded(),
                    new MemoryReservation(pool),
                    QuotaTracker.UNLIMITED,
                    false,
                    false));

    try (var _ = opener.get()) {
      assertThat(errorOf(opener::get).code()).isEqualTo(ErrorCode.OVERLOADED);
    }
  }

  @Test
  void waitingReaderLearnsThatItsClusterWasDeleted() throws Exception {
    deployment.api().post("/cluster", "{\"name\":\"c2\",\"num_brokers\":1}").ok(201);
    topic = "in-c2";
    deployment.api().post("/topic", "{\"name\":\"in-c2\",\"cluster\":\"c2\"}").ok(201);
    try (TopicTailer tailer = open(0, Optional.empty())) {
      Future<TopicEvents> result = startWaiting(tailer);

      deployment.api().delete("/cluster/c2");

      assertThatThrownBy(result::get)
          .cause()
          .isInstanceOfSatisfying(
              ServiceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_READY));
    }
  }

  /** Starts a read, and returns once it has subscribed to the watcher and is waiting. */
  private static Future<TopicEvents> startWaiting(TopicTailer tailer) {
    var result = new FutureTask<>(() -> tailer.next(FOREVER));
    Thread reader = Thread.ofVirtual().start(result);
    await()
        .until(
            () -> Arrays.toString(reader.getStackTrace()).matches(".*parkNanos.*Waiter.await.*"));
    return result;
  }

  private List<Integer> read(int key, int count, Random random) throws InterruptedException {
    List<Integer> values = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    while (values.size() < count) {
      try (TopicTailer tailer = open(key, cursor)) {
        do {
          TopicEvents result = tailer.next(FOREVER);
          result.records().stream()
              .flatMap(partition -> partition.records().stream())
              .forEach(record ->
                  values.add(Integer.valueOf(UTF_8.decode(record.value().duplicate()).toString())));
          cursor = Optional.of(result.cursor().encode());
        } while (values.size() < count && random.nextInt(4) > 0);
      }
    }
    return values;
  }

  private TopicTailer open(int key, Optional<String> cursor) {
    return open(Filter.compile("key == '" + key + "'"), cursor, LIMITS);
  }

  private TopicTailer open(Filter filter, Optional<String> cursor, ReadLimits limits) {
    return deployment
        .services()
        .pollTopic(Permissions.ALL)
        .open(
            new TopicRequest(
                Optional.empty(),
                topic,
                StartFrom.EARLIEST,
                Optional.empty(),
                cursor,
                Optional.of(filter),
                Optional.empty(),
                false,
                KeyOrder.OLDEST,
                limits));
  }

  private static String event(int key, int value) {
    return "{\"key\":\"%s\",\"partition\":%s,\"value\":%s}".formatted(key, key % PARTITIONS, value);
  }

  private void publish(List<String> events) {
    deployment.api().post("/events?topic=" + topic, "{\"events\":" + events + "}").ok(201);
  }
}
