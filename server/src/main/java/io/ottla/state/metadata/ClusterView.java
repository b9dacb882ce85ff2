package io.ottla.state.metadata;

import io.ottla.state.limit.StateLimits;
import io.ottla.state.schema.SchemaRegistry;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.pcollections.TreePMap;

/**
 * An immutable snapshot of the cluster metadata at one index of the metadata group's journal.
 *
 * <p>Backed by persistent sorted maps: an update copies a single path of the tree and reuses the
 * rest, so it allocates only a few small objects even with 100,000 consumers. Readers may hold a
 * view indefinitely.
 */
public final class ClusterView {
  private static final ClusterView EMPTY =
      new ClusterView(
          0,
          new Settings(
              Optional.empty(),
              StateLimits.UNLIMITED,
              TreePMap.empty(),
              ScheduleIndex.EMPTY,
              BackupWriters.NONE,
              BackupDamage.NONE,
              SchemaRegistry.EMPTY,
              ErasureTable.EMPTY),
          new Counters(0, 0, 0),
          TopicIndex.EMPTY,
          Registrations.empty(),
          Registrations.empty(),
          QueueIndex.EMPTY);

  /** More entries than a metadata group can use up: a thousand per second for 30 years. */
  private static final long INDEXES_PER_MARK = 1_000_000_000_000L;

  private final long appliedIndex;
  private final Settings settings;
  private final Counters counters;
  private final TopicIndex topics;
  private final Registrations<Consumer> consumers;
  private final Registrations<Producer> producers;
  private final QueueIndex queues;

  private ClusterView(
      long appliedIndex,
      Settings settings,
      Counters counters,
      TopicIndex topics,
      Registrations<Consumer> consumers,
      Registrations<Producer> producers,
      QueueIndex queues) {
    this.appliedIndex = appliedIndex;
    this.settings = settings;
    this.counters = counters;
    this.topics = topics;
    this.consumers = consumers;
    this.producers = producers;
    this.queues = queues;
  }

  private record Settings(
      Optional<ClusterIdentity> identity,
      StateLimits limits,
      TreePMap<String, IncomingWebhook> incomingWebhooks,
      ScheduleIndex schedules,
      BackupWriters backupWriters,
      BackupDamage backupDamage,
      SchemaRegistry schemas,
      ErasureTable erasures) {}

  /** The id allocation and partition placement counters; see {@link ClusterState}. */
  record Counters(long consumersRegistered, long producersRegistered, long partitionsPlaced) {
    Counters plusConsumer() {
      return new Counters(consumersRegistered + 1, producersRegistered, partitionsPlaced);
    }

    Counters plusProducer() {
      return new Counters(consumersRegistered, producersRegistered + 1, partitionsPlaced);
    }

    Counters atLeast(long consumers, long producers) {
      return new Counters(
          Math.max(consumersRegistered, consumers),
          Math.max(producersRegistered, producers),
          partitionsPlaced);
    }

    Counters plusPartitions(int partitions) {
      return new Counters(consumersRegistered, producersRegistered, partitionsPlaced + partitions);
    }
  }

  /** Returns the initial view, which has no identity and no content. */
  public static ClusterView empty() {
    return EMPTY;
  }

  /**
   * Returns the index of the last entry applied to this view, or 0 if there is none. Each {@link
   * MetadataCommand.MarkRecovery} adds 10¹², so the result exceeds that of all views that a
   * recovery has undone.
   */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** Returns whether no recovery separates this view from the one with this applied index. */
  public boolean hasSameHistoryAs(long otherIndex) {
    return recoveryMarks() == otherIndex / INDEXES_PER_MARK;
  }

  /** Returns the index in the journal of the last entry applied to this view. */
  long journalIndex() {
    return appliedIndex % INDEXES_PER_MARK;
  }

  /** Returns the applied index that results from the entry with this index in the journal. */
  public long appliedIndexAfter(long entryIndex) {
    return appliedIndex - journalIndex() + entryIndex;
  }

  /** Returns this view as the result of the entry with this index in the journal. */
  ClusterView afterEntry(long entryIndex) {
    return withAppliedIndex(appliedIndexAfter(entryIndex));
  }

  /** Returns the number of the last recovery that was marked as complete, or 0. */
  public long completedRecoveries() {
    return recoveryMarks() / 2;
  }

