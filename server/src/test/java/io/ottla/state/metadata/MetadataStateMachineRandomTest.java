package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.storage.record.Compression;
import io.ottla.storage.topic.TopicExpansion;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Applies random commands to the metadata state machine and compares it with a simple reference
 * model. A failure reports its seed; reproduce it with {@code -Dottla.seed=…}.
 */
class MetadataStateMachineRandomTest {
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e");

  @Test
  void viewMatchesModel() {
    Seeds.tryEach(10, seed -> new Simulation(seed).run());
  }

  /** One random command sequence and the state of its reference model. */
  private static final class Simulation {
    private final long seed;
    private final Random random;
    private final ClusterIdentity identity;
    private boolean initialized;
    private long consumerCounter;
    private long producerCounter;
    private int nextGroupIndex;
    private final List<List<Topic>> restoreHistory = new ArrayList<>();
    private List<Topic> restoring = List.of();
    private final Map<String, UUID> topicIds = new TreeMap<>();
    private final Map<String, List<Integer>> partitionGroups = new HashMap<>();
    private final Map<String, TopicConfig> configs = new HashMap<>();
    private final Map<String, Long> createdAt = new HashMap<>();
    private final Map<String, List<TopicExpansion>> expansions = new HashMap<>();
    private final Map<Long, String> groupOfConsumer = new TreeMap<>();
    private final Map<Long, String> nameOfProducer = new TreeMap<>();

    Simulation(long seed) {
      this.seed = seed;
      this.random = new Random(seed);
      this.identity = Fixtures.identity(random.nextInt(3), 1 + random.nextInt(9));
    }

    void run() throws IOException {
      MetadataStateMachine reference = new MetadataStateMachine(view -> {});
      reference.restore(Optional.empty());
      MetadataStateMachine restarted = new MetadataStateMachine(view -> {});
      restarted.restore(Optional.empty());
      long index = 0;
      for (int step = 0; step < 150; step++) {
        index += 1 + random.nextInt(3);
        MetadataCommand command = randomCommand();
        MetadataResult expected = applyToModel(command, 5000 + index);

        ByteBuffer payload = MetadataCodec.encode(command);
        Entry entry = TestEntries.of(index, 1, 5000 + index, payload);
        MetadataResult result = reference.apply(entry);
        MetadataResult restartedResult = restarted.apply(entry);

        String description = "seed " + seed + " step " + step + " " + command;
        assertThat(result).as(description).isEqualTo(expected);
        assertThat(restartedResult).as(description).isEqualTo(result);
        assertViewMatchesModel(reference.view(), index, description);
        assertThat(restarted.view()).as(description).isEqualTo(reference.view());
        if (random.nextInt(10) == 0) {
          byte[] checkpoint = reference.capture().state();
          assertThat(restarted.capture().state()).as(description).isEqualTo(checkpoint);
          restarted = new MetadataStateMachine(view -> {});
          restarted.restore(Optional.of(checkpoint));
          assertThat(restarted.view()).as(description).isEqualTo(reference.view());
        }
      }
    }

    private MetadataCommand randomCommand() {
      String name = NAMES.get(random.nextInt(NAMES.size()));
      UUID existingId = topicIds.getOrDefault(name, new UUID(0, 0));
      int partitions = 1 + random.nextInt(12);
      return switch (random.nextInt(18)) {
        case 9, 13, 14 ->
            new MetadataCommand.BeginRestore(
                List.of(
                    topicToRestore(name, freshId()),
                    topicToRestore(NAMES.get(random.nextInt(NAMES.size())), freshId())));
        case 15, 16 ->
            new MetadataCommand.FinishRestore(
                pickRecentRestore().stream().map(Topic::id).limit(1 + random.nextInt(2)).toList(),
                Map.of(),
                List.of());
        case 17 -> new MetadataCommand.AbandonRestore(pickRecentRestore().getLast().id());
        case 11 -> new MetadataCommand.AllocateProducerIds(1 + random.nextInt(9));
        case 0 -> new MetadataCommand.InitializeCluster(identity);
        case 1, 2 -> new MetadataCommand.CreateTopic(freshId(), name, partitions, randomConfig());
        case 3 -> new MetadataCommand.CreateTopic(existingId, name, partitions, randomConfig());
        case 4 -> new MetadataCommand.AlterTopic(existingId, randomConfig(), partitions);
        case 5 -> new MetadataCommand.DeleteTopic(existingId);
        case 6 ->
            new MetadataCommand.RegisterConsumer(
                random.nextBoolean() ? Optional.empty() : Optional.of("g-" + name),
                Owner.ANONYMOUS);
        case 7 -> new MetadataCommand.UnregisterConsumer(identity.idOf(1 + random.nextInt(30)));
        case 8 ->
            new MetadataCommand.ExpireProducers(
                List.of(identity.idOf(1 + random.nextInt(30)), identity.idOf(random.nextInt(30))));
        case 10 -> new MetadataCommand.SkipIds(random.nextInt(40), random.nextInt(40));
        default -> new MetadataCommand.RegisterProducer("p-" + name, Owner.ANONYMOUS);
      };
    }

