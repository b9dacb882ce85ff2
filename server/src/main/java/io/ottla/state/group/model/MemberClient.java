package io.ottla.state.group.model;

import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The client id and address of a group member. Informational only: no coordinator logic depends on
 * them. Immutable.
 *
 * <p>All group protocols store them in the member's metadata: {@code
 * {"client_id":"a","host":"/10.0.0.7"}}.
 *
 * @param id the client id, if the client sent one
 * @param address the IP address from which the member joined, if known
 */
public record MemberClient(Optional<String> id, Optional<String> address) {
  public static final MemberClient UNKNOWN = new MemberClient(Optional.empty(), Optional.empty());

  private static final JsonMapper JSON = new JsonMapper();

  /** Parses the client information from the metadata of a member of any group protocol. */
  public static MemberClient of(Member member) {
    JsonNode node = JSON.readTree(member.metadata());
    return new MemberClient(
        node.path("client_id").stringValueOpt(),
        node.path("host").stringValueOpt().map(host -> host.replaceFirst("^/", "")));
  }

  /**
   * Returns the address as Kafka tools display it ({@code /10.0.0.7}), or an empty string if it is
   * unknown.
   */
  public String host() {
    return address.map(ip -> "/" + ip).orElse("");
  }

  String toMetadata() {
    ObjectNode node = JSON.createObjectNode();
    id.ifPresent(name -> node.put("client_id", name));
    address.ifPresent(_ -> node.put("host", host()));
    return node.isEmpty() ? "" : node.toString();
  }
}