  /** Counts the beginnings and completions of recoveries. */
  long recoveryMarks() {
    return appliedIndex / INDEXES_PER_MARK;
  }

  ClusterView withRecoveryMarks(long count) {
    long index = count * INDEXES_PER_MARK + journalIndex();
    return withAppliedIndex(index).with(topics.with(TopicChanges.startingAt(index + 1)));
  }

  /** Returns the cluster's identity, or empty until the cluster is initialized. */
  public Optional<ClusterIdentity> identity() {
    return settings.identity;
  }

  /** Returns the limits on the metadata, and those that each data group is to adopt. */
  public StateLimits limits() {
    return settings.limits;
  }

  /** Returns the writers whose backup this cluster may continue. */
  public BackupWriters backupWriters() {
    return settings.backupWriters;
  }

  /** Returns what is known to be damaged in this cluster's backup. */
  public BackupDamage backupDamage() {
    return settings.backupDamage;
  }

  /**
   * Returns whether there is a user topic, a queue, a webhook, a schedule, or a registered producer
   * or consumer, or whether the schema registry has been used.
   */
  public boolean hasUserObjects() {
    return !topics().stream().allMatch(Topic::internal)
        || !restoringTopics().isEmpty()
        || !queues().isEmpty()
        || !incomingWebhooks().isEmpty()
        || !schedules().isEmpty()
        || schemas().revision() > 0
        || !producers().isEmpty()
        || !consumers().isEmpty();
  }

  /** Returns the topic with this name, if there is one. */
  public Optional<Topic> topic(String name) {
    return Optional.ofNullable(topics.byName().get(name));
  }

  /** Returns the topic with this id, if there is one. */
  public Optional<Topic> topic(UUID id) {
    return Optional.ofNullable(topics.byId().get(id));
  }

  /**
   * Returns the data group that must hold partition 0 of a topic with this name, or {@link
   * Topic#ANY_GROUP} if there is no constraint.
   *
   * <p>A recreated topic reuses the placement of its predecessor, so that each partition's leader
   * epoch, which is the group's Raft term, never decreases. Clients ignore a leader whose epoch is
   * lower than one they have already seen.
   */
  public int firstGroupOf(String name) {
    return topic(name)
        .map(topic -> topic.groupOfPartition().getFirst())
        .or(() -> Optional.ofNullable(topics.deleted().get(name)).map(DeletedTopic::firstGroup))
        .orElse(Topic.ANY_GROUP);
  }

  /**
   * Returns whether the producer id was allocated before a topic with this name was deleted, so
   * that the producer may have written to that topic.
   */
  public boolean mayHaveWrittenToDeletedTopic(long producerId, String name) {
    DeletedTopic deleted = topics.deleted().get(name);
    return deleted != null
        && identity().orElseThrow().counterOf(producerId) <= deleted.producersRegistered();
  }

  /** Returns the latest deletion of a topic with this name, which may have been recreated since. */
  public Optional<DeletedTopic> deletedTopic(String name) {
    return Optional.ofNullable(topics.deleted().get(name));
  }

  /** Returns the recent deletions of topics that have not been undone, oldest first. */
  public List<TopicDeletion> topicDeletions() {
    return topics.deletions();
  }

  /** Returns the one of {@link #topicDeletions} that has removed the topic with this id. */
  public Optional<TopicDeletion> topicDeletion(UUID topicId) {
    return topicDeletions().stream().filter(each -> each.topicId().equals(topicId)).findAny();
  }

  /** Returns all topics, including internal ones, sorted by name. */
  public Collection<Topic> topics() {
    return topics.byName().values();
  }

  /** Returns the total {@link Topic#partitionUsage} of {@link #topics}, in constant time. */
  long partitionUsage() {
    return topics.partitionUsage();
  }

  /**
   * Returns the ids of the topics that were created, altered or deleted since an earlier view.
   *
   * @param index the {@link #appliedIndex} of that view
   * @return empty if any topic may have changed, because that view is too old or is newer than this
   *     one, or because a restore has begun or ended
   */
  public Optional<Set<UUID>> topicsChangedSince(long index) {
    return index > appliedIndex ? Optional.empty() : topics.changes().since(index);
  }

  /**
   * Returns the topics of the restore in progress, sorted by id. They are hidden from clients, but
   * the data groups retain their partitions and committed offsets.
   */
  public Collection<Topic> restoringTopics() {
    return topics.restoring().values();
  }

