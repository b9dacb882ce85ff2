package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;

/**
 * A topic used by the demo, and the client for accessing it. Immutable; {@code api} is thread-safe.
 */
record Target(RetryingApi api, String cluster, String topic) {
  void createTopic(int partitions) throws IOException, InterruptedException {
    var request =
        Api.object().put("name", topic).put("cluster", cluster).put("partitions", partitions);
    api.create("/topic", request);
  }

  /**
   * Returns the endpoint with query parameters for the cluster and topic. Callers may append more.
   */
  String path(String endpoint) {
    return endpoint + "?cluster=" + cluster + "&topic=" + topic;
  }

  String topicPath() {
    return "/topic/" + topic + "?cluster=" + cluster;
  }

  String clusterPath() {
    return "/cluster/" + cluster;
  }
}
