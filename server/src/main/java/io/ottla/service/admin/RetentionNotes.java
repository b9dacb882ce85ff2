package io.ottla.service.admin;

import io.ottla.platform.disk.ByteSizes;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TopicConfig;
import java.util.Optional;

/** Explains why a topic is larger than its size limit. Stateless. */
public final class RetentionNotes {
  private RetentionNotes() {}

  /** Returns an explanation in whole sentences, or empty if no partition exceeds the limit. */
  public static Optional<String> of(TopicDescription topic) {
    long largestBytes =
        topic.partitions().stream()
            .flatMap(partition -> partition.replicaDetails().stream())
            .mapToLong(ReplicaDescription::sizeBytes)
            .max()
            .orElse(0);
    TopicConfig config = topic.config();
    if (config.retentionBytes() < 0 || largestBytes <= config.retentionBytes()) {
      return Optional.empty();
    }
    String excess =
        "The largest partition holds %s, although the size limit is %s. "
            .formatted(ByteSizes.format(largestBytes), ByteSizes.format(config.retentionBytes()));
    if (config.cleanupPolicy() == CleanupPolicy.COMPACT) {
      return Optional.of(excess + "The limit does not apply to a topic that is only compacted.");
    }
    return Optional.of(
        excess
            + ("The limit deletes only whole segments, of up to %s, and never the newest or one"
                    + " without which the partition would be below the limit. It also waits for"
                    + " the jobs of queues and webhooks. To free the space now, delete the topic's"
                    + " events.")
                .formatted(ByteSizes.format(config.segmentBytes())));
  }
}