  /** Returns the topic with this id if it belongs to the restore in progress. */
  public Optional<Topic> restoringTopic(UUID id) {
    return Optional.ofNullable(topics.restoring().get(id));
  }

  /** Returns the latest rejected creation of a topic, unless the topic has been created since. */
  public Optional<RejectedTopic> rejectedTopic(String name) {
    return Optional.ofNullable(topics.rejected().get(name));
  }

  /** Returns the consumer with this id, if there is one. */
  public Optional<Consumer> consumer(long id) {
    return Optional.ofNullable(consumers.byId().get(id));
  }

  /** Returns all consumers in registration order. */
  public Collection<Consumer> consumers() {
    return consumers.byId().values();
  }

  /** Returns the producer with this id, if there is one. */
  public Optional<Producer> producer(long id) {
    return Optional.ofNullable(producers.byId().get(id));
  }

  /**
   * Returns whether this producer id was ever allocated, even if the producer has since expired.
   */
  public boolean wasEverRegistered(long id) {
    return identity()
        .filter(
            cluster -> id >= cluster.idOf(1) && id <= cluster.idOf(counters.producersRegistered))
        .isPresent();
  }

  /** Returns the number of consumer ids that have been allocated or skipped. */
  public long consumersRegistered() {
    return counters.consumersRegistered;
  }

  /** Returns the number of producer ids that have been allocated or skipped. */
  public long producersRegistered() {
    return counters.producersRegistered;
  }

  /** Returns all producers in registration order. */
  public Collection<Producer> producers() {
    return producers.byId().values();
  }

  /** Returns the queue with this name, if there is one. */
  public Optional<Queue> queue(String name) {
    return Optional.ofNullable(queues.byName().get(name));
  }

  /** Returns all queues, sorted by name. */
  public Collection<Queue> queues() {
    return queues.byName().values();
  }

  /** Returns the queue that has a {@link Queue.QueueSource} with this id, if there is one. */
  public Optional<Queue> queueOfSource(long sourceId) {
    return Optional.ofNullable(queues.bySourceId().get(sourceId));
  }

  /** Returns the names of the topics that have a queue with a filter or with order by key. */
  public Set<String> scannedTopics() {
    return queues.scannedByTopic().keySet();
  }

  /** Returns the names of the queues that were created, altered or deleted since another view. */
  public List<String> queuesChangedSince(ClusterView earlier) {
    return queues.difference(earlier.queues);
  }

  Registrations<Producer> producerIndex() {
    return producers;
  }

  Registrations<Consumer> consumerIndex() {
    return consumers;
  }

  QueueIndex queueIndex() {
    return queues;
  }

  /**
   * Returns the queues that consume a topic, sorted by name. Queues refer to topics by name, so a
   * deleted topic can have queues.
   */
  public List<Queue> queuesOf(String topic) {
    return queues().stream().filter(queue -> queue.consumes(topic)).toList();
  }

  /** Returns the conflict that would arise if the named topic had this configuration, if any. */
  public Optional<MetadataResult.CompactionConflict> compactionConflict(
      String topic, TopicConfig config) {
    List<String> names =
        config.compacted() ? queuesOf(topic).stream().map(Queue::name).toList() : List.of();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(new MetadataResult.CompactionConflict(topic, names));
  }

  /** Returns a copy in which the named queue is set, or removed if {@code queue} is empty. */
  ClusterView withQueue(String name, Optional<Queue> queue) {
    QueueIndex updated = queues.with(name, queue);
    return new ClusterView(appliedIndex, settings, counters, topics, consumers, producers, updated);
  }

  /** Returns the incoming webhook with this name, if there is one. */
  public Optional<IncomingWebhook> incomingWebhook(String name) {
    return Optional.ofNullable(settings.incomingWebhooks.get(name));
  }

  /** Returns all incoming webhooks, sorted by name. */
  public Collection<IncomingWebhook> incomingWebhooks() {
    return settings.incomingWebhooks.values();
  }

