package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages the schema registry of a cluster, as described in {@code docs/events/schemas.md}.
 * Obtained from {@link OttlaAdmin#schemas}, whose rules for timeouts and errors apply to each
 * request. Thread-safe.
 */
@Experimental
public final class Schemas {
  private final Transport transport;
  private final String cluster;

  /**
   * A value that has failed validation. Immutable.
   *
   * @param at when it was rejected
   * @param protocol {@code http} or {@code kafka}
   * @param principal the identity of its producer; null unless the caller is an operator
   * @param detail the reason, which does not quote the value
   * @param json the JSON returned by the server
   */
  public record Rejection(
      Instant at, String protocol, @Nullable String principal, String detail, String json) {
    static Rejection of(Fields fields) {
      return new Rejection(
          fields.instant("at"),
          fields.text("protocol"),
          fields.optionalText("principal"),
          fields.text("detail"),
          fields.json());
    }
  }

  Schemas(Transport transport, String cluster) {
    this.transport = transport;
    this.cluster = cluster;
  }

  /**
   * Adds a version to a subject, unless it already has this schema.
   *
   * @param subject the subject name, which is {@code TOPIC-value} for the values of a topic
   * @param schema the schema
   * @return the new or existing version
   */
  public SchemaVersion register(String subject, Schema schema) {
    Fields registered =
        Fields.of(send(schema.addTo(Request.post(path("subjects", subject, "versions")))));
    return describe(subject, registered.integer("version"));
  }

  /**
   * {@return why the subject's compatibility level would reject a schema; empty if it would not}
   *
   * @param subject the subject name
   * @param schema the schema, which is not registered
   */
  public List<String> findIncompatibilities(String subject, Schema schema) {
    Request request = Request.post(path("compatibility", "subjects", subject, "versions"));
    return Fields.of(send(schema.addTo(request.query("verbose", true))))
        .require("messages")
        .texts("messages");
  }

  /** {@return the latest version of each subject} */
  public List<SchemaVersion> list() {
    Response response = send(Request.get(path("schemas")).query("latestOnly", true));
    return Fields.ofArray("schemas", response).objects("schemas", SchemaVersion::of);
  }

  /**
   * {@return the version numbers of a subject, in ascending order}
   *
   * @param subject the subject name
   */
  public List<Integer> versions(String subject) {
    return Fields.ofArray("versions", send(Request.get(path("subjects", subject, "versions"))))
        .integers("versions");
  }

  /**
   * {@return a version of a subject}
   *
   * @param subject the subject name
   * @param version the version number; null for the latest
   */
  public SchemaVersion describe(String subject, @Nullable Integer version) {
    String[] path = path("subjects", subject, "versions", Objects.toString(version, "latest"));
    return SchemaVersion.of(Fields.of(send(Request.get(path))));
  }

  /**
   * {@return the compatibility level in force, such as {@code BACKWARD}}
   *
   * @param subject the subject name; null for the default of all subjects
   */
  public String compatibility(@Nullable String subject) {
    return Fields.of(send(Request.get(configPath(subject)).query("defaultToGlobal", true)))
        .text("compatibilityLevel");
  }

  /**
   * Sets the compatibility level for future versions.
   *
   * @param subject the subject name; null for the default of all subjects
   * @param level a level such as {@code BACKWARD}
   */
  public void setCompatibility(@Nullable String subject, String level) {
    Fields.of(send(Request.put(configPath(subject)).field("compatibility", level)))
        .require("compatibility");
  }

  /**
   * Deletes a subject or one of its versions.
   *
   * @param subject the subject name
   * @param version the version number; null for all
   * @param permanent false for a soft deletion, after which stored events can still be decoded. It
   *     must precede a permanent one
   */
  public void delete(String subject, @Nullable Integer version, boolean permanent) {
    String[] path =
        version == null
            ? path("subjects", subject)
            : path("subjects", subject, "versions", version.toString());
    Object deleted = send(Request.delete(path).query("permanent", permanent)).parse();
    if (!(deleted instanceof Long || deleted instanceof List)) {
      throw Response.malformed("The response does not list the deleted versions.", null);
    }
  }

  /**
   * Copies all subjects and compatibility levels of another registry, and keeps their ids and
   * version numbers. Other registrations fail meanwhile. Safe to repeat after a failure.
   *
   * @param source the URL and credentials of a registry with Confluent's REST API
   * @return the number of versions in the source, including soft-deleted ones
   */
  public int importFrom(ServerAddress source) {
    try (Transport sourceTransport = new Transport(source)) {
      return new SchemaImport(sourceTransport, this).run();
    }
  }

  /**
   * {@return the latest values that a topic has rejected, newest first}
   *
   * @param topic the topic name
   */
  public List<Rejection> rejections(String topic) {
    return Fields.of(send(Request.get("topic", topic, "rejections").query("cluster", cluster)))
        .require("rejections")
        .objects("rejections", Rejection::of);
  }

  private String[] configPath(@Nullable String subject) {
    return subject == null ? path("config") : path("config", subject);
  }

  String[] path(String... segments) {
    List<String> path = new ArrayList<>(List.of("registry", cluster));
    path.addAll(List.of(segments));
    return path.toArray(String[]::new);
  }

  Response send(Request request) {
    return transport.call(request.timeout(ClusterClient.TIMEOUT), Function.identity());
  }
}
