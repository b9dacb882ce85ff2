package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A change of a cluster's desired state, as the metadata group replicates it. Immutable. The
 * constructors throw {@code IllegalArgumentException} for errors that only a caller's bug can
 * cause, such as an invalid name or range. Errors that depend on the state are reported as a {@link
 * MetadataResult}.
 *
 * <p>A check may be loosened later but never tightened: commands in the journal must stay readable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
public sealed interface MetadataCommand {
  /**
   * Gives the cluster its identity and creates {@link Names#CONSUMER_OFFSETS}, with one partition
   * per data group. Only the first such command counts; repeating it is harmless.
   */
  @JsonTypeName("initialize_cluster")
  record InitializeCluster(@JsonProperty("identity") ClusterIdentity identity)
      implements MetadataCommand {
    public InitializeCluster {
      Objects.requireNonNull(identity, "identity");
    }
  }

  /**
   * Creates a topic; its partitions go to the data groups in turn.
   *
   * @param id a fresh id, made by the caller; a command with the same id and name repeats the same
   *     creation
   * @param firstGroup the data group of partition 0, which is {@link ClusterView#firstGroupOf} the
   *     name
   */
  @JsonTypeName("create_topic")
  record CreateTopic(
      @JsonProperty("id") UUID id,
      @JsonProperty("name") String name,
      @JsonProperty("partitions") int partitions,
      @JsonProperty("config") TopicConfig config,
      @JsonProperty("first_group") int firstGroup)
      implements MetadataCommand {
    /** Creates the command for a name that is new. */
    public CreateTopic(UUID id, String name, int partitions, TopicConfig config) {
      this(id, name, partitions, config, Topic.ANY_GROUP);
    }

    public CreateTopic {
      Arguments.check("first group", firstGroup, Topic.ANY_GROUP, Short.MAX_VALUE);
      Objects.requireNonNull(id, "id");
      config.check();
      Arguments.check("partitions", partitions, 1, Topic.MAX_PARTITIONS);
      if (!Names.isTopicName(name) || Names.isInternal(name)) {
        throw new IllegalArgumentException("not the name of a user's topic: " + name);
      }
    }
  }

  /**
   * Gives a topic another configuration and perhaps more partitions.
   *
   * @param partitions the new number of partitions, at least the current number
   * @param firstGroup the data group of partition 0, from which those of the new partitions follow
   */
  @JsonTypeName("alter_topic")
  record AlterTopic(
      @JsonProperty("id") UUID id,
      @JsonProperty("config") TopicConfig config,
      @JsonProperty("partitions") int partitions,
      @JsonProperty("first_group") int firstGroup)
      implements MetadataCommand {
    /** Creates a command that leaves the groups of new partitions to the cluster. */
    public AlterTopic(UUID id, TopicConfig config, int partitions) {
      this(id, config, partitions, Topic.ANY_GROUP);
    }

    public AlterTopic {
      Arguments.check("first group", firstGroup, Topic.ANY_GROUP, Short.MAX_VALUE);
      Objects.requireNonNull(id, "id");
      config.check();
      Arguments.check("partitions", partitions, 1, Topic.MAX_PARTITIONS);
    }
  }

  /** Deletes a topic. */
  @JsonTypeName("delete_topic")
  record DeleteTopic(@JsonProperty("id") UUID id) implements MetadataCommand {
    public DeleteTopic {
      Objects.requireNonNull(id, "id");
    }
  }

  /**
   * Registers a consumer, always a new one.
   *
   * @param group the consumer group; if empty, the consumer gets a group of its own, {@code
   *     consumer-<id>}
   */
  @JsonTypeName("register_consumer")
  record RegisterConsumer(@JsonProperty("group") Optional<String> group)
      implements MetadataCommand {
    public RegisterConsumer {
      if (group.isPresent() && !Names.isLabel(group.get())) {
        throw new IllegalArgumentException("not a group name");
      }
    }
  }

  /** Forgets a consumer. An unknown consumer is no error. */
  @JsonTypeName("forget_consumer")
  record ForgetConsumer(@JsonProperty("id") long id) implements MetadataCommand {}

