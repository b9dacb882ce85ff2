package io.ottla.testkit.stability;

import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Reads the stable operations of an OpenAPI document. Single use. */
public final class HttpSurface {
  private static final List<String> CONSTRAINTS =
      List.of(
          ("minimum maximum minLength maxLength minItems maxItems minProperties maxProperties"
                  + " pattern uniqueItems dependentRequired const")
              .split(" ", -1));

  /** A request may accept more than before, and a response may guarantee more. */
  private enum Direction {
    REQUEST,
    RESPONSE
  }

  private final ApiDescription api;
  private final Surface surface;
  private final Set<String> visitedSchemas = new HashSet<>();

  private HttpSurface(ApiDescription api, Surface surface) {
    this.api = api;
    this.surface = surface;
  }

  /** Adds the operations of a document in YAML. */
  public static void addTo(Surface surface, String yaml) {
    ApiDescription api = ApiDescription.parse(yaml);
    api.operations().forEach(new HttpSurface(api, surface)::addOperation);
  }

  private void addOperation(Operation operation) {
    JsonNode pathItem = api.root().path("paths").path(operation.path());
    JsonNode node = pathItem.path(operation.method().toLowerCase(Locale.ROOT));
    String subject = "http " + operation;
    if (!surface.declare(subject, level(node))) {
      return;
    }
    surface.guarantee(subject, "is named " + operation.id());
    Stream.of(pathItem, node)
        .flatMap(owner -> owner.path("parameters").valueStream())
        .forEach(parameter -> addParameter(subject, api.resolve(parameter)));
    if (node.path("requestBody").path("required").asBoolean(false)) {
      surface.require(subject, "a body");
    }
    operation
        .bodies()
        .forEach((type, body) -> addBody(subject + " " + type, body, Direction.REQUEST));
    addSchema(subject + " application/json", node.path("x-json-body"), Direction.REQUEST);
    operation
        .responses()
        .forEach((status, response) -> addResponse(subject + " " + status, response));
  }

  private void addParameter(String operation, JsonNode parameter) {
    String name = parameter.path("in").asString() + " " + parameter.path("name").asString();
    if (parameter.path("required").asBoolean(false)) {
      surface.require(operation, name);
    }
    if (surface.declarePart(operation + " " + name, level(parameter))) {
      addSchema(operation + " " + name, parameter.path("schema"), Direction.REQUEST);
    }
  }

  private void addResponse(String subject, JsonNode response) {
    if (!surface.declarePart(subject, level(response))) {
      return;
    }
    response
        .path("headers")
        .forEachEntry((name, header) ->
            addBody(subject + " header " + name, api.resolve(header), Direction.RESPONSE));
    response
        .path("content")
        .forEachEntry((type, body) -> addBody(subject + " " + type, body, Direction.RESPONSE));
    response
        .findValues("x-codes")
        .forEach(
            codes -> stable(codes).forEach(code -> surface.guarantee(subject, "code " + code)));
  }

  private void addBody(String subject, JsonNode body, Direction direction) {
    if (surface.declarePart(subject, level(body))) {
      addSchema(subject, body.path("schema"), direction);
      addSchema(subject + " line", body.path("x-line-schema"), direction);
    }
  }

  /** A named object is described once. Its name is stable, because generated clients use it. */
  private void addSchema(String subject, JsonNode reference, Direction direction) {
    JsonNode schema = api.resolve(reference);
    if (!schema.isObject() || !surface.declarePart(subject, level(schema))) {
      return;
    }
    if (!reference.has("$ref") || !schema.has("properties")) {
      addKeywords(subject, schema, direction);
      return;
    }
    String name = reference.path("$ref").asString().replaceFirst(".*/", "");
    String named = "http " + direction.name().toLowerCase(Locale.ROOT) + " " + name;
    surface.guarantee(subject, "is " + name);
    if (visitedSchemas.add(named) && surface.declarePart(named, null)) {
      addKeywords(named, schema, direction);
    }
  }

  private void addKeywords(String subject, JsonNode schema, Direction direction) {
    List<String> required = texts(schema.path("required"));
    if (direction == Direction.REQUEST) {
      addAcceptedValues(subject, schema);
      required.forEach(name -> surface.require(subject, name));
    } else {
      // An enum is open-ended, so values may be added, but none may be removed or renamed.
      stable(ApiDescription.knownValues(schema))
          .forEach(value -> surface.guarantee(subject, "may be " + value));
      surface.guarantee(subject, "is " + texts(schema.path("type")).stream().sorted().toList());
      required.stream()
          .filter(name -> isStable(api.resolve(schema.path("properties").path(name))))
          .forEach(name -> surface.guarantee(subject, "always has " + name));
    }
    if (schema.has("format")) {
      surface.guarantee(subject, "has the format " + schema.get("format"));
    }
    schema
        .path("properties")
        .forEachEntry((name, property) -> addSchema(subject + "." + name, property, direction));
    addSchema(subject + "[]", schema.path("items"), direction);
    addSchema(subject + "{}", schema.path("additionalProperties"), direction);
    for (String keyword : List.of("allOf", "anyOf", "oneOf")) {
      for (int i = 0; i < schema.path(keyword).size(); i++) {
        addSchema(subject + " " + keyword + "[" + i + "]", schema.get(keyword).get(i), direction);
      }
    }
  }

  private void addAcceptedValues(String subject, JsonNode schema) {
    for (String keyword : List.of("type", "x-also-accepts")) {
      texts(schema.path(keyword)).forEach(type -> surface.guarantee(subject, "accepts " + type));
    }
    if (schema.has("type")) {
      surface.require(subject, "a listed type");
    }
    JsonNode values = ApiDescription.knownValues(schema);
    if (!values.isEmpty()) {
      surface.require(subject, "a listed value");
      values.forEach(value -> surface.guarantee(subject, "accepts " + value));
    }
    if (schema.has("default")) {
      surface.guarantee(subject, "defaults to " + schema.get("default"));
    }
    CONSTRAINTS.stream()
        .filter(schema::has)
        .forEach(keyword -> surface.require(subject, keyword + " " + schema.get(keyword)));
  }

  private Stream<JsonNode> stable(JsonNode values) {
    List<JsonNode> experimental = api.root().path("x-experimental-values").valueStream().toList();
    return values.valueStream().filter(value -> !experimental.contains(value));
  }

  private static boolean isStable(JsonNode part) {
    return part.path("x-stability").asString("stable").equals("stable");
  }

  private static @Nullable String level(JsonNode node) {
    return node.has("x-stability") ? node.get("x-stability").asString() : null;
  }

  private static List<String> texts(JsonNode stringOrArray) {
    return (stringOrArray.isString() ? Stream.of(stringOrArray) : stringOrArray.valueStream())
        .map(JsonNode::asString)
        .toList();
  }
}
