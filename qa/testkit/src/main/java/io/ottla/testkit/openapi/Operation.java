package io.ottla.testkit.openapi;

import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A method of a path. Immutable.
 *
 * @param queries the queries of further examples, each an object: {@code x-example-queries}
 * @param bodies the media type objects of the request's body, by media type
 * @param responses the response objects by status; {@code default} stands for all others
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
