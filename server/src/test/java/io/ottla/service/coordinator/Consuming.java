package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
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
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.stream.StreamEvents;
import io.ottla.service.fetch.FetchEvents;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** The use cases of consuming over a deployment of a test's, with a clock that the test moves. */
final class Consuming implements AutoCloseable {
  static final ReadLimits LIMITS = limits(500, Duration.ZERO);

  final TestDeployment deployment;
  final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
  final GroupCoordinators coordinators;
  final PollEvents polls;
  final StreamEvents streams;
  final CommitOffsets commits;
  final DescribeOffsets offsets;
  final FetchEvents fetches;
  final Consumers creates;
  final DescribeConsumers consumers;
  final Consumers deletes;
  final Consumers heartbeats;
  final SeekConsumer seeks;
  final DescribeConsumerGroups groups;
  final DeleteGroup groupDeletes;
  private final TopicDirectory directory;

  private Consuming(TestDeployment deployment, TopicDirectory directory) {
    this.deployment = deployment;
    this.directory = directory;
    GuardedClock clock = GuardedClock.start(new TestTime(nowMs::get), Optional.empty());
    coordinators = GroupCoordinators.start(directory, _ -> clock);
    BatchReader batches = new BatchReader();
    polls = new PollEvents(directory, coordinators, batches);
    streams = new StreamEvents(directory, coordinators, batches);
    commits = new CommitOffsets(directory, coordinators);
    offsets = new DescribeOffsets(directory, coordinators);
    fetches = new FetchEvents(directory, batches);
    creates = new Consumers(directory, coordinators);
    consumers = new DescribeConsumers(directory, coordinators);
    deletes = new Consumers(directory, coordinators);
    heartbeats = new Consumers(directory, coordinators);
    seeks = new SeekConsumer(directory, coordinators);
    groups = new DescribeConsumerGroups(directory, coordinators);
    groupDeletes = new DeleteGroup(directory, coordinators);
  }

  static Consuming open(Path data) throws IOException {
    return over(TestDeployment.open(data));
  }

  static Consuming over(TestDeployment deployment) {
    return new Consuming(deployment, deployment.deployment());
  }

  static Consuming over(TestDeployment deployment, TopicDirectory directory) {
    return new Consuming(deployment, directory);
  }

  static ReadLimits limits(int maxEvents, Duration maxWait) {
    return new ReadLimits(maxEvents, 1 << 20, maxWait);
  }

  /** Publishes one event per value, all to the partition. */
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
                    Optional.empty(), topic, events, Duration.ofSeconds(20), Optional.empty())));
  }

  /** A poll's parameters, one by one. */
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
          LIMITS,
          new StartFrom.Earliest());
    }

    static Poll as(long consumerId) {
      return new Poll(
          Optional.empty(),
          Optional.of(consumerId),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          LIMITS,
          new StartFrom.Earliest());
    }

    Poll group(String name) {
      return new Poll(topic, consumerId, Optional.of(name), cursor, autoCommit, limits, from);
    }

    Poll after(String text) {
      return new Poll(topic, consumerId, group, Optional.of(text), autoCommit, limits, from);
    }

    Poll manual() {
      return new Poll(topic, consumerId, group, cursor, Optional.of(false), limits, from);
    }

    Poll within(int maxEvents, Duration maxWait) {
      return new Poll(
          topic, consumerId, group, cursor, autoCommit, Consuming.limits(maxEvents, maxWait), from);
    }

    Poll from(StartFrom start) {
      return new Poll(topic, consumerId, group, cursor, autoCommit, limits, start);
    }
  }

  ServiceResult<PollResult> tryPoll(Poll poll) {
    return polls.poll(request(poll));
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
        MemberClient.UNKNOWN);
  }

  PollResult poll(Poll poll) {
    return value(tryPoll(poll));
  }

  /** Makes a consumer of one topic, from its first event. */
  ServiceResult<ConsumerMembership> tryCreate(Optional<String> group, String topic) {
    var settings = new ConsumerSettings(List.of(topic), new StartFrom.Earliest(), 45_000, false);
    return creates.create(
        new Consumers.NewConsumer(Optional.empty(), group, settings, MemberClient.UNKNOWN));
  }

  ServiceResult<CommitResult> tryCommit(long consumerId) {
    return commits.commit(new CommitRequest.Position(consumerId));
  }

  /** The committed offset of a partition, -1 without one. */
  long committed(long consumerId, int partition) {
    return value(offsets.describe(new OffsetsRequest.OfConsumer(consumerId))).partitions().stream()
        .filter(progress -> progress.partition() == partition)
        .findFirst()
        .orElseThrow()
        .committed()
        .orElse(-1);
  }

  /** Runs it on a thread of its own. */
  static <T> CompletableFuture<T> meanwhile(Supplier<T> use) {
    return CompletableFuture.supplyAsync(use, Thread::startVirtualThread);
  }

  static List<String> texts(PollResult result) {
    return result.records().stream()
        .flatMap(r -> r.records().stream())
        .map(Consuming::text)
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
