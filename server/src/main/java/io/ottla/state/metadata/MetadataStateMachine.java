package io.ottla.state.metadata;

import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.ReplicatedState.ObsoleteFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.metadata.MetadataCommand.AbandonRestore;
import io.ottla.state.metadata.MetadataCommand.AllocateProducerIds;
import io.ottla.state.metadata.MetadataCommand.AlterTopic;
import io.ottla.state.metadata.MetadataCommand.BeginRestore;
import io.ottla.state.metadata.MetadataCommand.CreateTopic;
import io.ottla.state.metadata.MetadataCommand.DeleteTopic;
import io.ottla.state.metadata.MetadataCommand.ExpireProducers;
import io.ottla.state.metadata.MetadataCommand.FinishRestore;
import io.ottla.state.metadata.MetadataCommand.InitializeCluster;
import io.ottla.state.metadata.MetadataCommand.RegisterConsumer;
import io.ottla.state.metadata.MetadataCommand.RegisterProducer;
import io.ottla.state.metadata.MetadataCommand.SkipIds;
import io.ottla.state.metadata.MetadataCommand.UnregisterConsumer;
import io.ottla.state.metadata.MetadataResult.CompactionConflict;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.schema.SchemaRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * The replicated state machine of the metadata group. It owns no files: the checkpoint contains the
 * entire state.
 *
 * <p>Applying an entry is deterministic. Ids and partition placement derive from counters in the
 * state, and timestamps come from the entry.
 *
 * <p>Invariant: no queue consumes a compacted topic. Every command that could cause this is
 * rejected, except {@link MetadataCommand.PutTopics}, which records what the data groups already
 * contain.
 *
 * <h2>Threads</h2>
 *
 * Calls to {@code apply} and {@code restore} must not overlap. Any thread may call {@link #view}.
 */
public final class MetadataStateMachine implements ReplicatedState {

  private final java.util.function.Consumer<ClusterView> onChange;
  private final BiConsumer<ClusterView, Entry> onEntry;
  private volatile ClusterView view = ClusterView.empty();

  /**
   * Creates an empty state machine.
   *
   * @param onChange called with the new view after every entry and after {@link #restore}, once
   *     {@link #view} returns it. Runs on the applying or restoring thread, and must not block or
   *     throw. Even an entry without effect advances {@link ClusterView#appliedIndex}
   */
  public MetadataStateMachine(java.util.function.Consumer<ClusterView> onChange) {
    this(onChange, (_, _) -> {});
  }

  /**
   * Creates an empty state machine with an additional entry listener.
   *
   * @param onEntry called with each entry and the view that precedes it; must not block
   */
  public MetadataStateMachine(
      java.util.function.Consumer<ClusterView> onChange, BiConsumer<ClusterView, Entry> onEntry) {
    this.onEntry = onEntry;
    this.onChange = Objects.requireNonNull(onChange, "onChange");
  }

  /** Returns the latest view. */
  public ClusterView view() {
    return view;
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    publish(
        checkpoint.isEmpty()
            ? ClusterView.empty()
            : ClusterView.of(MetadataCodec.decodeState(checkpoint.get())));
  }

  @Override
  public MetadataResult apply(Entry entry) throws IOException {
    ClusterView before = view;
    if (entry.index() <= before.journalIndex()) {
      throw new IllegalStateException(
          "entry out of order: index=" + entry.index() + " appliedIndex=" + before.appliedIndex());
    }
    MetadataCommand command = MetadataCodec.decodeCommand(entry.payload());
    Transition transition = apply(before, command, entry.time());
    onEntry.accept(before, entry);
    publish(transition.view.afterEntry(entry.index()));
    return transition.result;
  }

  /**
   * Returns the view that results from applying the next entry. Used by nodes without a metadata
   * replica.
   */
  public static ClusterView applyToView(ClusterView view, Entry next) throws IOException {
    return apply(view, MetadataCodec.decodeCommand(next.payload()), next.time())
        .view
        .afterEntry(next.index());
  }

  /**
   * Gives the state of a replayed backup to a new cluster. Must not be called on a replica that
   * takes part in Raft.
   */
  public void adoptIdentity(ClusterIdentity identity) {
    publish(view.with(identity).withRecoveryMarks(0));
  }

  private void publish(ClusterView newView) {
    view = newView;
    onChange.accept(newView);
  }

  /** The result of a command, and the view after it. */
  public record Transition(ClusterView view, MetadataResult result) {}

  /** Returns what a command would do to a view, apart from timestamps. Has no side effects. */
  public static Transition simulate(ClusterView view, MetadataCommand command) {
    return apply(view, command, ClockReading.of(0));
  }

  /** Executes a command, and discards its effect if it exceeds a limit. */
  private static Transition apply(ClusterView view, MetadataCommand command, ClockReading now) {
    Transition transition = execute(view, command, now);
    return MetadataUsage.check(view, command, transition.view)
        .map(exceeded -> new Transition(view, new MetadataResult.OverLimit(exceeded)))
        .orElse(transition);
  }

  private static Transition setBackupDamage(ClusterView view, BackupDamage damage) {
    return new Transition(view.with(damage), new MetadataResult.BackupDamageSet());
  }

  private static Transition setBackupWriters(ClusterView view, BackupWriters writers) {
    return new Transition(view.with(writers), new MetadataResult.BackupWritersSet());
  }

  private static Transition execute(ClusterView view, MetadataCommand command, ClockReading now) {
    if (command instanceof MetadataCommand.SetLimits set) {
      return setLimits(view, set);
    }
    if (command instanceof InitializeCluster initialize) {
      return initialize(view, initialize.identity(), now);
    }
    if (view.identity().isEmpty()) {
      return new Transition(view, new MetadataResult.NotInitialized());
    }
    ClusterIdentity identity = view.identity().get();
    return switch (command) {
      case InitializeCluster initialize -> initialize(view, initialize.identity(), now);
      case MetadataCommand.SetLimits set -> setLimits(view, set);
      case MetadataCommand.SetBackupDamage set -> setBackupDamage(view, set.damage());
      case MetadataCommand.SetBackupWriters set -> setBackupWriters(view, set.writers());
      case MetadataCommand.SplitCells split -> split(view, identity, split.identity());
      case CreateTopic create -> createTopic(view, identity, create, now);
      case AlterTopic alter -> alterTopic(view, identity, alter, now);
      case MetadataCommand.RecordRejectedTopic rejected ->
          new Transition(
              view.with(new RejectedTopic(rejected.name(), now.guardedMs())),
              new MetadataResult.RejectedTopicRecorded());
      case DeleteTopic delete -> deleteTopic(view, delete, now);
      case RegisterConsumer register -> registerConsumer(view, identity, register, now);
      case UnregisterConsumer unregister ->
          new Transition(
              view.withoutConsumer(unregister.id()), new MetadataResult.ConsumerUnregistered());
      case RegisterProducer register -> registerProducer(view, identity, register, now);
      case AllocateProducerIds allocate -> allocateProducerIds(view, identity, allocate.count());
      case ExpireProducers expire ->
          new Transition(
              view.withoutProducers(expire.ids()), new MetadataResult.ProducersExpired());
      case BeginRestore begin ->
          new Transition(view.withRestoring(begin.topics()), new MetadataResult.RestoreBegun());
      case FinishRestore finish -> finishRestore(view, finish, now);
      case AbandonRestore abandon -> abandonRestore(view, abandon);

      case MetadataCommand.PutTopics put -> putTopics(view, put.topics(), now);
      case MetadataCommand.ReplaceQueue replace -> replaceQueue(view, replace);
      case MetadataCommand.CreateQueues create -> createQueues(view, create.queues());
      case MetadataCommand.ReplaceIncomingWebhook replace -> replaceIncomingWebhook(view, replace);
      case MetadataCommand.ReplaceSchedule replace -> replaceSchedule(view, replace);
      case MetadataCommand.ChangeSchemas change -> changeSchemas(view, change);
      case MetadataCommand.StartErasure start -> startErasure(view, start, now);
      case MetadataCommand.CompleteErasure complete ->
          setErasures(view, view.erasures().complete(complete, now));
      case MetadataCommand.ReopenErasures reopen ->
          setErasures(view, view.erasures().reopen(reopen.rollbacks(), now));
      case MetadataCommand.ExpireErasures(long beforeMs) ->
          setErasures(view, view.erasures().expire(beforeMs));
      case MetadataCommand.PutErasures put ->
          setErasures(view, view.erasures().with(put.erasures()));
      case MetadataCommand.MarkRecovery mark -> markRecovery(view, mark);
      case SkipIds skip ->
          new Transition(
              view.with(view.counters().atLeast(skip.consumers(), skip.producers())),
              new MetadataResult.IdsSkipped());
    };
  }

  private static Transition startErasure(
      ClusterView view, MetadataCommand.StartErasure start, ClockReading now) {
    return view.topic(start.topicId())
        .map(topic -> setErasures(view, view.erasures().start(start, topic, now)))
        .orElseGet(() -> new Transition(view, new MetadataResult.TopicUnknown()));
  }

  private static Transition setErasures(ClusterView view, ErasureTable erasures) {
    return new Transition(view.with(erasures), new MetadataResult.ErasuresChanged());
  }

  private static Transition abandonRestore(ClusterView view, AbandonRestore abandon) {
    return new Transition(
        view.restoringTopic(abandon.topicId()).isPresent() ? view.withRestoring(List.of()) : view,
        new MetadataResult.RestoreAbandoned());
  }

  private static Transition markRecovery(ClusterView view, MetadataCommand.MarkRecovery mark) {
    long marks = 2L * mark.number() - (mark.isComplete() ? 0 : 1);
    return new Transition(
        marks > view.recoveryMarks() ? view.withRecoveryMarks(marks) : view,
        new MetadataResult.RecoveryMarked());
  }

  private static Transition setLimits(ClusterView view, MetadataCommand.SetLimits command) {
    return new Transition(view.with(command.limits()), new MetadataResult.LimitsSet());
  }

  private static Transition initialize(
      ClusterView view, ClusterIdentity identity, ClockReading now) {
    if (view.identity().isPresent()) {
      return new Transition(view, new MetadataResult.Initialized(view.identity().get()));
    }
    List<Integer> allGroups = new ArrayList<>();
    for (int group = 1; group <= identity.dataGroupCount(); group++) {
      allGroups.add(group);
    }
    Topic offsetsTopic =
        new Topic(
            identity.offsetsTopicId(),
            Names.CONSUMER_OFFSETS,
            allGroups,
            TopicConfig.ofConsumerOffsets(identity.retentionHours()),
            now.wallMs());
    return new Transition(
        view.with(identity).with(offsetsTopic), new MetadataResult.Initialized(identity));
  }

  /**
   * Distributes each group's partitions among that group and its children. A topic that was placed
   * round-robin over the old groups ends up round-robin over all groups. Each partition of a
   * recreated topic is therefore assigned to its previous group or to a child of that group.
   */
  private static Transition split(
      ClusterView view, ClusterIdentity oldIdentity, ClusterIdentity newIdentity) {
    int parentCount = oldIdentity.dataGroupCount();
    if (newIdentity.parentCount() != parentCount) {
      return new Transition(view, new MetadataResult.Initialized(oldIdentity));
    }
    ClusterView updated = view.with(newIdentity);
    int factor = newIdentity.dataGroupCount() / parentCount;
    int[] assignedByParent = new int[parentCount + 1];
    for (Topic topic : view.topics().stream().filter(t -> !t.internal()).toList()) {
      int firstGroup = topic.groupOfPartition().getFirst();
      int firstSlot = assignedByParent[firstGroup];
      List<Integer> groups = new ArrayList<>();
      for (int parent : topic.groupOfPartition()) {
        int slot = firstSlot + (firstGroup - 1 + groups.size()) / parentCount;
        groups.add(parent + parentCount * (slot % factor));
        assignedByParent[parent]++;
      }
      updated = updated.with(topic.withGroups(groups));
    }
    return new Transition(updated, new MetadataResult.Initialized(newIdentity));
  }

  private static Transition createTopic(
      ClusterView view, ClusterIdentity identity, CreateTopic command, ClockReading now) {
    Optional<Topic> existing = view.topic(command.name()).or(() -> view.topic(command.id()));
    if (existing.isPresent()) {
      Topic topic = existing.get();
      return new Transition(
          view,
          hasIdAndName(topic, command.id(), command.name())
              ? new MetadataResult.TopicCreated(topic)
              : new MetadataResult.TopicExists(topic));
    }
    Optional<MetadataResult> conflict = findConflict(view, command.name(), command.config());
    if (conflict.isPresent()) {
      return new Transition(view, conflict.get());
    }
    List<Integer> groups =
        assignGroups(view, identity, command.firstGroup(), 0, command.partitions());
    Topic topic =
        new Topic(command.id(), command.name(), groups, command.config(), now.wallMs())
            .with(command.precedence());
    return new Transition(
        view.with(topic)
            .withoutRejected(topic.name())
            .with(view.counters().plusPartitions(command.partitions())),
        new MetadataResult.TopicCreated(topic));
  }

  private static boolean hasIdAndName(Topic topic, UUID id, String name) {
    return topic.id().equals(id) && topic.name().equals(name);
  }

  private static Transition finishRestore(
      ClusterView view, FinishRestore command, ClockReading now) {
    List<UUID> ids = command.topicIds();
    if (ids.stream().anyMatch(id -> view.topic(id).isPresent())) {
      return new Transition(view, new MetadataResult.TopicsRestored());
    }
    List<Topic> topics = ids.stream().flatMap(id -> view.restoringTopic(id).stream()).toList();
    if (topics.isEmpty() || topics.size() < ids.size()) {
      return new Transition(view, new MetadataResult.RestoreAbandoned());
    }
    return restoreTopics(view.withRestoring(List.of()), topics, command, now);
  }

  private static Transition restoreTopics(
      ClusterView view, List<Topic> topics, FinishRestore command, ClockReading now) {
    ClusterView updated = view;
    for (FinishRestore.Undo undo : command.undos()) {
      updated = TopicDeletions.undo(updated, undo, now);
    }
    int partitions = 0;
    for (Topic topic : topics) {
      ClusterView current = updated;
      Optional<Topic> existing = current.topic(topic.name()).or(() -> current.topic(topic.id()));
      if (existing.isEmpty()) {
        Optional<CompactionConflict> conflict =
            current.compactionConflict(topic.name(), topic.config());
        if (conflict.isPresent()) {
          return new Transition(view, conflict.get());
        }
        updated = updated.with(topic);
        List<Long> offsets = command.queueOffsets().get(topic.name());
        if (offsets != null) {
          updated = continueQueues(updated, topic, offsets);
        }
        partitions += topic.partitions();
      } else if (!hasIdAndName(existing.get(), topic.id(), topic.name())) {
        return new Transition(view, new MetadataResult.TopicExists(existing.get()));
      }
    }
    return new Transition(
        updated.with(view.counters().plusPartitions(partitions)),
        new MetadataResult.TopicsRestored());
  }

  private static ClusterView continueQueues(ClusterView view, Topic restored, List<Long> offsets) {
    ClusterView updated = view;
    for (Queue queue : view.queuesOf(restored.name())) {
      updated =
          updated.withQueue(queue.name(), Optional.of(queue.continuingAfter(restored, offsets)));
    }
    return updated;
  }

  private static Transition putTopics(ClusterView view, List<Topic> topics, ClockReading now) {
    ClusterView updated = view;
    for (Topic topic : topics) {
      Optional<Topic> replaced =
          updated.topic(topic.name()).filter(old -> !old.id().equals(topic.id()));
      if (replaced.isPresent()) {
        Topic old = replaced.get();
        updated = TopicDeletions.delete(updated, old, new DeleteTopic(old.id()), now);
      }
      updated = updated.with(topic);
    }
    return new Transition(updated, new MetadataResult.TopicsRestored());
  }

  private static Transition replaceIncomingWebhook(
      ClusterView view, MetadataCommand.ReplaceIncomingWebhook command) {
    Optional<IncomingWebhook> current = view.incomingWebhook(command.name());
    boolean matches = current.equals(command.expected()) || current.equals(command.replacement());
    return new Transition(
        matches ? view.withIncomingWebhook(command.name(), command.replacement()) : view,
        new MetadataResult.IncomingWebhookReplaced(matches));
  }

  private static Transition replaceSchedule(
      ClusterView view, MetadataCommand.ReplaceSchedule command) {
    Optional<Schedule> current = view.schedule(command.name());
    boolean matches = current.equals(command.expected()) || current.equals(command.replacement());
    return new Transition(
        matches ? view.withSchedule(command.name(), command.replacement()) : view,
        new MetadataResult.ScheduleReplaced(matches));
  }

  private static Transition changeSchemas(ClusterView view, MetadataCommand.ChangeSchemas command) {
    Optional<SchemaRegistry> changed =
        view.validationOfSubject(command.change().subject()) == command.validation()
            ? view.schemas().apply(command.baseRevision(), command.change())
            : Optional.empty();
    return new Transition(
        changed.map(view::with).orElse(view),
        new MetadataResult.SchemasChanged(changed.isPresent()));
  }

  private static Transition replaceQueue(ClusterView view, MetadataCommand.ReplaceQueue command) {
    Optional<Queue> current = view.queue(command.name());
    boolean matches =
        current.equals(command.replacement())
            || (current.equals(command.expected()) && !addsOutdatedSource(view, command));
    return new Transition(
        matches ? view.withQueue(command.name(), command.replacement()) : view,
        new MetadataResult.QueueReplaced(matches));
  }

  private static Transition createQueues(ClusterView view, List<Queue> queues) {
    var replaced = new MetadataResult.QueueReplaced(true);
    ClusterView updated = view;
    for (Queue queue : queues) {
      var create =
          new MetadataCommand.ReplaceQueue(queue.name(), Optional.empty(), Optional.of(queue));
      Transition transition = replaceQueue(updated, create);
      if (!transition.result().equals(replaced)) {
        return new Transition(view, transition.result());
      }
      updated = transition.view();
    }
    return new Transition(updated, replaced);
  }

  /**
   * Returns whether the command adds a topic that has been compacted, recreated or restored since
   * the caller examined it.
   */
  private static boolean addsOutdatedSource(
      ClusterView view, MetadataCommand.ReplaceQueue command) {
    List<QueueSource> existing = command.expected().map(Queue::sources).orElse(List.of());
    for (QueueSource source : command.replacement().map(Queue::sources).orElse(List.of())) {
      Topic topic = view.topic(source.topic()).orElse(null);
      if (topic != null
          && !existing.contains(source)
          && (topic.config().compacted() || !topic.id().equals(source.topicId()))) {
        return true;
      }
    }
    return false;
  }

  private static Transition alterTopic(
      ClusterView view, ClusterIdentity identity, AlterTopic command, ClockReading now) {
    Optional<Topic> existing = view.topic(command.id());
    if (existing.isEmpty()) {
      return new Transition(view, new MetadataResult.TopicUnknown());
    }
    Topic topic = existing.get();
    if (topic.internal()) {
      return new Transition(view, new MetadataResult.TopicInternal(topic));
    }
    int addedPartitions = command.partitions() - topic.partitions();
    if (addedPartitions < 0) {
      return new Transition(view, new MetadataResult.CannotReducePartitions(topic.partitions()));
    }
    Optional<MetadataResult> conflict = findConflict(view, topic.name(), command.config());
    if (conflict.isPresent()) {
      return new Transition(view, conflict.get());
    }
    List<Integer> groups = new ArrayList<>(topic.groupOfPartition());
    groups.addAll(
        assignGroups(
            view, identity, command.firstGroup(), topic.partitions(), command.partitions()));
    Topic altered = topic.altered(command.config(), groups, now.guardedMs());
    return new Transition(
        view.with(altered).with(view.counters().plusPartitions(addedPartitions)),
        new MetadataResult.TopicAltered(altered));
  }

  /** Detects that a queue or the topic's subject has changed since the caller checked them. */
  private static Optional<MetadataResult> findConflict(
      ClusterView view, String topic, TopicConfig config) {
    SchemaValidation mode = config.schemaValidation();
    String subject = Topic.valueSubject(topic);
    if (mode != view.validationOfSubject(subject)
        && !mode.canUse(view.schemas().subject(subject))) {
      return Optional.of(new MetadataResult.SubjectUnsuitable(subject));
    }
    return view.compactionConflict(topic, config).map(MetadataResult.class::cast);
  }

  private static Transition deleteTopic(ClusterView view, DeleteTopic command, ClockReading now) {
    Optional<Topic> existing = view.topic(command.id());
    if (existing.isEmpty()) {
      return new Transition(view, new MetadataResult.TopicUnknown());
    }
    Topic topic = existing.get();
    if (topic.internal()) {
      return new Transition(view, new MetadataResult.TopicInternal(topic));
    }
    return new Transition(
        TopicDeletions.delete(view, topic, command, now), new MetadataResult.TopicDeleted(topic));
  }

  private static Transition registerConsumer(
      ClusterView view, ClusterIdentity identity, RegisterConsumer command, ClockReading now) {
    ClusterView.Counters counters = view.counters().plusConsumer();
    long id = identity.idOf(counters.consumersRegistered());
    Consumer consumer =
        new Consumer(id, command.group().orElse("consumer-" + id), now, command.owner());
    return new Transition(
        view.with(consumer).with(counters), new MetadataResult.ConsumerRegistered(consumer));
  }

  private static Transition registerProducer(
      ClusterView view, ClusterIdentity identity, RegisterProducer command, ClockReading now) {
    ClusterView.Counters counters = view.counters().plusProducer();
    Producer producer =
        new Producer(
            identity.idOf(counters.producersRegistered()), command.name(), now, command.owner());
    return new Transition(
        view.with(producer).with(counters), new MetadataResult.ProducerRegistered(producer));
  }

  /**
   * Allocates a block of producer ids. The counter is capped at the limit of {@link SkipIds}, so
   * that a restored cluster can always skip all ids of the original.
   */
  private static Transition allocateProducerIds(
      ClusterView view, ClusterIdentity identity, int count) {
    long allocated = view.counters().producersRegistered();
    if (allocated + count > Integer.MAX_VALUE) {
      return new Transition(view, new MetadataResult.ProducerIdsExhausted());
    }
    return new Transition(
        view.with(view.counters().atLeast(0, allocated + count)),
        new MetadataResult.ProducerIdsAllocated(identity.idOf(allocated + 1)));
  }

  /**
   * Returns the data groups for partitions {@code [from, to)} of a topic. With {@link
   * Topic#ANY_GROUP}, round-robin placement continues from the cluster-wide cursor.
   */
  private static List<Integer> assignGroups(
      ClusterView view, ClusterIdentity identity, int firstGroup, int from, int to) {
    int groupCount = identity.dataGroupCount();
    return firstGroup == Topic.ANY_GROUP
        ? Topic.assignRoundRobin(
            1 + (int) (view.counters().partitionsPlaced() % groupCount), to - from, groupCount)
        : Topic.assignRoundRobin(firstGroup, to, groupCount).subList(from, to);
  }

  @Override
  public Capture capture() {
    return new MetadataCapture(view);
  }

  /**
   * A view captured for a checkpoint. It is immutable, so the checkpoint thread can serialize it
   * without a copy.
   */
  private record MetadataCapture(ClusterView view) implements Capture {
    @Override
    public void force() {}

    @Override
    public byte[] state() {
      return MetadataCodec.encodeState(view.toState());
    }

    @Override
    public List<PinnedFile> files() {
      return List.of();
    }

    @Override
    public ObsoleteFiles obsoleteFiles() {
      return ObsoleteFiles.NONE;
    }
  }

  @Override
  public List<Path> ownedDirectories() {
    return List.of();
  }

  @Override
  public void close() {}
}
