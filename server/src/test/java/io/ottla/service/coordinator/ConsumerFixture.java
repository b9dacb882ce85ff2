package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.DeleteGroup;
import io.ottla.service.consumer.DescribeConsumerGroups;
import io.ottla.service.consumer.DescribeConsumers;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.service.consumer.offset.SeekConsumer;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.StreamEvents;
import io.ottla.service.fetch.FetchEvents;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.storage.record.StoredRecord;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** The consumer services on top of a test deployment, with a manually advanced clock. */
final class ConsumerFixture implements AutoCloseable {
  static final ReadLimits DEFAULT_LIMITS = limits(500, Duration.ZERO);

  /** The wait of a read that must end early. It is longer than a test may take. */
  static final Duration LONG_WAIT = Duration.ofHours(1);

  final TestDeployment deployment;
  final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());

  /** Advancing this simulates a pause of the process. Real pauses are not noticed. */
  final AtomicLong pausedNanos = new AtomicLong();

  final GroupCoordinators coordinators;
  final PollEvents pollService;
  final StreamEvents streamService;
  final CommitOffsets commitService;
  final DescribeOffsets describeOffsets;
  final FetchEvents fetchService;
  final Consumers createService;
  final DescribeConsumers describeConsumers;
  final Consumers deleteService;
  final Consumers heartbeatService;
  final SeekConsumer seekService;
  final DescribeConsumerGroups describeGroups;
  final DeleteGroup deleteGroup;
  private final TopicResolver directory;
  private final Map<Long, String> lastCursors = new ConcurrentHashMap<>();

  private ConsumerFixture(TestDeployment deployment, TopicResolver directory) {
    this.deployment = deployment;
    this.directory = directory;
    GuardedClock clock = GuardedClock.start(new TestTime(nowMs::get), Optional.empty());
    coordinators =
        GroupCoordinators.start(directory, _ -> clock, new PauseDetector(pausedNanos::get));
    BatchReader batchReader = new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT));
    pollService = new PollEvents(directory, coordinators, batchReader);
    streamService = new StreamEvents(directory, coordinators, batchReader);
    commitService = new CommitOffsets(directory, coordinators);
    describeOffsets = new DescribeOffsets(directory, coordinators);
    fetchService = new FetchEvents(new ReadResolver(directory, Map.of()), batchReader);
    createService = new Consumers(directory, coordinators);
    describeConsumers = new DescribeConsumers(directory, coordinators);
    deleteService = new Consumers(directory, coordinators);
    heartbeatService = new Consumers(directory, coordinators);
    seekService = new SeekConsumer(directory, coordinators);
    describeGroups = new DescribeConsumerGroups(directory, coordinators);
    deleteGroup = new DeleteGroup(directory, coordinators);
  }

  static ConsumerFixture open(Path dataDirectory) throws IOException {
    return wrap(TestDeployment.open(dataDirectory));
  }

  static ConsumerFixture wrap(TestDeployment deployment) {
    return new ConsumerFixture(deployment, deployment.deployment());
  }

  static ConsumerFixture wrap(TestDeployment deployment, TopicResolver directory) {
    return new ConsumerFixture(deployment, directory);
  }

  static ReadLimits limits(int maxEvents, Duration maxWait) {
    return new ReadLimits(maxEvents, 1 << 20, maxWait);
  }

  /** Publishes one event per value to the given partition. */
  void publish(String topic, int partition, String... values) {
    List<Event> events = new ArrayList<>();
    for (String text : values) {
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(UTF_8));
      events.add(new Event(partition, null, bytes, List.of(), Event.NO_TIMESTAMP));
    }
    value(
        new ProduceEvents(directory, InstantSource.system())
            .produce(
                new ProduceRequest(
                    Optional.empty(), topic, events, HangTimeout.DURATION, Optional.empty())));
  }

  /** An immutable builder for the parameters of a poll. */
  record Poll(
      Optional<String> topic,
      Optional<Long> consumerId,
      Optional<String> group,
      Optional<String> cursor,
      Optional<Boolean> autoCommit,
      ReadLimits limits,
      StartFrom from) {
    static Poll subscribe(String topic) {
      return new Poll(
          Optional.of(topic),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          DEFAULT_LIMITS,
          new StartFrom.Earliest());
    }

    static Poll forConsumer(long consumerId) {
      return new Poll(
          Optional.empty(),
          Optional.of(consumerId),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          DEFAULT_LIMITS,
          new StartFrom.Earliest());
    }

    Poll withGroup(String name) {
      return new Poll(topic, consumerId, Optional.of(name), cursor, autoCommit, limits, from);
    }

    Poll withCursor(String newCursor) {
      return new Poll(topic, consumerId, group, Optional.of(newCursor), autoCommit, limits, from);
    }

    Poll withManualCommit() {
      return new Poll(topic, consumerId, group, cursor, Optional.of(false), limits, from);
    }

    Poll withLimits(int maxEvents, Duration maxWait) {
      return new Poll(
          topic,
          consumerId,
          group,
          cursor,
          autoCommit,
          ConsumerFixture.limits(maxEvents, maxWait),
          from);
    }

    Poll startingFrom(StartFrom start) {
      return new Poll(topic, consumerId, group, cursor, autoCommit, limits, start);
    }
  }

  ServiceResult<PollResult> tryPoll(Poll poll) {
    ServiceResult<PollResult> result =
        ServiceResult.of(() -> pollService.poll(request(poll), WaitingClient.ALWAYS_CONNECTED));
    if (result instanceof ServiceResult.Ok<PollResult>(PollResult response)) {
      lastCursors.put(response.consumerId(), response.cursor());
    }
    return result;
  }

  /** Returns a poll with the last cursor that the consumer has received. */
  Poll nextPoll(long consumerId) {
    return Poll.forConsumer(consumerId).withCursor(lastCursors.get(consumerId));
  }

  static PollRequest request(Poll poll) {
    return new PollRequest(
        Optional.empty(),
        poll.topic(),
        poll.consumerId(),
        poll.group(),
        poll.from(),
        poll.cursor(),
        new AutoCommit(poll.autoCommit(), Duration.ofSeconds(1)),
        PollEvents.DEFAULT_SESSION_TIMEOUT,
        poll.limits(),
        Set.of(),
        MemberClient.UNKNOWN,
        Optional.empty());
  }

  PollResult poll(Poll poll) {
    return value(tryPoll(poll));
  }

  /** Creates a consumer of one topic that starts at the earliest offset. */
  ServiceResult<ConsumerMembership> tryCreateConsumer(Optional<String> group, String topic) {
    var settings =
        new ConsumerSettings(
            List.of(topic), new StartFrom.Earliest(), 45_000, false, Optional.empty());
    return ServiceResult.of(() ->
        createService.create(
            new Consumers.NewConsumer(Optional.empty(), group, settings, MemberClient.UNKNOWN)));
  }

  ServiceResult<CommitResult> tryCommit(long consumerId) {
    return ServiceResult.of(() -> commitService.commit(new CommitRequest.Position(consumerId)));
  }

  /** Returns the committed offset of a partition, or -1 if there is none. */
  long committedOffset(long consumerId, int partition) {
    return describeOffsets.describe(new OffsetsRequest.OfConsumer(consumerId)).partitions().stream()
        .filter(progress -> progress.partition() == partition)
        .findFirst()
        .orElseThrow()
        .committed()
        .orElse(-1);
  }

  /** Runs a task on a new virtual thread. The result fails if the task hangs. */
  static <T> CompletableFuture<T> runAsync(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, Thread::startVirtualThread)
        .orTimeout(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  static List<String> texts(PollResult result) {
    return result.records().stream()
        .flatMap(partition -> partition.records().stream())
        .map(ConsumerFixture::text)
        .toList();
  }

  static String text(StoredRecord record) {
    return UTF_8.decode(record.value().duplicate()).toString();
  }

  @Override
  public void close() throws IOException {
    coordinators.close();
    deployment.close();
  }
}