  /** Returns a copy in which the named webhook is set, or removed if {@code webhook} is empty. */
  ClusterView withIncomingWebhook(String name, Optional<IncomingWebhook> webhook) {
    TreePMap<String, IncomingWebhook> updated =
        webhook.isPresent()
            ? settings.incomingWebhooks.plus(name, webhook.get())
            : settings.incomingWebhooks.minus(name);
    return with(
        new Settings(
            identity(),
            limits(),
            updated,
            settings.schedules,
            backupWriters(),
            backupDamage(),
            schemas(),
            erasures()));
  }

  /** Returns the schedule with this name, if there is one. */
  public Optional<Schedule> schedule(String name) {
    return Optional.ofNullable(schedules().get(name));
  }

  /** Returns the schedules, sorted by name. The map is the same object until one changes. */
  public Map<String, Schedule> schedules() {
    return settings.schedules.byName();
  }

  ScheduleIndex scheduleIndex() {
    return settings.schedules;
  }

  /** Returns a copy in which the named schedule is set, or removed if {@code schedule} is empty. */
  ClusterView withSchedule(String name, Optional<Schedule> schedule) {
    return with(
        new Settings(
            identity(),
            limits(),
            settings.incomingWebhooks,
            settings.schedules.with(name, schedule),
            backupWriters(),
            backupDamage(),
            schemas(),
            erasures()));
  }

  /** Returns the erasures by key that are running, or that a restore may have to repeat. */
  public ErasureTable erasures() {
    return settings.erasures;
  }

  /** Returns the schema registry. */
  public SchemaRegistry schemas() {
    return settings.schemas;
  }

  /** Returns the topic that a subject belongs to, if it is named TOPIC-key or TOPIC-value. */
  public Optional<Topic> topicOfSubject(String subject) {
    return Names.topicOfSubject(subject).flatMap(this::topic);
  }

  /** Returns how {@link #topicOfSubject} validates its events; off if there is no such topic. */
  public SchemaValidation validationOfSubject(String subject) {
    return topicOfSubject(subject)
        .map(topic -> topic.config().schemaValidation())
        .orElse(SchemaValidation.OFF);
  }

  Counters counters() {
    return counters;
  }

  ClusterView withAppliedIndex(long index) {
    return new ClusterView(index, settings, counters, topics, consumers, producers, queues);
  }

  private ClusterView with(Settings newSettings) {
    return new ClusterView(
        appliedIndex, newSettings, counters, topics, consumers, producers, queues);
  }

  ClusterView with(ClusterIdentity newIdentity) {
    return with(
        new Settings(
            Optional.of(newIdentity),
            limits(),
            settings.incomingWebhooks,
            settings.schedules,
            backupWriters(),
            backupDamage(),
            schemas(),
            erasures()));
  }

  ClusterView with(StateLimits newLimits) {
    return with(
        new Settings(
            identity(),
            newLimits,
            settings.incomingWebhooks,
            settings.schedules,
            backupWriters(),
            backupDamage(),
            schemas(),
            erasures()));
  }

  ClusterView with(SchemaRegistry newSchemas) {
    return with(
        new Settings(
            identity(),
            limits(),
            settings.incomingWebhooks,
            settings.schedules,
            backupWriters(),
            backupDamage(),
            newSchemas,
            erasures()));
  }

  ClusterView with(BackupWriters writers) {
    return with(
        new Settings(
            identity(),
            limits(),
            settings.incomingWebhooks,
            settings.schedules,
            writers,
            backupDamage(),
            schemas(),
            erasures()));
  }

  ClusterView with(BackupDamage damage) {
    return with(
        new Settings(
            identity(),
            limits(),
            settings.incomingWebhooks,
            settings.schedules,
            backupWriters(),
            damage,
            schemas(),
            erasures()));
  }

  ClusterView with(ErasureTable newErasures) {
    return with(
        new Settings(
            identity(),
            limits(),
            settings.incomingWebhooks,
            settings.schedules,
            backupWriters(),
            backupDamage(),
            schemas(),
            newErasures));
  }

  ClusterView with(RejectedTopic topic) {
    return with(topics.with(topic));
  }

  ClusterView withoutRejected(String name) {
    return with(topics.withoutRejected(name));
  }

  ClusterView with(Counters newCounters) {
    return new ClusterView(
        appliedIndex, settings, newCounters, topics, consumers, producers, queues);
  }

  ClusterView with(Topic topic) {
    return with(topics.with(topic, appliedIndex));
  }