    /**
     * Returns the topics of one of the last two restores, which may already be finished or
     * abandoned.
     */
    private List<Topic> pickRecentRestore() {
      return restoreHistory.isEmpty()
          ? List.of(topicToRestore("a", freshId()))
          : restoreHistory.get(Math.max(0, restoreHistory.size() - 1 - random.nextInt(4) / 3));
    }

    private Topic topicToRestore(String name, UUID id) {
      List<Integer> placement = new ArrayList<>();
      for (int partition = 0; partition <= random.nextInt(4); partition++) {
        placement.add(1 + random.nextInt(identity.brokers().size()));
      }
      return new Topic(id, name, placement, randomConfig(), 17);
    }

    private UUID freshId() {
      return new UUID(random.nextLong(), 7);
    }

    private TopicConfig randomConfig() {
      return TopicConfig.defaults(random.nextBoolean() ? -1 : (1 + random.nextInt(10_000)) / 7.0)
          .withRetentionBytes(random.nextInt(100) - 1)
          .withSegmentBytes(1024 + random.nextInt(100))
          .withCompression(random.nextBoolean() ? Compression.LZ4 : Compression.NONE)
          .withCleanupPolicy(random.nextBoolean() ? CleanupPolicy.DELETE : CleanupPolicy.COMPACT)
          .withMaxRecordBytes(1 + random.nextInt(100))
          .withTimestampType(
              random.nextBoolean() ? TimestampType.CREATE_TIME : TimestampType.LOG_APPEND_TIME);
    }

    private MetadataResult applyToModel(MetadataCommand command, long nowMs) {
      if (command instanceof MetadataCommand.InitializeCluster) {
        initialized = true;
        return new MetadataResult.Initialized(identity);
      }
      return initialized ? applyToInitialized(command, nowMs) : new MetadataResult.NotInitialized();
    }

