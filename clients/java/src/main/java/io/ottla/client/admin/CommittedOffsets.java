package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The result of an offset commit or reset. Immutable.
 *
 * @param group the group name
 * @param offsets the committed offset (the next offset to read) of each affected partition
 * @param json the JSON returned by the server
 */
@Experimental
public record CommittedOffsets(String group, Map<TopicPartition, Long> offsets, String json) {
  static CommittedOffsets of(Fields fields) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    for (Fields row : fields.objects("committed")) {
      offsets.put(row.partition(), row.number("offset"));
    }
    return new CommittedOffsets(
        fields.text("group"), Collections.unmodifiableMap(offsets), fields.json());
  }
}
