package io.ottla.state.group;

import io.ottla.state.group.model.Member;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The field {@code metadata} in the records of members of Kafka's consumer protocol. Immutable.
 *
 * <pre>{@code
 * {"client_id":"app-1","host":"/127.0.0.1","instance_id":"a","rebalance_timeout_ms":300000,"away":false}
 * }</pre>
 *
 * A member with a pattern also has {@code "pattern":"orders.*","names":["stock"]}. Its subscription
 * then has these names and the pattern's last matches.
 *
 * @param host the client's address, for people
 * @param instanceId the name that a static member keeps when it is restarted
 * @param rebalanceTimeoutMs the time that the member may take to let go of partitions
 * @param isAway whether a static member has said that it will come back
 * @param pattern the pattern of topics that the member reads; {@code ""} if it has none
 * @param names the topics that it reads beside its pattern; none if it has no pattern
 */
public record ConsumerMetadata(
    String clientId,
    String host,
    Optional<String> instanceId,
    long rebalanceTimeoutMs,
    boolean isAway,
    String pattern,
    List<String> names) {
  private static final JsonMapper JSON = new JsonMapper();

  /** Creates the metadata of a member without a pattern. */
  public ConsumerMetadata(
      String clientId,
      String host,
      Optional<String> instanceId,
      long rebalanceTimeoutMs,
      boolean isAway) {
    this(clientId, host, instanceId, rebalanceTimeoutMs, isAway, "", List.of());
  }

  /** Returns the metadata of a member. */
  public static ConsumerMetadata of(Member member) {
    JsonNode node = JSON.readTree(member.metadata());
    return new ConsumerMetadata(
        node.path("client_id").stringValue(""),
        node.path("host").stringValue(""),
        Optional.ofNullable(node.path("instance_id").stringValue(null)),
        node.path("rebalance_timeout_ms").longValue(0),
        node.path("away").booleanValue(false),
        node.path("pattern").stringValue(""),
        node.path("names").valueStream().map(JsonNode::stringValue).toList());
  }

  /** Returns the topics of a member's subscription that it has asked for by name. */
  public static List<String> namedTopics(Member member) {
    ConsumerMetadata metadata = of(member);
    List<String> all = member.subscription().topics();
    return metadata.pattern.isEmpty()
        ? all
        : all.stream().filter(Set.copyOf(metadata.names)::contains).toList();
  }

  ConsumerMetadata reading(String newPattern, List<String> named) {
    List<String> beside =
        newPattern.isEmpty() ? List.of() : named.stream().sorted().distinct().toList();
    return new ConsumerMetadata(
        clientId, host, instanceId, rebalanceTimeoutMs, isAway, newPattern, beside);
  }

  ConsumerMetadata away(boolean goesAway) {
    return new ConsumerMetadata(
        clientId, host, instanceId, rebalanceTimeoutMs, goesAway, pattern, names);
  }

  String toJson() {
    ObjectNode node = JSON.createObjectNode().put("client_id", clientId).put("host", host);
    instanceId.ifPresent(instance -> node.put("instance_id", instance));
    if (!pattern.isEmpty()) {
      names.forEach(node.put("pattern", pattern).putArray("names")::add);
    }
    return node.put("rebalance_timeout_ms", rebalanceTimeoutMs).put("away", isAway).toString();
  }
}
