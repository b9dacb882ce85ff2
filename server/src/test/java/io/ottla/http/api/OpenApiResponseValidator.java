package io.ottla.http.api;

import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.ottla.driver.RawConnection.RawResponse;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Validates HTTP responses against the OpenAPI description. Undocumented fields count as
 * violations. Not thread-safe.
 */
final class OpenApiResponseValidator {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final String SSE_DATA_PREFIX = "data: ";

  private final JsonNode components;
  private final SchemaRegistry registry =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);
  private final Map<JsonNode, Schema> schemas = new HashMap<>();

  private final Set<String> validated = new TreeSet<>();

  OpenApiResponseValidator(ApiDescription api) {
    this.components = api.root().required("components").deepCopy();
    forbidAdditionalProperties(components.required("schemas"));
    closeEnums(components);
  }

  /** Allows only the known values of each open-ended enum: this version must document its own. */
  private static void closeEnums(JsonNode schema) {
    if (schema instanceof ObjectNode object && object.has("x-extensible-enum")) {
      object.set("enum", object.remove("x-extensible-enum"));
    }
    schema.forEach(OpenApiResponseValidator::closeEnums);
  }

  /**
   * Recursively sets {@code additionalProperties} to false in object schemas that do not specify
   * it.
   */
  private static void forbidAdditionalProperties(JsonNode schema) {
    if (schema instanceof ObjectNode object) {
      boolean isObject = object.path("type").asString("").equals("object");
      if (isObject && object.has("properties") && !object.has("additionalProperties")) {
        object.put("additionalProperties", false);
      }
    }
    schema.forEach(OpenApiResponseValidator::forbidAdditionalProperties);
  }

  /** Returns the operation id, status and media type of each response validated so far. */
  Set<String> validated() {
    return validated;
  }

  /**
   * Returns the ways in which a response violates the description, or an empty list if it conforms.
   */
  List<String> validate(Operation operation, RawResponse response) {
    Map<String, JsonNode> responseSpecs = operation.responses();
    JsonNode responseSpec =
        responseSpecs.getOrDefault(
            Integer.toString(response.status()), responseSpecs.get("default"));
    if (responseSpec == null) {
      return List.of("undocumented status");
    }
    List<String> violations = new ArrayList<>(validateHeaders(responseSpec, response));
    validated.add(operation.id() + " " + response.status() + " " + response.mediaType());
    if (response.mediaType().isEmpty() && !responseSpec.has("content")) {
      return violations;
    }
    JsonNode content = responseSpec.path("content").path(response.mediaType());
    if (content.isMissingNode()) {
      violations.add("undocumented media type");
      return violations;
    }
    switch (response.mediaType()) {
      case "application/json" ->
          violations.addAll(validate(content.required("schema"), response.text()));
      case "application/problem+json" -> {
        violations.addAll(validate(content.required("schema"), response.text()));
        violations.addAll(validateProblem(operation, content, response));
      }
      case "application/x-ndjson" ->
          response
              .text()
              .lines()
              .filter(line -> !line.isBlank())
              .forEach(line -> violations.addAll(validate(content.get("x-line-schema"), line)));
      case "text/event-stream" ->
          response
              .text()
              .lines()
              .filter(line -> line.startsWith(SSE_DATA_PREFIX))
              .forEach(line ->
                  violations.addAll(
                      validate(
                          content.get("x-line-schema"), line.substring(SSE_DATA_PREFIX.length()))));
      default -> {
        // HTML, plain text and images have no schema.
      }
    }
    return violations;
  }

  /**
   * Checks the rules for a problem document that its schema does not express: the status, the
   * allowed codes and the presence of {@code may_be_appended}.
   */
  private static List<String> validateProblem(
      Operation operation, JsonNode content, RawResponse response) {
    JsonNode problem = MAPPER.readTree(response.body());
    List<String> violations = new ArrayList<>();
    if (problem.path("status").asInt() != response.status()) {
      violations.add("status in the body differs from the HTTP status");
    }
    if (!content.path("x-codes").valueStream().toList().contains(problem.path("code"))) {
      violations.add("undocumented error code");
    }
    if (operation.id().equals("publish") && !problem.has("may_be_appended")) {
      violations.add("missing field: may_be_appended");
    }
    return violations;
  }

  private List<String> validateHeaders(JsonNode responseSpec, RawResponse response) {
    Set<String> documented = new TreeSet<>();
    responseSpec
        .path("headers")
        .forEachEntry((name, header) -> documented.add(name.toLowerCase(Locale.ROOT)));
    return response.headers().keySet().stream()
        .filter(name -> name.startsWith("ottla-") || name.equals("retry-after"))
        .filter(name -> !documented.contains(name))
        .map(name -> "undocumented header: " + name)
        .toList();
  }

  /** Returns the ways in which a JSON value violates a schema of the description. */
  List<String> validate(JsonNode schema, String json) {
    List<String> violations = new ArrayList<>();
    for (Error error : compile(schema).validate(MAPPER.readTree(json))) {
      violations.add(error.toString());
    }
    return violations;
  }

  private Schema compile(JsonNode schema) {
    return schemas.computeIfAbsent(
        schema,
        key -> {
          ObjectNode root = (ObjectNode) key.deepCopy();
          closeEnums(root);
          return registry.getSchema(root.set("components", components));
        });
  }
}