  /**
   * Registers a producer, always a new one.
   *
   * @param name a label
   */
  @JsonTypeName("register_producer")
  record RegisterProducer(@JsonProperty("name") String name) implements MetadataCommand {
    public RegisterProducer {
      if (!Names.isLabel(name)) {
        throw new IllegalArgumentException("not a producer name");
      }
    }
  }

  /**
   * Reserves ids for Kafka producers. They come from the same counter as those of registered
   * producers, so an id is never given twice. The metadata remembers nothing else of them.
   *
   * @param count the number of ids, from 1 to {@link #MOST}
   */
  @JsonTypeName("allocate_producer_ids")
  record AllocateProducerIds(@JsonProperty("count") int count) implements MetadataCommand {
    /** The most ids of one command. */
    public static final int MOST = 1_000;

    public AllocateProducerIds {
      Arguments.check("producer ids", count, 1, MOST);
    }
  }

  /** Forgets producers that were idle for too long. An unknown producer is no error. */
  @JsonTypeName("expire_producers")
  record ExpireProducers(@JsonProperty("ids") List<Long> ids) implements MetadataCommand {
    public ExpireProducers {
      ids = List.copyOf(ids);
    }
  }

  /**
   * Announces the topics of a restore, before the data groups get their partitions. They are in
   * {@link ClusterView#restoring} from then on. A restore that is still open is abandoned.
   *
   * @param topics topics with fresh ids; the caller has chosen their data groups
   */
  @JsonTypeName("begin_restore")
  record BeginRestore(@JsonProperty("topics") List<Topic> topics) implements MetadataCommand {
    public BeginRestore {
      topics = List.copyOf(topics);
      for (Topic topic : topics) {
        if (topic.internal()) {
          throw new IllegalArgumentException("not the name of a user's topic: " + topic.name());
        }
      }
    }
  }

  /**
   * Makes these topics of the open restore visible, all together or none, and ends the restore. It
   * is refused if the restore was abandoned. Repeating it is harmless.
   */
  @JsonTypeName("finish_restore")
  record FinishRestore(@JsonProperty("topic_ids") List<UUID> topicIds) implements MetadataCommand {
    public FinishRestore {
      topicIds = List.copyOf(topicIds);
    }
  }

  /** Ends the restore that has this topic, so that none of its topics can become visible. */
  @JsonTypeName("abandon_restore")
  record AbandonRestore(@JsonProperty("topic_id") UUID topicId) implements MetadataCommand {
    public AbandonRestore {
      Objects.requireNonNull(topicId, "topicId");
    }
  }

  /**
   * Makes the topics fit the data groups after a recovery by hand. Each topic takes the place of
   * the one that has its name. Its id must not belong to a topic of another name.
   */
  @JsonTypeName("put_topics")
  record PutTopics(@JsonProperty("topics") List<Topic> topics) implements MetadataCommand {
    public PutTopics {
      topics = List.copyOf(topics);
      if (topics.stream().anyMatch(Topic::internal)) {
        throw new IllegalArgumentException("not only topics of users");
      }
    }
  }

  /**
   * Leaves out ids that another cluster, or lost entries, may have given. Lower numbers than the
   * present ones change nothing.
   *
   * @param consumers the number of consumer ids that count as given
   * @param producers the number of producer ids that count as given
   */
  @JsonTypeName("skip_ids")
  record SkipIds(
      @JsonProperty("consumers") long consumers, @JsonProperty("producers") long producers)
      implements MetadataCommand {
    public SkipIds {
      Arguments.check("consumer ids", consumers, 0, Integer.MAX_VALUE);
      Arguments.check("producer ids", producers, 0, Integer.MAX_VALUE);
    }
  }

  /**
   * Creates, changes or deletes the queue of this name, if it still is as it was {@code before}.
   */
  @JsonTypeName("replace_queue")
  record ReplaceQueue(
      @JsonProperty("name") String name,
      @JsonProperty("before") Optional<Queue> before,
      @JsonProperty("after") Optional<Queue> after)
      implements MetadataCommand {}

  /**
   * Gives the cluster its identity after the next split, and deals the partitions of each data
   * group among it and its children. Repeating it is harmless.
   */
  @JsonTypeName("split_cells")
  record SplitCells(@JsonProperty("identity") ClusterIdentity identity)
      implements MetadataCommand {}
}
