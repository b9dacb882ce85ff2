package io.ottla.torture.matrix;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** A response to {@code GET /node}. Immutable. */
record NodeList(JsonNode json) {
  private static final int VOTERS = 3;

  /** Returns the description of a node, which is a missing node if it is not a member. */
  private JsonNode node(int id) {
    return nodes()
        .filter(node -> node.required("id").asInt() == id)
        .findAny()
        .orElse(MissingNode.getInstance());
  }

  private Stream<JsonNode> nodes() {
    return json.required("nodes").valueStream();
  }

  private Stream<JsonNode> brokers() {
    return nodes().flatMap(node -> node.required("brokers").valueStream());
  }

  private Stream<JsonNode> brokerMoves() {
    return json.required("moves").valueStream().filter(move -> move.hasNonNull("broker"));
  }

  boolean isMember(int id) {
    return !node(id).isMissingNode();
  }

  boolean isUp(int id) {
    return node(id).path("state").asString("").equals("up");
  }

  boolean isVoter(int id) {
    return node(id).path("voter").asBoolean(false);
  }

  boolean isController(int id) {
    return node(id).path("controller").asBoolean(false);
  }

  boolean hasBrokers(int id) {
    return !node(id).path("brokers").isEmpty();
  }

  /** Returns the ids of a node's brokers that are in sync. */
  Set<Integer> inSyncBrokers(int id) {
    return node(id)
        .path("brokers")
        .valueStream()
        .filter(broker -> broker.required("in_sync").asBoolean())
        .map(broker -> broker.required("id").asInt())
        .collect(Collectors.toSet());
  }

  long brokerCount() {
    return brokers().count();
  }

  boolean isReassigning() {
    return brokerMoves().findAny().isPresent();
  }

  boolean isHandingOver() {
    return brokerMoves().anyMatch(move -> move.required("step").asString().equals("handover"));
  }

  boolean isReassigningTo(int id) {
    return brokerMoves().anyMatch(move -> move.required("to").asInt() == id);
  }

  /** Returns whether all nodes are up, all brokers and voters are in sync, and none has to move. */
  boolean isStable() {
    List<JsonNode> voters = nodes().filter(node -> node.required("voter").asBoolean()).toList();
    return !isReassigning()
        && json.required("waiting").isEmpty()
        && nodes().allMatch(node -> isUp(node.required("id").asInt()))
        && brokers().allMatch(broker -> broker.required("in_sync").asBoolean())
        && voters.size() == VOTERS
        && voters.stream().allMatch(voter -> voter.required("voter_in_sync").asBoolean());
  }
}
