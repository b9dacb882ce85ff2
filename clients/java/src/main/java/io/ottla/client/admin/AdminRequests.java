package io.ottla.client.admin;

import io.ottla.client.wire.Request;
import org.jspecify.annotations.Nullable;

/** The requests that several methods of {@link OttlaAdmin} start from. */
final class AdminRequests {
  private AdminRequests() {}

  static Request broker(String cluster, int broker, String action) {
    return Request.post("cluster", cluster, "brokers", Integer.toString(broker), action);
  }

  static Request deletion(
      @Nullable String cluster, String topic, @Nullable Integer partition, boolean force) {
    return Request.delete("topic", topic, "events")
        .query("cluster", cluster)
        .query("partition", partition)
        .query("force", force ? true : null);
  }

  static Request reset(@Nullable String cluster, String group, String topic) {
    return Request.post("offset")
        .field("cluster", cluster)
        .field("group", group)
        .field("topic", topic);
  }
}
