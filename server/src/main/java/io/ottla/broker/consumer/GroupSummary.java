package io.ottla.broker.consumer;

import io.ottla.broker.consumer.GroupDescription.Summary;
import java.util.List;
import java.util.OptionalLong;

/**
 * A consumer group with the sum of its progress. Immutable.
 *
 * @param topics the names of the topics that its members read, and of those in which it has a
 *     commit, in order
 * @param lag the number of their events that the group has not committed; empty if a partition
 *     cannot be asked now
 */
public record GroupSummary(Summary summary, List<String> topics, OptionalLong lag) {}
