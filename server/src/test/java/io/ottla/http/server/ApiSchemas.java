package io.ottla.http.server;

import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.Parameter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Every use of a schema in some operations of an OpenAPI description, at any depth. */
final class ApiSchemas {
  final List<Schema> parameters = new ArrayList<>();
  final List<Schema> requests = new ArrayList<>();
  final List<Schema> responses = new ArrayList<>();
  private final ApiDescription api;

  /**
   * One use of a schema, with its reference resolved.
   *
   * @param path the operation's id, followed by the names of the enclosing properties
   * @param isOptional whether this is a property that its object does not require
   */
  record Schema(String path, JsonNode node, boolean isOptional) {
    List<String> types() {
      JsonNode type = node.path("type");
      return (type.isString() ? Stream.of(type) : type.valueStream())
          .map(JsonNode::asString)
          .toList();
    }

    boolean isCollection() {
      return types().contains("array") || (types().contains("object") && !node.has("properties"));
    }

    boolean isUnion() {
      return node.has("anyOf") || node.has("oneOf");
    }
  }

  ApiSchemas(ApiDescription api, List<Operation> operations) {
    this.api = api;
    for (Operation operation : operations) {
      for (Parameter parameter : operation.parameters()) {
        collect(operation.id() + "." + parameter.name(), parameter.schema(), false, parameters);
      }
      for (JsonNode body : operation.bodies().values()) {
        collect(operation.id(), body.path("schema"), false, requests);
      }
      for (JsonNode response : operation.responses().values()) {
        for (JsonNode body : response.path("content")) {
          collect(operation.id(), body.path("schema"), false, responses);
        }
      }
    }
  }

  List<Schema> all() {
    return Stream.of(parameters, requests, responses).flatMap(List::stream).toList();
  }

  private void collect(String path, JsonNode reference, boolean isOptional, List<Schema> to) {
    if (!reference.isObject()) {
      return;
    }
    JsonNode node = api.resolve(reference);
    to.add(new Schema(path, node, isOptional));
    List<String> required = node.path("required").valueStream().map(JsonNode::asString).toList();
    for (Map.Entry<String, JsonNode> property : node.path("properties").properties()) {
      String name = property.getKey();
      collect(path + "." + name, property.getValue(), !required.contains(name), to);
    }
    collect(path + "[]", node.path("items"), false, to);
    collect(path + "{}", node.path("additionalProperties"), false, to);
    node.path("anyOf").forEach(alternative -> collect(path, alternative, false, to));
    node.path("oneOf").forEach(alternative -> collect(path, alternative, false, to));
  }
}
