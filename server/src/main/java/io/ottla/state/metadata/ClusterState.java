package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.OptBoolean;
import java.util.List;
import java.util.Optional;

/**
 * A {@link ClusterView} as the checkpoint holds it. Immutable. Every replica has the same state at
 * the same index: topics are ordered by name, consumers and producers by id.
 *
 * @param consumersRegistered the number of consumers ever registered: the last one's counter
 * @param producersRegistered the number of producer ids ever given: the last one's counter
 * @param partitionsPlaced the number of partitions of users' topics that were ever given to a data
 *     group; it decides which group gets the next one
 * @param restoring the topics of the open restore
 * @param queues left out if there are none, as in checkpoints from before there were queues
 */
record ClusterState(
    @JsonProperty("applied_index") long appliedIndex,
    @JsonProperty("identity") Optional<ClusterIdentity> identity,
    @JsonProperty("consumers_registered") long consumersRegistered,
    @JsonProperty("producers_registered") long producersRegistered,
    @JsonProperty("partitions_placed") long partitionsPlaced,
    @JsonProperty("topics") List<Topic> topics,
    @JsonProperty("consumers") List<Consumer> consumers,
    @JsonProperty("producers") List<Producer> producers,
    @JsonProperty("restoring") List<Topic> restoring,
    @JsonProperty("deleted_topics") List<DeletedTopic> deletedTopics,
    @JsonProperty("queues")
        @JacksonInject(value = "none", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<Queue> queues) {}
