package io.ottla.service.admin.backup;

import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;

/**
 * Consecutive offsets of a partition, as they are shown to an operator. Immutable.
 *
 * @param topic the name, or the id if the topic has been deleted
 * @param lastOffset inclusive
 */
public record EventRange(String topic, int partition, long firstOffset, long lastOffset) {
  static EventRange of(OffsetRange range, ClusterView view) {
    return new EventRange(
        view.topic(range.topicId()).map(Topic::name).orElse(range.topicId().toString()),
        range.partition(),
        range.firstOffset(),
        range.nextOffset() - 1);
  }
}
