package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.schema.SchemaRegistry;
import java.util.List;
import java.util.Optional;

/**
 * The serializable representation of a {@link ClusterView}, as stored in a checkpoint. Immutable.
 *
 * <p>Topics are sorted by name, and consumers and producers by id, so all replicas have identical
 * state at the same index.
 *
 * @param consumersRegistered the number of consumer ids allocated so far, which is the counter
 *     value of the latest
 * @param producersRegistered the number of producer ids allocated so far, which is the counter
 *     value of the latest
 * @param partitionsPlaced the number of user topic partitions ever assigned to a data group; the
 *     cursor for round-robin placement
 * @param restoringTopics the topics of the restore in progress
 * @param queues omitted from the JSON if empty, for compatibility with checkpoints that predate
 *     queues
 * @param rejectedTopics sorted by name, and omitted from the JSON if empty
 * @param phase empty for a permanent cluster
 * @param incomingWebhooks sorted by name, and omitted from the JSON if empty
 * @param backupWriters empty if the cluster has never had a bucket
 * @param schemas empty until the schema registry is first changed
 */
record ClusterState(
    @JsonProperty("applied_index") long appliedIndex,
    @JsonProperty("identity") Optional<ClusterIdentity> identity,
    @JsonProperty("limits") StateLimits limits,
    @JsonProperty("consumers_registered") long consumersRegistered,
    @JsonProperty("producers_registered") long producersRegistered,
    @JsonProperty("partitions_placed") long partitionsPlaced,
    @JsonProperty("topics") List<Topic> topics,
    @JsonProperty("consumers") List<Consumer> consumers,
    @JsonProperty("producers") List<Producer> producers,
    @JsonProperty("restoring_topics") List<Topic> restoringTopics,
    @JsonProperty("deleted_topics") List<DeletedTopic> deletedTopics,
    @JsonProperty("queues")
        @JacksonInject(value = "queues", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<Queue> queues,
    @JsonProperty("rejected_topics")
        @JacksonInject(value = "rejectedTopics", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<RejectedTopic> rejectedTopics,
    @JsonProperty("phase")
        @JacksonInject(value = "phase", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_ABSENT)
        Optional<ClusterPhase> phase,
    @JsonProperty("incoming_webhooks")
        @JacksonInject(value = "incomingWebhooks", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<IncomingWebhook> incomingWebhooks,
    @JsonProperty("backup_writers")
        @JacksonInject(value = "backupWriters", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_ABSENT)
        Optional<BackupWriters> backupWriters,
    @JsonProperty("schemas")
        @JacksonInject(value = "schemas", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_ABSENT)
        Optional<SchemaRegistry.Snapshot> schemas) {}
