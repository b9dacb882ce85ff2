package io.ottla.state.metadata;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.metadata.MetadataCommand.AbandonRestore;
import io.ottla.state.metadata.MetadataCommand.AllocateProducerIds;
import io.ottla.state.metadata.MetadataCommand.AlterTopic;
import io.ottla.state.metadata.MetadataCommand.BeginRestore;
import io.ottla.state.metadata.MetadataCommand.CreateTopic;
import io.ottla.state.metadata.MetadataCommand.DeleteTopic;
import io.ottla.state.metadata.MetadataCommand.ExpireProducers;
import io.ottla.state.metadata.MetadataCommand.FinishRestore;
import io.ottla.state.metadata.MetadataCommand.ForgetConsumer;
import io.ottla.state.metadata.MetadataCommand.InitializeCluster;
import io.ottla.state.metadata.MetadataCommand.RegisterConsumer;
import io.ottla.state.metadata.MetadataCommand.RegisterProducer;
import io.ottla.state.metadata.MetadataCommand.SkipIds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * One replica of a cluster's desired state, which the metadata group replicates. It has no files of
 * its own: a checkpoint holds the whole state.
 *
 * <p>It is deterministic: ids come from counters in the state, times from the entry, and placement
 * from a cursor in the state.
 *
 * <h2>Threads</h2>
 *
 * One thread at a time applies or restores; any thread may read {@link #view}.
 */
public final class MetadataStateMachine implements ReplicatedState {
  private final java.util.function.Consumer<ClusterView> onChange;
  private final BiConsumer<ClusterView, Entry> onEntry;
  private volatile ClusterView view = ClusterView.empty();

  /**
   * Creates an empty replica.
   *
   * @param onChange called with the new view after every entry and after {@link #restore}, once
   *     {@link #view} shows it. It runs on the thread that applies or restores, so it must not
   *     block or throw. An entry that changed nothing still moves {@link ClusterView#appliedIndex}
   */
  public MetadataStateMachine(java.util.function.Consumer<ClusterView> onChange) {
    this(onChange, (_, _) -> {});
  }

  /**
   * @param onEntry told of each entry, with the view to which it is applied; must not block
   */
  public MetadataStateMachine(
      java.util.function.Consumer<ClusterView> onChange, BiConsumer<ClusterView, Entry> onEntry) {
    this.onEntry = onEntry;
    this.onChange = Objects.requireNonNull(onChange, "onChange");
  }

  /** The newest view. */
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
    if (entry.index() <= before.appliedIndex()) {
      throw new IllegalStateException(
          "entry " + entry.index() + " after " + before.appliedIndex() + " was applied");
    }
    MetadataCommand command = MetadataCodec.decodeCommand(entry.payload());
    Transition step = apply(before, command, entry.appendTimeMs());
    onEntry.accept(before, entry);
    publish(step.view.at(entry.index()));
    return step.result;
  }

  /** Returns the view after the next entry, for a node without a replica. */
  public static ClusterView after(ClusterView view, Entry next) throws IOException {
    return apply(view, MetadataCodec.decodeCommand(next.payload()), next.appendTimeMs())
        .view
        .at(next.index());
  }

  private void publish(ClusterView newView) {
    view = newView;
    onChange.accept(newView);
  }

  private record Transition(ClusterView view, MetadataResult result) {}

  private static Transition apply(ClusterView view, MetadataCommand command, long nowMs) {
    if (command instanceof InitializeCluster initialize) {
      return initialize(view, initialize.identity(), nowMs);
    }
    if (view.identity().isEmpty()) {
      return new Transition(view, new MetadataResult.NotInitialized());
    }
    ClusterIdentity identity = view.identity().get();
    return switch (command) {
      case InitializeCluster initialize -> initialize(view, initialize.identity(), nowMs);
      case MetadataCommand.SplitCells split -> split(view, identity, split.identity());
      case CreateTopic create -> createTopic(view, identity, create, nowMs);
      case AlterTopic alter -> alterTopic(view, identity, alter);
      case DeleteTopic delete -> deleteTopic(view, delete);
      case RegisterConsumer register -> registerConsumer(view, identity, register, nowMs);
      case ForgetConsumer forget ->
          new Transition(view.withoutConsumer(forget.id()), new MetadataResult.ConsumerForgotten());
      case RegisterProducer register -> registerProducer(view, identity, register, nowMs);
      case AllocateProducerIds allocate -> allocateProducerIds(view, identity, allocate.count());
      case ExpireProducers expire ->
          new Transition(
              view.withoutProducers(expire.ids()), new MetadataResult.ProducersExpired());
      case BeginRestore begin ->
          new Transition(view.withRestoring(begin.topics()), new MetadataResult.RestoreBegun());
      case FinishRestore finish -> finishRestore(view, finish.topicIds());
      case AbandonRestore abandon ->
          new Transition(
              view.restoring(abandon.topicId()).isPresent() ? view.withRestoring(List.of()) : view,
              new MetadataResult.RestoreAbandoned());

      case MetadataCommand.PutTopics put -> putTopics(view, put.topics());
      case MetadataCommand.ReplaceQueue replace -> replaceQueue(view, replace);
      case SkipIds skip ->
          new Transition(
              view.with(view.counters().atLeast(skip.consumers(), skip.producers())),
              new MetadataResult.IdsSkipped());
    };
  }

  private static Transition initialize(ClusterView view, ClusterIdentity identity, long nowMs) {
    if (view.identity().isPresent()) {
      return new Transition(view, new MetadataResult.Initialized(view.identity().get()));
    }
    List<Integer> everyGroup = new ArrayList<>();
    for (int group = 1; group <= identity.dataGroups(); group++) {
      everyGroup.add(group);
    }
    Topic offsets =
        new Topic(
            identity.offsetsTopicId(),
            Names.CONSUMER_OFFSETS,
            everyGroup,
            TopicConfig.ofConsumerOffsets(),
            nowMs);
    return new Transition(
        view.with(identity).with(offsets), new MetadataResult.Initialized(identity));
  }

  /**
   * A topic whose partitions took turns among the old groups takes turns among all groups
   * afterwards. So a topic that is created again finds each partition in its former group, or in a
   * child of that.
   */
  private static Transition split(
      ClusterView view, ClusterIdentity before, ClusterIdentity larger) {
    int parents = before.dataGroups();
    if (larger.parents() != parents) {
      return new Transition(view, new MetadataResult.Initialized(before));
    }
    ClusterView after = view.with(larger);
    int factor = larger.dataGroups() / parents;
    int[] dealt = new int[parents + 1];
    for (Topic topic : view.topics().stream().filter(one -> !one.internal()).toList()) {
      int first = topic.groupOfPartition().getFirst();
      int firstTurn = dealt[first];
      List<Integer> groups = new ArrayList<>();
      for (int parent : topic.groupOfPartition()) {
        int turn = firstTurn + (first - 1 + groups.size()) / parents;
        groups.add(parent + parents * (turn % factor));
        dealt[parent]++;
      }
      after =
          after.with(
              new Topic(topic.id(), topic.name(), groups, topic.config(), topic.createdAtMs()));
    }
    return new Transition(after, new MetadataResult.Initialized(larger));
  }

  private static Transition createTopic(
      ClusterView view, ClusterIdentity identity, CreateTopic command, long nowMs) {
    Optional<Topic> inTheWay = view.topic(command.name()).or(() -> view.topic(command.id()));
    if (inTheWay.isPresent()) {
      Topic topic = inTheWay.get();
      return new Transition(
          view,
          isSame(topic, command.id(), command.name())
              ? new MetadataResult.TopicCreated(topic)
              : new MetadataResult.TopicExists(topic));
    }
    List<Integer> groups = place(view, identity, command.firstGroup(), 0, command.partitions());
    Topic topic = new Topic(command.id(), command.name(), groups, command.config(), nowMs);
    return new Transition(
        view.with(topic).with(view.counters().placed(command.partitions())),
        new MetadataResult.TopicCreated(topic));
  }

  private static boolean isSame(Topic topic, UUID id, String name) {
    return topic.id().equals(id) && topic.name().equals(name);
  }

  private static Transition finishRestore(ClusterView view, List<UUID> ids) {
    if (ids.stream().anyMatch(id -> view.topic(id).isPresent())) {
      return new Transition(view, new MetadataResult.TopicsRestored());
    }
    List<Topic> topics = ids.stream().flatMap(id -> view.restoring(id).stream()).toList();
    if (topics.isEmpty() || topics.size() < ids.size()) {
      return new Transition(view, new MetadataResult.RestoreAbandoned());
    }
    return restoreTopics(view.withRestoring(List.of()), topics);
  }

  private static Transition restoreTopics(ClusterView view, List<Topic> topics) {
    ClusterView after = view;
    int partitions = 0;
    for (Topic topic : topics) {
      ClusterView soFar = after;
      Optional<Topic> inTheWay = soFar.topic(topic.name()).or(() -> soFar.topic(topic.id()));
      if (inTheWay.isEmpty()) {
        after = after.with(topic);
        partitions += topic.partitions();
      } else if (!isSame(inTheWay.get(), topic.id(), topic.name())) {
        return new Transition(view, new MetadataResult.TopicExists(inTheWay.get()));
      }
    }
    return new Transition(
        after.with(view.counters().placed(partitions)), new MetadataResult.TopicsRestored());
  }

  private static Transition putTopics(ClusterView view, List<Topic> topics) {
    ClusterView after = view;
    for (Topic topic : topics) {
      Optional<Topic> other = after.topic(topic.name()).filter(old -> !old.id().equals(topic.id()));
      after = other.map(after::without).orElse(after).with(topic);
    }
    return new Transition(after, new MetadataResult.TopicsRestored());
  }

  private static Transition replaceQueue(ClusterView view, MetadataCommand.ReplaceQueue command) {
    Optional<Queue> present = view.queue(command.name());
    boolean applies = present.equals(command.before()) || present.equals(command.after());
    return new Transition(
        applies ? view.withQueue(command.name(), command.after()) : view,
        new MetadataResult.QueueReplaced(applies));
  }

  private static Transition alterTopic(
      ClusterView view, ClusterIdentity identity, AlterTopic command) {
    Optional<Topic> found = view.topic(command.id());
    if (found.isEmpty()) {
      return new Transition(view, new MetadataResult.TopicUnknown());
    }
    Topic topic = found.get();
    if (topic.internal()) {
      return new Transition(view, new MetadataResult.TopicInternal(topic));
    }
    int more = command.partitions() - topic.partitions();
    if (more < 0) {
      return new Transition(view, new MetadataResult.PartitionsShrink(topic.partitions()));
    }
    List<Integer> groups = new ArrayList<>(topic.groupOfPartition());
    groups.addAll(
        place(view, identity, command.firstGroup(), topic.partitions(), command.partitions()));
    Topic altered =
        new Topic(topic.id(), topic.name(), groups, command.config(), topic.createdAtMs());
    return new Transition(
        view.with(altered).with(view.counters().placed(more)),
        new MetadataResult.TopicAltered(altered));
  }

  private static Transition deleteTopic(ClusterView view, DeleteTopic command) {
    Optional<Topic> found = view.topic(command.id());
    if (found.isEmpty()) {
      return new Transition(view, new MetadataResult.TopicUnknown());
    }
    Topic topic = found.get();
    return topic.internal()
        ? new Transition(view, new MetadataResult.TopicInternal(topic))
        : new Transition(view.without(topic), new MetadataResult.TopicDeleted(topic));
  }

  private static Transition registerConsumer(
      ClusterView view, ClusterIdentity identity, RegisterConsumer command, long nowMs) {
    ClusterView.Counters counters = view.counters().consumerRegistered();
    long id = identity.idOf(counters.consumersRegistered());
    Consumer consumer = new Consumer(id, command.group().orElse("consumer-" + id), nowMs);
    return new Transition(
        view.with(consumer).with(counters), new MetadataResult.ConsumerRegistered(consumer));
  }

  private static Transition registerProducer(
      ClusterView view, ClusterIdentity identity, RegisterProducer command, long nowMs) {
    ClusterView.Counters counters = view.counters().producerRegistered();
    Producer producer =
        new Producer(identity.idOf(counters.producersRegistered()), command.name(), nowMs);
    return new Transition(
        view.with(producer).with(counters), new MetadataResult.ProducerRegistered(producer));
  }

  /**
   * Reserves ids. The bound is that of {@link SkipIds}, by which a restored cluster leaves out the
   * ids of the old one.
   */
  private static Transition allocateProducerIds(
      ClusterView view, ClusterIdentity identity, int count) {
    long given = view.counters().producersRegistered();
    if (given + count > Integer.MAX_VALUE) {
      return new Transition(view, new MetadataResult.ProducerIdsExhausted());
    }
    return new Transition(
        view.with(view.counters().atLeast(0, given + count)),
        new MetadataResult.ProducerIdsAllocated(identity.idOf(given + 1)));
  }

  /**
   * Returns the data groups of a topic's partitions {@code [from, to)}. Without a first group, the
   * groups take turns over all topics.
   */
  private static List<Integer> place(
      ClusterView view, ClusterIdentity identity, int firstGroup, int from, int to) {
    int groups = identity.dataGroups();
    return firstGroup == Topic.ANY_GROUP
        ? Topic.groupsFrom(
            1 + (int) (view.counters().partitionsPlaced() % groups), to - from, groups)
        : Topic.groupsFrom(firstGroup, to, groups).subList(from, to);
  }

  @Override
  public Capture capture() {
    return new MetadataCapture(view);
  }

  /**
   * A captured view. It is immutable, so no copy is needed; the checkpoint thread makes the bytes.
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
    public void releaseObsoleteFiles() {}
  }

  @Override
  public List<Path> ownedDirectories() {
    return List.of();
  }

  @Override
  public void close() {}
}
