package io.ottla.system;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * Reads every partition of a topic from start to end by offset, without joining a consumer group.
 */
public final class TopicReader {
  private TopicReader() {}

  /**
   * Returns the topic's values as strings, by partition and offset.
   *
   * @throws IOException if a request fails or a read makes no progress
   */
  public static Map<Integer, SortedMap<Long, String>> readAll(Api api, String topic)
      throws IOException, InterruptedException {
    Map<Integer, SortedMap<Long, String>> byPartition = new TreeMap<>();
    for (JsonNode partition :
        api.get("/topic/" + topic).expect(200).required("partition_details")) {
      int partitionId = partition.required("partition").asInt();
      SortedMap<Long, String> values = new TreeMap<>();
      long offset = partition.required("start_offset").asLong();
      long endOffset = partition.required("end_offset").asLong();
      while (offset < endOffset) {
        String path = "/events?topic=" + topic + "&partition=" + partitionId + "&offset=" + offset;
        JsonNode response = api.get(path + "&max_events=10000").expect(200);
        for (JsonNode event : response.required("events")) {
          values.put(event.required("offset").asLong(), event.required("value").asString());
        }
        long nextOffset = response.required("next_offset").asLong();
        if (nextOffset <= offset) {
          throw new IOException(
              "read made no progress at partition " + partitionId + " offset " + offset);
        }
        offset = nextOffset;
      }
      byPartition.put(partitionId, values);
    }
    return byPartition;
  }
}
