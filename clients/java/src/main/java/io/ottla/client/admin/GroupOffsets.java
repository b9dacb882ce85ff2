package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The progress of a consumer group. Immutable.
 *
 * @param group the group's name
 * @param partitions the progress in each partition of the requested topics
 * @param json the server's own document
 */
public record GroupOffsets(String group, List<PartitionProgress> partitions, String json) {
  static GroupOffsets of(Fields fields) {
    return new GroupOffsets(
        fields.text("group"), fields.objects("partitions", PartitionProgress::of), fields.json());
  }
}
