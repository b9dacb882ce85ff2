package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;

/**
 * An endpoint at which a provider posts into a topic. Its counts start when the nodes start.
 * Immutable.
 *
 * @param name the name, unique within its cluster
 * @param cluster the cluster name
 * @param topic the topic that receives the events
 * @param path the path and query to append to the server's public URL
 * @param verification how requests are authenticated
 * @param accepted the number of accepted requests
 * @param repeatedCount the number of requests that were duplicates
 * @param rejected the number of rejected requests
 * @param recentRejections the latest rejections, newest first
 * @param json the JSON document that the server returned
 */
@Experimental
public record IncomingWebhookDescription(
    String name,
    String cluster,
    String topic,
    String path,
    String verification,
    long accepted,
    long repeatedCount,
    long rejected,
    List<Rejection> recentRejections,
    String json) {

  /**
   * A rejected request. Immutable.
   *
   * @param at the time of the request
   * @param status the HTTP status
   * @param code the error code
   * @param detail the explanation
   */
  public record Rejection(Instant at, int status, String code, String detail) {
    static Rejection of(Fields fields) {
      return new Rejection(
          fields.instant("at"),
          fields.integer("status"),
          fields.text("code"),
          fields.text("detail"));
    }
  }

  static IncomingWebhookDescription of(Fields fields) {
    return new IncomingWebhookDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.text("topic"),
        fields.text("path"),
        fields.text("verification"),
        fields.number("accepted"),
        fields.number("repeated_count"),
        fields.number("rejected"),
        fields.objects("recent_rejections", Rejection::of),
        fields.json());
  }
}
