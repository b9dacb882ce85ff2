package io.ottla.state.group;

import io.ottla.state.group.model.Member;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The {@code metadata} field of a member record in the Kafka consumer protocol. Immutable.
 *
 * <pre>{@code
 * {"client_id":"app-1","host":"/127.0.0.1","instance_id":"a",
 *  ["assignor":"range",]"rebalance_timeout_ms":300000,"away":false}
 * }</pre>
 *
 * <p>A member with a pattern subscription also has {@code "pattern":"orders.*","names":["stock"]}.
 * Its subscription then lists those names plus the topics that last matched the pattern.
 *
 * @param host the client's address, for display only
 * @param instanceId the {@code group.instance.id} of a static member, which is stable across
 *     restarts
 * @param rebalanceTimeoutMs the maximum time the member may take to release revoked partitions
 * @param leftTemporarily whether a static member has left and is expected to rejoin
 * @param pattern the subscribed topic pattern, or {@code ""} if there is none
 * @param explicitTopics the topics subscribed to by name in addition to the pattern; empty if there
 *     is no pattern
 * @param assignor the assignor that the member has chosen, if any
 */
public record ConsumerMetadata(
    String clientId,
    String host,
    Optional<String> instanceId,
    long rebalanceTimeoutMs,
    boolean leftTemporarily,
    String pattern,
    List<String> explicitTopics,
    Optional<ServerAssignor> assignor) {
  private static final JsonMapper JSON = new JsonMapper();

  /** Creates the metadata of a member without a pattern subscription or an assignor. */
  public ConsumerMetadata(
      String clientId,
      String host,
      Optional<String> instanceId,
      long rebalanceTimeoutMs,
      boolean leftTemporarily) {
    this(
        clientId,
        host,
        instanceId,
        rebalanceTimeoutMs,
        leftTemporarily,
        "",
        List.of(),
        Optional.empty());
  }

  /** Parses the metadata of a member. */
  public static ConsumerMetadata of(Member member) {
    JsonNode node = JSON.readTree(member.metadata());
    return new ConsumerMetadata(
        node.path("client_id").stringValue(""),
        node.path("host").stringValue(""),
        Optional.ofNullable(node.path("instance_id").stringValue(null)),
        node.path("rebalance_timeout_ms").longValue(0),
        node.path("away").booleanValue(false),
        node.path("pattern").stringValue(""),
        node.path("names").valueStream().map(JsonNode::stringValue).toList(),
        ServerAssignor.named(node.path("assignor").stringValue("")));
  }

  /** Returns the topics that the member subscribed to by name rather than by pattern. */
  public static List<String> explicitTopicsOf(Member member) {
    ConsumerMetadata metadata = of(member);
    List<String> subscribedTopics = member.subscription().topics();
    return metadata.pattern.isEmpty()
        ? subscribedTopics
        : subscribedTopics.stream()
            .filter(new HashSet<>(metadata.explicitTopics)::contains)
            .toList();
  }

  ConsumerMetadata withPattern(String newPattern, List<String> topics) {
    List<String> sortedTopics =
        newPattern.isEmpty() ? List.of() : topics.stream().sorted().distinct().toList();
    return new ConsumerMetadata(
        clientId,
        host,
        instanceId,
        rebalanceTimeoutMs,
        leftTemporarily,
        newPattern,
        sortedTopics,
        assignor);
  }

  ConsumerMetadata withLeftTemporarily(boolean hasLeft) {
    return new ConsumerMetadata(
        clientId, host, instanceId, rebalanceTimeoutMs, hasLeft, pattern, explicitTopics, assignor);
  }

  /** Returns a copy with the given assignor, or with the same one if none is given. */
  public ConsumerMetadata withAssignor(Optional<ServerAssignor> chosen) {
    return new ConsumerMetadata(
        clientId,
        host,
        instanceId,
        rebalanceTimeoutMs,
        leftTemporarily,
        pattern,
        explicitTopics,
        chosen.or(() -> assignor));
  }

  String toJson() {
    ObjectNode node = JSON.createObjectNode().put("client_id", clientId).put("host", host);
    instanceId.ifPresent(instance -> node.put("instance_id", instance));
    assignor.ifPresent(chosen -> node.put("assignor", chosen.kafkaName()));
    if (!pattern.isEmpty()) {
      explicitTopics.forEach(node.put("pattern", pattern).putArray("names")::add);
    }
    return node.put("rebalance_timeout_ms", rebalanceTimeoutMs)
        .put("away", leftTemporarily)
        .toString();
  }
}
