package io.ottla.state.group.model;

import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The program behind a member, as people recognize it. No decision depends on it. Immutable.
 *
 * <p>All protocols keep it in the member's metadata: {@code {"client_id":"a","host":"/10.0.0.7"}}.
 *
 * @param id the name that the client gave itself
 * @param address the IP address from which it joined
 */
public record MemberClient(Optional<String> id, Optional<String> address) {
  public static final MemberClient UNKNOWN = new MemberClient(Optional.empty(), Optional.empty());

  private static final JsonMapper JSON = new JsonMapper();

  /** Returns the client of a member of any protocol. */
  public static MemberClient of(Member member) {
    JsonNode node = JSON.readTree(member.metadata());
    return new MemberClient(
        node.path("client_id").stringValueOpt(),
        node.path("host").stringValueOpt().map(host -> host.replaceFirst("^/", "")));
  }

  /** Returns the address in the form that Kafka's tools show; empty if it is not known. */
  public String host() {
    return address.map(known -> "/" + known).orElse("");
  }

  String toMetadata() {
    ObjectNode node = JSON.createObjectNode();
    id.ifPresent(name -> node.put("client_id", name));
    address.ifPresent(_ -> node.put("host", host()));
    return node.isEmpty() ? "" : node.toString();
  }
}
