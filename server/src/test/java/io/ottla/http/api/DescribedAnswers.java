package io.ottla.http.api;

import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.ottla.testkit.RawConnection.Answer;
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
 * Compares answers with the description of the API. A field that the description does not have is a
 * difference, too. One owner at a time.
 */
final class DescribedAnswers {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final String DATA = "data: ";

  private final JsonNode components;
  private final SchemaRegistry registry =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);
  private final Map<JsonNode, Schema> schemas = new HashMap<>();

  /** The answers that were compared: operation, status and media type. */
  private final Set<String> seen = new TreeSet<>();

  DescribedAnswers(ApiDescription api) {
    this.components = api.root().required("components").deepCopy();
    close(components.required("schemas"));
  }

  /** Forbids unknown members in all objects for which the description does not say it. */
  private static void close(JsonNode schema) {
    if (schema instanceof ObjectNode object) {
      boolean isObject = object.path("type").asString("").equals("object");
      if (isObject && object.has("properties") && !object.has("additionalProperties")) {
        object.put("additionalProperties", false);
      }
    }
    schema.forEach(DescribedAnswers::close);
  }

  /** Returns the answers that were compared: operation, status and media type. */
  Set<String> seen() {
    return seen;
  }

  /** Returns the ways in which an answer differs from the description; none if it fits. */
  List<String> differences(Operation operation, Answer answer) {
    Map<String, JsonNode> responses = operation.responses();
    JsonNode response =
        responses.getOrDefault(Integer.toString(answer.status()), responses.get("default"));
    if (response == null) {
      return List.of("no such status");
    }
    List<String> differences = new ArrayList<>(undescribedHeaders(response, answer));
    seen.add(operation.id() + " " + answer.status() + " " + answer.mediaType());
    if (answer.mediaType().isEmpty() && !response.has("content")) {
      return differences;
    }
    JsonNode content = response.path("content").path(answer.mediaType());
    if (content.isMissingNode()) {
      differences.add("no such media type");
      return differences;
    }
    switch (answer.mediaType()) {
      case "application/json" ->
          differences.addAll(differences(content.required("schema"), answer.text()));
      case "application/problem+json" -> {
        differences.addAll(differences(content.required("schema"), answer.text()));
        differences.addAll(undescribedProblem(operation, content, answer));
      }
      case "application/x-ndjson" ->
          answer
              .text()
              .lines()
              .filter(line -> !line.isBlank())
              .forEach(line -> differences.addAll(differences(content.get("x-line-schema"), line)));
      case "text/event-stream" ->
          answer
              .text()
              .lines()
              .filter(line -> line.startsWith(DATA))
              .forEach(
                  line ->
                      differences.addAll(
                          differences(
                              content.get("x-line-schema"), line.substring(DATA.length()))));
      default -> {
        // Pages, texts and pictures have no schema.
      }
    }
    return differences;
  }

  /** Returns what a schema does not say of a problem: its codes, and {@code appended}. */
  private static List<String> undescribedProblem(
      Operation operation, JsonNode content, Answer answer) {
    JsonNode problem = MAPPER.readTree(answer.body());
    List<String> differences = new ArrayList<>();
    if (problem.path("status").asInt() != answer.status()) {
      differences.add("another status");
    }
    if (!content.path("x-codes").valueStream().toList().contains(problem.path("code"))) {
      differences.add("no such code");
    }
    if (operation.id().equals("publish") && !problem.has("appended")) {
      differences.add("no appended");
    }
    return differences;
  }

  private List<String> undescribedHeaders(JsonNode response, Answer answer) {
    Set<String> described = new TreeSet<>();
    response
        .path("headers")
        .forEachEntry((name, header) -> described.add(name.toLowerCase(Locale.ROOT)));
    return answer.headers().keySet().stream()
        .filter(name -> name.startsWith("ottla-") || name.equals("retry-after"))
        .filter(name -> !described.contains(name))
        .map(name -> "no such header: " + name)
        .toList();
  }

  /** Returns the ways in which a JSON value differs from a schema of the description. */
  List<String> differences(JsonNode schema, String json) {
    List<String> differences = new ArrayList<>();
    for (Error error : compiled(schema).validate(MAPPER.readTree(json))) {
      differences.add(error.toString());
    }
    return differences;
  }

  private Schema compiled(JsonNode schema) {
    return schemas.computeIfAbsent(
        schema,
        one -> {
          ObjectNode whole = (ObjectNode) one.deepCopy();
          return registry.getSchema(whole.set("components", components));
        });
  }
}
