package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The offsets of a consumer group. Immutable.
 *
 * @param group the group name
 * @param partitions the offsets and lag of each partition of the requested topics
 * @param json the JSON returned by the server
 */
@Experimental
public record GroupOffsets(String group, List<PartitionProgress> partitions, String json) {
  static GroupOffsets of(Fields fields) {
    return new GroupOffsets(
        fields.text("group"), fields.objects("partitions", PartitionProgress::of), fields.json());
  }
}
