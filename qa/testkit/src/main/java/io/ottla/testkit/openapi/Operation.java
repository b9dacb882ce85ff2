package io.ottla.testkit.openapi;

import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * An OpenAPI operation: one HTTP method on one path. Immutable.
 *
 * @param queries additional example queries from {@code x-example-queries}, each a JSON object
 * @param bodies the request body's Media Type Objects, by media type
 * @param responses the Response Objects by status; {@code default} covers all other statuses
 */
public record Operation(
    String id,
    String method,
    String path,
    List<Parameter> parameters,
    List<JsonNode> queries,
    Map<String, JsonNode> bodies,
    Map<String, JsonNode> responses) {
  @Override
  public String toString() {
    return method + " " + path;
  }
}