    private MetadataResult applyToInitialized(MetadataCommand command, long nowMs) {
      return switch (command) {
        case MetadataCommand.InitializeCluster _,
            MetadataCommand.SplitCells _,
            MetadataCommand.SetLimits _,
            MetadataCommand.PutTopics _,
            MetadataCommand.StartErasure _,
            MetadataCommand.CompleteErasure _,
            MetadataCommand.ReopenErasures _,
            MetadataCommand.ExpireErasures _,
            MetadataCommand.PutErasures _,
            MetadataCommand.MarkRecovery _,
            MetadataCommand.ReplaceQueue _,
            MetadataCommand.CreateQueues _,
            MetadataCommand.ReplaceIncomingWebhook _,
            MetadataCommand.ReplaceSchedule _,
            MetadataCommand.SetBackupWriters _,
            MetadataCommand.SetBackupDamage _,
            MetadataCommand.ChangeSchemas _,
            MetadataCommand.RecordRejectedTopic _ ->
            throw new AssertionError("not modeled: " + command);
        case MetadataCommand.CreateTopic create -> create(create, nowMs);
        case MetadataCommand.AlterTopic alter -> alter(alter, nowMs);
        case MetadataCommand.DeleteTopic delete -> delete(delete);
        case MetadataCommand.RegisterConsumer register -> registerConsumer(register, nowMs);
        case MetadataCommand.UnregisterConsumer forget -> {
          groupOfConsumer.remove(forget.id());
          yield new MetadataResult.ConsumerUnregistered();
        }
        case MetadataCommand.ExpireProducers expire -> {
          nameOfProducer.keySet().removeAll(expire.ids());
          yield new MetadataResult.ProducersExpired();
        }
        case MetadataCommand.RegisterProducer register -> {
          long id = identity.number() * 4294967296L + ++producerCounter;
          nameOfProducer.put(id, register.name());
          yield new MetadataResult.ProducerRegistered(
              new Producer(id, register.name(), ClockReading.of(nowMs), Owner.ANONYMOUS));
        }
        case MetadataCommand.AllocateProducerIds allocate -> allocateProducerIds(allocate.count());
        case MetadataCommand.BeginRestore begin -> {
          restoring = begin.topics();
          restoreHistory.add(restoring);
          yield new MetadataResult.RestoreBegun();
        }
        case MetadataCommand.FinishRestore finish -> finishRestore(finish.topicIds());
        case MetadataCommand.AbandonRestore abandon -> abandonRestore(abandon);
        case MetadataCommand.SkipIds skip -> {
          consumerCounter = Math.max(consumerCounter, skip.consumers());
          producerCounter = Math.max(producerCounter, skip.producers());
          yield new MetadataResult.IdsSkipped();
        }
      };
    }

    private MetadataResult allocateProducerIds(int count) {
      long firstId = identity.number() * 4294967296L + producerCounter + 1;
      producerCounter += count;
      return new MetadataResult.ProducerIdsAllocated(firstId);
    }

    private MetadataResult registerConsumer(MetadataCommand.RegisterConsumer register, long nowMs) {
      long id = identity.number() * 4294967296L + ++consumerCounter;
      groupOfConsumer.put(id, register.group().orElse("consumer-" + id));
      return new MetadataResult.ConsumerRegistered(
          new Consumer(id, groupOfConsumer.get(id), ClockReading.of(nowMs), Owner.ANONYMOUS));
    }

    private MetadataResult abandonRestore(MetadataCommand.AbandonRestore abandon) {
      if (restoring.stream().anyMatch(topic -> topic.id().equals(abandon.topicId()))) {
        restoring = List.of();
      }
      return new MetadataResult.RestoreAbandoned();
    }

    private MetadataResult create(MetadataCommand.CreateTopic command, long nowMs) {
      String name = command.name();
      if (topicIds.containsKey(name)) {
        return topicIds.get(name).equals(command.id())
            ? new MetadataResult.TopicCreated(topic(name))
            : new MetadataResult.TopicExists(topic(name));
      }
      for (Map.Entry<String, UUID> other : topicIds.entrySet()) {
        if (other.getValue().equals(command.id())) {
          return new MetadataResult.TopicExists(topic(other.getKey()));
        }
      }
      topicIds.put(name, command.id());
      configs.put(name, command.config());
      createdAt.put(name, nowMs);
      expansions.put(name, new ArrayList<>());
      partitionGroups.put(name, new ArrayList<>());
      addPartitions(name, command.partitions());
      return new MetadataResult.TopicCreated(topic(name));
    }

    private MetadataResult finishRestore(List<UUID> requestedIds) {
      List<Topic> topics =
          restoring.stream().filter(topic -> requestedIds.contains(topic.id())).toList();
      if (topics.isEmpty()) {
        return requestedIds.stream().anyMatch(topicIds::containsValue)
            ? new MetadataResult.TopicsRestored()
            : new MetadataResult.RestoreAbandoned();
      }
      restoring = List.of();
      return restore(topics);
    }

