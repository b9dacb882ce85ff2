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

/** A parsed OpenAPI 3.1 description. Immutable. */
public final class ApiDescription {
  /**
   * The ids of the operations whose examples fail on a single server without a bucket, or need an
   * id that the server generates.
   */
  public static final Set<String> NEED_BUCKET_OR_NODES =
      Set.of(
          "initializeBucket",
          "listBackupLeases",
          "retireLeaseHolder",
          "listBackups",
          "backUpCluster",
          "restoreBackup",
          "getRestore",
          "getErasure",
          "deleteBackup",
          "getBackupProgress",
          "replaceNode",
          "recoverQuorum",
          "recoverCells",
          "drainNode",
          "cancelDrain",
          "removeNode");

  private static final Set<String> METHODS =
      Set.of("get", "post", "patch", "put", "delete", "options");

  private final JsonNode root;
  private final List<Operation> operations = new ArrayList<>();

  private ApiDescription(JsonNode root) {
    this.root = root;
  }

  /** Returns the values that a schema lists, whether or not later versions may add others. */
  public static JsonNode knownValues(JsonNode schema) {
    return schema.path(schema.has("enum") ? "enum" : "x-extensible-enum");
  }

  /** Parses a description in YAML. */
  public static ApiDescription parse(String yaml) {
    ApiDescription description = new ApiDescription(new YAMLMapper().readTree(yaml));
    description
        .root
        .required("paths")
        .forEachEntry((path, pathItem) ->
            pathItem.forEachEntry((method, operation) -> {
              if (METHODS.contains(method)) {
                description.operations.add(
                    description.parseOperation(method, path, pathItem, operation));
              }
            }));
    return description;
  }

  private Operation parseOperation(
      String method, String path, JsonNode pathItem, JsonNode operation) {
    List<Parameter> parameters = new ArrayList<>();
    for (JsonNode owner : List.of(pathItem, operation)) {
      for (JsonNode parameter : owner.path("parameters")) {
        parameters.add(parseParameter(resolve(parameter)));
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

  private Parameter parseParameter(JsonNode parameter) {
    JsonNode example = parameter.path("example");
    return new Parameter(
        parameter.required("name").asString(),
        parameter.required("in").asString(),
        parameter.path("required").asBoolean(false),
        resolve(parameter.required("schema")),
        example.isMissingNode() ? null : example.asString());
  }

  /** Returns all operations, in document order. */
  public List<Operation> operations() {
    return List.copyOf(operations);
  }

  /** Returns the operation with the given {@code operationId}, which must exist. */
  public Operation operation(String id) {
    return operations.stream()
        .filter(operation -> operation.id().equals(id))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the root of the document. */
  public JsonNode root() {
    return root;
  }

  /**
   * Resolves the node's {@code $ref}, if any. Sibling properties of the reference override those of
   * its target.
   */
  public JsonNode resolve(JsonNode node) {
    JsonNode reference = node.path("$ref");
    if (reference.isMissingNode()) {
      return node;
    }
    JsonNode target = resolve(root.requiredAt(reference.asString().substring(1)));
    ObjectNode merged = ((ObjectNode) target).deepCopy();
    node.forEachEntry((name, member) -> {
      if (!name.equals("$ref")) {
        merged.set(name, member);
      }
    });
    return merged;
  }
}
