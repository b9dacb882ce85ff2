package io.ottla.testkit.openapi;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** A description of an HTTP API in OpenAPI 3.1. Immutable. */
public final class ApiDescription {
  private static final Set<String> METHODS = Set.of("get", "post", "patch", "put", "delete");

  private final JsonNode root;
  private final List<Operation> operations = new ArrayList<>();

  private ApiDescription(JsonNode root) {
    this.root = root;
  }

  /** Reads a description. */
  public static ApiDescription parse(String yaml) {
    ApiDescription description = new ApiDescription(new YAMLMapper().readTree(yaml));
    description
        .root
        .required("paths")
        .forEachEntry(
            (path, item) ->
                item.forEachEntry(
                    (method, operation) -> {
                      if (METHODS.contains(method)) {
                        description.operations.add(
                            description.operation(method, path, item, operation));
                      }
                    }));
    return description;
  }

  private Operation operation(String method, String path, JsonNode item, JsonNode operation) {
    List<Parameter> parameters = new ArrayList<>();
    for (JsonNode owner : List.of(item, operation)) {
      for (JsonNode parameter : owner.path("parameters")) {
        parameters.add(parameter(resolve(parameter)));
      }
    }
    Map<String, JsonNode> bodies = new LinkedHashMap<>();
    operation
        .path("requestBody")
        .path("content")
        .forEachEntry((type, content) -> bodies.put(type, resolve(content)));
    Map<String, JsonNode> responses = new LinkedHashMap<>();
    operation
        .required("responses")
        .forEachEntry((status, response) -> responses.put(status, resolve(response)));
    return new Operation(
        operation.required("operationId").asString(),
        method.toUpperCase(Locale.ROOT),
        path,
        List.copyOf(parameters),
        List.copyOf(operation.path("x-example-queries").values()),
        bodies,
        responses);
  }

  private Parameter parameter(JsonNode parameter) {
    JsonNode example = parameter.path("example");
    return new Parameter(
        parameter.required("name").asString(),
        parameter.required("in").asString(),
        parameter.path("required").asBoolean(false),
        resolve(parameter.required("schema")),
        example.isMissingNode() ? null : example.asString());
  }

  /** All operations, in the order of the description. */
  public List<Operation> operations() {
    return List.copyOf(operations);
  }

  /** Returns the operation with that id. */
  public Operation operation(String id) {
    return operations.stream().filter(one -> one.id().equals(id)).findFirst().orElseThrow();
  }

  /** The whole description. */
  public JsonNode root() {
    return root;
  }

  /**
   * Follows the reference of an object, if it has one. Members beside the reference count before
   * those of the object that it leads to.
   */
  public JsonNode resolve(JsonNode node) {
    JsonNode reference = node.path("$ref");
    if (reference.isMissingNode()) {
      return node;
    }
    JsonNode target = resolve(root.requiredAt(reference.asString().substring(1)));
    ObjectNode merged = ((ObjectNode) target).deepCopy();
    node.forEachEntry(
        (name, member) -> {
          if (!name.equals("$ref")) {
            merged.set(name, member);
          }
        });
    return merged;
  }
}