  ClusterView without(Topic topic) {
    var deleted =
        new DeletedTopic(
            topic.name(),
            topic.groupOfPartition().getFirst(),
            counters.producersRegistered,
            appliedIndex);
    return with(topics.without(topic, appliedIndex).with(deleted));
  }

  ClusterView withDeletions(List<TopicDeletion> oldestFirst) {
    return with(topics.withDeletions(oldestFirst));
  }

  private ClusterView with(TopicIndex newTopics) {
    return new ClusterView(
        appliedIndex, settings, counters, newTopics, consumers, producers, queues);
  }

  ClusterView withRestoring(List<Topic> restoring) {
    return with(topics.withRestoring(restoring).with(TopicChanges.startingAt(appliedIndex + 1)));
  }

  ClusterView with(Consumer consumer) {
    return new ClusterView(
        appliedIndex, settings, counters, topics, consumers.plus(consumer), producers, queues);
  }

  ClusterView withoutConsumer(long id) {
    return new ClusterView(
        appliedIndex, settings, counters, topics, consumers.minus(id), producers, queues);
  }

  ClusterView with(Producer producer) {
    return new ClusterView(
        appliedIndex, settings, counters, topics, consumers, producers.plus(producer), queues);
  }

  ClusterView withoutProducers(Collection<Long> ids) {
    return new ClusterView(
        appliedIndex, settings, counters, topics, consumers, producers.minusAll(ids), queues);
  }

  /** Converts this view to its checkpoint representation. */
  ClusterState toState() {
    return new ClusterState(
        appliedIndex,
        identity(),
        limits(),
        counters.consumersRegistered,
        counters.producersRegistered,
        counters.partitionsPlaced,
        List.copyOf(topics()),
        List.copyOf(consumers()),
        List.copyOf(producers()),
        List.copyOf(restoringTopics()),
        List.copyOf(topics.deleted().values()),
        topicDeletions(),
        List.copyOf(queues()),
        List.copyOf(topics.rejected().values()),
        List.copyOf(incomingWebhooks()),
        List.copyOf(schedules().values()),
        Optional.of(backupWriters()).filter(writers -> !writers.equals(BackupWriters.NONE)),
        schemas().snapshot(),
        Optional.of(backupDamage()).filter(damage -> !damage.equals(BackupDamage.NONE)),
        List.copyOf(erasures().all()));
  }

  static ClusterView of(ClusterState state) {
    ClusterView view =
        EMPTY
            .withAppliedIndex(state.appliedIndex())
            .with(state.limits())
            .with(state.backupWriters().orElse(BackupWriters.NONE))
            .with(state.backupDamage().orElse(BackupDamage.NONE))
            .with(state.schemas().map(SchemaRegistry::of).orElse(SchemaRegistry.EMPTY))
            .with(ErasureTable.EMPTY.with(state.erasures()))
            .withRestoring(state.restoringTopics())
            .withDeletions(state.topicDeletions())
            .with(
                new Counters(
                    state.consumersRegistered(),
                    state.producersRegistered(),
                    state.partitionsPlaced()));
    view = state.identity().map(view::with).orElse(view);
    for (Topic topic : state.topics()) {
      view = view.with(topic);
    }
    for (DeletedTopic deleted : state.deletedTopics()) {
      view = view.with(view.topics.with(deleted));
    }
    for (RejectedTopic rejected : state.rejectedTopics()) {
      view = view.with(rejected);
    }
    for (Queue queue : state.queues()) {
      view = view.withQueue(queue.name(), Optional.of(queue));
    }
    for (IncomingWebhook webhook : state.incomingWebhooks()) {
      view = view.withIncomingWebhook(webhook.name(), Optional.of(webhook));
    }
    for (Schedule schedule : state.schedules()) {
      view = view.withSchedule(schedule.name(), Optional.of(schedule));
    }
    for (Consumer consumer : state.consumers()) {
      view = view.with(consumer);
    }
    for (Producer producer : state.producers()) {
      view = view.with(producer);
    }
    return view.with(view.topics.with(TopicChanges.startingAt(state.appliedIndex())));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClusterView that && toState().equals(that.toState());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(appliedIndex);
  }

  @Override
  public String toString() {
    return "ClusterView[appliedIndex="
        + appliedIndex
        + ", topics="
        + topics.byName().size()
        + ", consumers="
        + consumers.byId().size()
        + ", producers="
        + producers.byId().size()
        + "]";
  }
}
