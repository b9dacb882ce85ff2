package io.ottla.client.admin;

import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The offsets that are committed now. Immutable.
 *
 * @param group the group's name
 * @param offsets the next offset to read, for each partition that the commit concerned
 * @param json the server's own document
 */
public record CommittedOffsets(String group, Map<TopicPartition, Long> offsets, String json) {
  static CommittedOffsets of(Fields fields) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    for (Fields one : fields.objects("committed", one -> one)) {
      offsets.put(one.partition(), one.number("offset"));
    }
    return new CommittedOffsets(
        fields.text("group"), Collections.unmodifiableMap(offsets), fields.json());
  }
}