    private MetadataResult restore(List<Topic> restored) {
      Map<String, Topic> newTopics = new TreeMap<>();
      for (Topic topic : restored) {
        UUID existingId =
            newTopics.containsKey(topic.name())
                ? newTopics.get(topic.name()).id()
                : topicIds.get(topic.name());
        if (existingId != null && !existingId.equals(topic.id())) {
          return new MetadataResult.TopicExists(
              newTopics.containsKey(topic.name())
                  ? newTopics.get(topic.name())
                  : topic(topic.name()));
        }
        if (existingId == null) {
          newTopics.put(topic.name(), topic);
        }
      }
      newTopics.forEach((name, topic) -> {
        topicIds.put(name, topic.id());
        configs.put(name, topic.config());
        createdAt.put(name, topic.createdAtMs());
        expansions.put(name, new ArrayList<>());
        partitionGroups.put(name, new ArrayList<>(topic.groupOfPartition()));
        nextGroupIndex = (nextGroupIndex + topic.partitions()) % identity.brokers().size();
      });
      return new MetadataResult.TopicsRestored();
    }

    private MetadataResult alter(MetadataCommand.AlterTopic command, long nowMs) {
      String name = nameOf(command.id());
      if (name == null) {
        return new MetadataResult.TopicUnknown();
      }
      if (command.partitions() < partitionGroups.get(name).size()) {
        return new MetadataResult.CannotReducePartitions(partitionGroups.get(name).size());
      }
      configs.put(name, command.config());
      if (command.partitions() > partitionGroups.get(name).size()) {
        expansions.get(name).add(new TopicExpansion(partitionGroups.get(name).size(), nowMs));
      }
      addPartitions(name, command.partitions());
      return new MetadataResult.TopicAltered(topic(name));
    }

    private MetadataResult delete(MetadataCommand.DeleteTopic command) {
      String name = nameOf(command.id());
      if (name == null) {
        return new MetadataResult.TopicUnknown();
      }
      Topic topic = topic(name);
      topicIds.remove(name);
      return new MetadataResult.TopicDeleted(topic);
    }

    private void addPartitions(String name, int partitions) {
      int brokers = identity.brokers().size();
      while (partitionGroups.get(name).size() < partitions) {
        partitionGroups.get(name).add(nextGroupIndex + 1);
        nextGroupIndex = (nextGroupIndex + 1) % brokers;
      }
    }

    private String nameOf(UUID id) {
      return topicIds.entrySet().stream()
          .filter(entry -> entry.getValue().equals(id))
          .map(Map.Entry::getKey)
          .findFirst()
          .orElse(null);
    }

    private Topic topic(String name) {
      return new Topic(
          topicIds.get(name),
          name,
          partitionGroups.get(name),
          configs.get(name),
          createdAt.get(name),
          List.of(),
          expansions.get(name),
          Precedence.FIRST);
    }

    private void assertViewMatchesModel(ClusterView view, long index, String description) {
      assertThat(view.appliedIndex()).as(description).isEqualTo(index);
      assertThat(view.identity().isPresent()).as(description).isEqualTo(initialized);
      assertThat(view.restoringTopics())
          .as(description)
          .containsExactlyInAnyOrderElementsOf(restoring);
      List<Topic> userTopics = view.topics().stream().filter(topic -> !topic.internal()).toList();
      assertThat(userTopics)
          .as(description)
          .isEqualTo(topicIds.keySet().stream().map(this::topic).toList());
      for (Topic topic : userTopics) {
        assertThat(view.topic(topic.name())).as(description).contains(topic);
        assertThat(view.topic(topic.id())).as(description).contains(topic);
        long[] load = new long[identity.brokers().size()];
        topic.groupOfPartition().forEach(group -> load[group - 1]++);
        assertThat(Arrays.stream(load).sum()).as(description).isEqualTo(topic.partitions());
      }
      Map<Long, String> actualConsumers = new TreeMap<>();
      view.consumers().forEach(consumer -> actualConsumers.put(consumer.id(), consumer.group()));
      assertThat(actualConsumers).as(description).isEqualTo(groupOfConsumer);
      Map<Long, String> actualProducers = new TreeMap<>();
      view.producers().forEach(producer -> actualProducers.put(producer.id(), producer.name()));
      assertThat(actualProducers).as(description).isEqualTo(nameOfProducer);
      for (long id = identity.idOf(0); id <= identity.idOf(producerCounter + 2); id++) {
        boolean registered = id > identity.idOf(0) && id <= identity.idOf(producerCounter);
        assertThat(view.wasEverRegistered(id)).as(description).isEqualTo(registered && initialized);
      }
    }
  }
}
