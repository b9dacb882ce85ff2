package io.ottla.cluster.runtime;

import io.ottla.cluster.serving.listener.KafkaPorts;
import java.util.OptionalInt;

/**
 * The parameters of a new cluster. The caller has validated all of them except the log directory.
 *
 * @param originalNumber the cluster's number in the backup, if it is being restored
 * @param kafkaPort the requested Kafka port setting, as defined by {@link KafkaPorts}; empty for
 *     the default
 */
public record ClusterSpec(
    String name,
    int brokers,
    String logDirectory,
    int partitions,
    double retentionHours,
    OptionalInt originalNumber,
    OptionalInt kafkaPort) {}
