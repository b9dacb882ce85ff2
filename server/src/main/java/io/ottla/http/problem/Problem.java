package io.ottla.http.problem;

import io.ottla.http.json.JsonBuffer;
import io.ottla.platform.result.Appended;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A problem document (RFC 9457) with the contract's own members. Immutable.
 *
 * @param code a stable name for programs
 * @param detail one sentence for a person
 * @param appended whether events may have been appended; empty if that is not told
 * @param attributes more members, in order: numbers, strings, booleans, lists and maps of them
 */
public record Problem(
    int status,
    String code,
    boolean retriable,
    String detail,
    Optional<Appended> appended,
    Map<String, Object> attributes) {
  /** The answer to requests that come while the server stops. */
  public static final Problem STOPPING =
      new Problem(503, "not_ready", true, "The server is stopping.", Map.of());

  private static final String NOT_APPENDED = ",\"appended\":false";
  private static final String PERHAPS_APPENDED = ",\"appended\":\"unknown\"";
  private static final String RETRY_AFTER = "retry_after_seconds";
  private static final long PATIENT_SECONDS = 60;

  /** The name of an attribute that stays in this process. */
  private static final String OTHER_NODE = "";

  /** Creates a problem that says nothing about appended events. */
  public Problem(
      int status, String code, boolean retriable, String detail, Map<String, Object> attributes) {
    this(status, code, retriable, detail, Optional.empty(), attributes);
  }

  /** Returns a problem without more members, which a retry does not solve. */
  public static Problem of(int status, String code, String detail) {
    return new Problem(status, code, false, detail, Map.of());
  }

  /** Returns the problem for the refusal of a use case. */
  public static Problem of(ServiceError refusal) {
    Map<String, Object> members = new LinkedHashMap<>();
    refusal.attributes().forEach(fact -> add(members, fact));
    return new Problem(
        statusOf(refusal.code()),
        nameOf(refusal.code()),
        refusal.code().retriable(),
        refusal.detail(),
        refusal.appended(),
        members);
  }

  /** Returns the name of a refusal's code in the contract. */
  public static String nameOf(ErrorCode code) {
    return code.name().toLowerCase(Locale.ROOT);
  }

  /** Adds the fact as a member. A new fact does not compile until it has a name. */
  private static void add(Map<String, Object> members, ErrorDetail fact) {
    switch (fact) {
      case ErrorDetail.ForwardToNode other -> members.put(OTHER_NODE, other);
      case ErrorDetail.Field(String name) -> members.put("field", name);
      case ErrorDetail.Index(int index) -> members.put("index", index);
      case ErrorDetail.Id(String id) -> members.put("id", id);
      case ErrorDetail.Candidates(List<String> clusters) -> members.put("candidates", clusters);
      case ErrorDetail.Partition(int partition) -> members.put("partition", partition);
      case ErrorDetail.Protocol(String protocol) -> members.put("protocol", protocol);
      case ErrorDetail.StartOffset(long offset) -> members.put("start_offset", offset);
      case ErrorDetail.EndOffset(long offset) -> members.put("end_offset", offset);
      case ErrorDetail.RetryAfter(int seconds) -> members.put(RETRY_AFTER, seconds);
    }
  }

  /** Returns this problem with one more member. */
  public Problem with(String name, Object value) {
    Map<String, Object> more = new LinkedHashMap<>(attributes);
    more.put(name, value);
    return new Problem(status, code, retriable, detail, appended, more);
  }

  /**
   * Returns this problem with {@code known} as its statement about events, unless it already has
   * one.
   */
  public Problem withAppendedUnlessSaid(Appended known) {
    return appended.isPresent()
        ? this
        : new Problem(status, code, retriable, detail, Optional.of(known), attributes);
  }

  /** Returns whether events of the request are committed, or may be, although it failed. */
  public boolean mayHaveAppended() {
    return appended.equals(Optional.of(Appended.UNKNOWN))
        || (attributes.get("count") instanceof Number count && count.longValue() > 0);
  }

  /** The number of seconds in {@code Retry-After}; 0 if this header is not sent. */
  public long retryAfterSeconds() {
    if (attributes.get(RETRY_AFTER) instanceof Number seconds) {
      return Math.max(1, seconds.longValue());
    }
    return switch (status) {
      case 503 -> 1;
      case 429 -> retriable ? 1 : PATIENT_SECONDS;
      default -> 0;
    };
  }

  /** Returns the problem as a JSON document. */
  public JsonBuffer toJson() {
    JsonBuffer out = new JsonBuffer(256);
    out.raw("{\"type\":").string("urn:ottla:problem:" + code);
    out.raw(",\"title\":").string(title());
    out.raw(",\"status\":").number(status);
    out.raw(",\"detail\":").string(detail);
    out.raw(",\"code\":").string(code);
    out.raw(retriable ? ",\"retriable\":true" : ",\"retriable\":false");
    attributes.forEach(
        (name, value) -> {
          if (!name.equals(OTHER_NODE)) {
            out.raw(',').string(name).raw(':');
            write(out, value);
          }
        });
    appended.ifPresent(known -> out.raw(known == Appended.NO ? NOT_APPENDED : PERHAPS_APPENDED));
    return out.raw('}');
  }

  /** Returns the node that must answer in place of this problem. */
  public Optional<ErrorDetail.ForwardToNode> otherNode() {
    return Optional.ofNullable((ErrorDetail.ForwardToNode) attributes.get(OTHER_NODE));
  }

  private String title() {
    String words = code.replace('_', ' ');
    return words.isEmpty() ? words : Character.toUpperCase(words.charAt(0)) + words.substring(1);
  }

  private static void write(JsonBuffer out, Object value) {
    switch (value) {
      case null -> out.raw("null");
      case Double number -> out.number(number);
      case Number number -> out.number(number.longValue());
      case Boolean truth -> out.raw(truth ? "true" : "false");
      case List<?> elements -> {
        out.raw('[');
        for (int i = 0; i < elements.size(); i++) {
          if (i > 0) {
            out.raw(',');
          }
          write(out, elements.get(i));
        }
        out.raw(']');
      }
      case Map<?, ?> members -> {
        String comma = "{";
        for (Map.Entry<?, ?> member : members.entrySet()) {
          out.raw(comma).string(String.valueOf(member.getKey())).raw(':');
          write(out, member.getValue());
          comma = ",";
        }
        out.raw(members.isEmpty() ? "{}" : "}");
      }
      default -> out.string(value.toString());
    }
  }

  /** Returns the status of a refusal. A new code does not compile until it has a status. */
  static int statusOf(ErrorCode code) {
    return switch (code) {
      case INVALID_REQUEST, CLUSTER_REQUIRED -> 400;
      case INTERNAL_TOPIC, FORBIDDEN -> 403;
      case CLUSTER_NOT_FOUND,
          BROKER_NOT_FOUND,
          NODE_NOT_FOUND,
          TOPIC_NOT_FOUND,
          CONSUMER_NOT_FOUND,
          TRANSACTION_NOT_FOUND,
          QUEUE_NOT_FOUND,
          GROUP_NOT_FOUND ->
          404;
      case CLUSTER_EXISTS,
          LOG_DIRECTORY_IN_USE,
          PORT_IN_USE,
          BROKER_FAILED,
          NODE_IN_USE,
          TOPIC_EXISTS,
          QUEUE_EXISTS,
          GROUP_ACTIVE,
          GROUP_PROTOCOL,
          NOT_ASSIGNED,
          ALREADY_COMMITTED,
          LEASE_LOST,
          POSITION_LOST,
          POLL_SUPERSEDED,
          UNKNOWN_PRODUCER,
          PRODUCER_EXPIRED,
          SEQUENCE_REUSED,
          SEQUENCE_TOO_OLD ->
          409;
      case OFFSET_OUT_OF_RANGE -> 410;
      case RECORD_TOO_LARGE, BATCH_TOO_LARGE -> 413;
      case ASSIGNMENT_TOO_LARGE,
          COMPRESSION_UNAVAILABLE,
          PARTITIONS_CANNOT_SHRINK,
          PARTITION_OUT_OF_RANGE,
          NOT_ENOUGH_NODES,
          KEY_REQUIRED,
          ID_REUSED,
          TOPIC_COMPACTED,
          OFFSET_BEYOND_END,
          DAMAGED_BACKUP ->
          422;
      case TOO_MANY_CLUSTERS,
          TOO_MANY_CONSUMERS,
          TOO_MANY_GROUPS,
          TOO_MANY_PARTITIONS,
          TOO_MANY_PRODUCERS,
          TOO_MANY_QUEUES,
          TOO_MANY_DELAYED,
          BACKUP_RUNNING ->
          429;
      case DAMAGED_RECORD, CLUSTER_DAMAGED -> 500;
      case NOT_COMMITTED, NO_LEADER, OVERLOADED, COORDINATOR_CHANGED, NOT_READY -> 503;
      case DISK_FULL -> 507;
    };
  }
}
