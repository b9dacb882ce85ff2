package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.server.ApiSchemas.Schema;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** Tests that {@code openapi.yaml} follows {@code docs/reference/api-conventions.md}. */
@Tag("merge")
class ApiConventionsTest {
  /**
   * Lists that clients cannot grow: those of nodes, backups and the latest restores, and a sample.
   */
  private static final Set<String> UNPAGED =
      Set.of(
          "/node",
          "/backup",
          "/backup/list",
          "/backup/{name}/leases",
          "/restore",
          "/topic/{name}/rejections");

  /** The names of other ways of paging. */
  private static final String OTHER_PAGING =
      "after|next|page.*|max_(?!record_bytes|deliveries|in_flight|per_key).*";

  private static final String DESTRUCTIVE = "(cancel|clear|delete|discard|purge|redrive|resend).*";
  private static final String OTHER_UNITS =
      ".*_(ns|nanos|micros|millis|secs?|seconds|minutes|hours|days)";
  private static final String WITHOUT_UNIT =
      "(.*[._])?(timeout|delay|interval|duration|lifetime|ttl|age|backoff)";

  private static ApiDescription openApi;

  enum Rule {
    PAGING,
    ONE_TYPE,
    TIMES,
    DURATIONS,
    NO_DELETE_BODY,
    SELECTOR,

    /**
     * A generated client fails on a value that its {@code enum} lacks. Use {@code
     * x-extensible-enum}.
     */
    OPEN_ENUMERATIONS
  }

  @BeforeAll
  static void parse() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      openApi = ApiDescription.parse(new String(in.readAllBytes(), UTF_8));
    }
  }

  @ParameterizedTest
  @EnumSource
  void apiFollowsTheRule(Rule rule) {
    assertThat(violations(rule, openApi)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          PAGING            | get    | listThings    |                                        | things: {type: array}
          PAGING            | get    | listThings    | limit: {maximum: 1000}, cursor: {}     | cursor: {}
          PAGING            | get    | listThings    | limit: {maximum: 50}, cursor: {}       | next_cursor: {}
          PAGING            | get    | listThings    | limit: {maximum: 1000}                 | next_cursor: {}
          PAGING            | get    | getThings     | max_things: {}                         |
          PAGING            | post   | sendThings    | after: {}                              | next: {}
          ONE_TYPE          | get    | getThing      |                                        | a: {type: [string, integer]}
          ONE_TYPE          | get    | getThing      |                                        | a: {oneOf: [{type: array}, {type: object}]}
          TIMES             | get    | getThing      |                                        | due_at: {type: string}
          TIMES             | post   | createThing   | due_at: {type: integer}                |
          DURATIONS         | post   | createThing   | lifetime_seconds: {type: integer}      |
          DURATIONS         | post   | createThing   | timeout: {type: integer}               |
          DURATIONS         | get    | getThing      |                                        | retention_hours: {type: number}
          DURATIONS         | get    | getThing      |                                        | lease_ms: {type: string}
          NO_DELETE_BODY    | delete | deleteThings  | events: {}                             |
          SELECTOR          | delete | removeThings  |                                        |
          SELECTOR          | post   | discardThings | id: {}                                 |
          SELECTOR          | post   | discardThings | all: {default: true}                   |
          SELECTOR          | post   | discardThings | all: {type: array}                     |
          OPEN_ENUMERATIONS | get    | getThing      |                                        | state: {type: string, enum: [a, b]}
          """)
  void ruleRejectsABadExample(
      Rule rule, String method, String id, String request, String response) {
    String content =
        "{content: {application/json: {schema: {required: [next_cursor], properties: {%s}}}}}";
    String yaml =
        "paths: {/things: {%s: {operationId: %s, x-selectors: [all], %s responses: {'200': %s}}}}"
            .formatted(
                method,
                id,
                request == null ? "" : "requestBody: " + content.formatted(request) + ",",
                content.formatted(response == null ? "" : response));

    assertThat(violations(rule, ApiDescription.parse(yaml))).isNotEmpty();
  }

  /** Returns the operations or fields that break a rule. */
  private static List<String> violations(Rule rule, ApiDescription api) {
    List<Operation> operations =
        api.operations().stream()
            .filter(operation -> !operation.path().startsWith("/registry/"))
            .toList();
    var schemas = new ApiSchemas(api, operations);
    var everywhere = new ApiSchemas(api, api.operations());
    return switch (rule) {
      case PAGING -> ids(operations, operation -> !isPagedCorrectly(api, operation));
      case ONE_TYPE ->
          paths(schemas.responses, schema -> typesOf(api, schema.node()).distinct().count() > 1);
      case TIMES ->
          paths(
              everywhere.all(),
              schema ->
                  isTime(schema, everywhere)
                      && !schema.node().path("format").asString("").equals("date-time"));
      case DURATIONS -> paths(schemas.all(), schema -> isBadDuration(schema, schemas));
      case NO_DELETE_BODY ->
          ids(
              operations,
              operation -> operation.method().equals("DELETE") && !operation.bodies().isEmpty());
      case SELECTOR ->
          ids(operations, operation -> isDestructive(operation) && !hasSelectors(api, operation));
      case OPEN_ENUMERATIONS -> paths(everywhere.responses, schema -> schema.node().has("enum"));
    };
  }

  private static boolean isPagedCorrectly(ApiDescription api, Operation operation) {
    // Their cursors are positions in a log, and not in a list.
    if (operation.id().matches("read|seek|takeEvents")) {
      return true;
    }
    Map<String, JsonNode> inputs = inputsOf(api, operation);
    JsonNode response =
        api.resolve(
            operation
                .responses()
                .getOrDefault("200", api.root().path("none"))
                .at("/content/application~1json/schema"));
    JsonNode outputs = response.path("properties");
    if (outputs.has("cursor")
        || Stream.concat(inputs.keySet().stream(), outputs.propertyNames().stream())
            .anyMatch(name -> name.matches(OTHER_PAGING))) {
      return false;
    }
    boolean isList = operation.id().startsWith("list") && !UNPAGED.contains(operation.path());
    if (!isList && !inputs.containsKey("limit") && !outputs.has("next_cursor")) {
      return true;
    }
    // The pages of a replica check, and of a change of jobs, are bounded by the work that they
    // take.
    boolean hasLimit =
        operation.id().matches("checkCluster|(cancel|reschedule)Job|(redrive|discard)DeadLetters")
            || (inputs.containsKey("limit")
                && inputs.get("limit").path("maximum").asInt(0) == 1000);
    return hasLimit
        && inputs.containsKey("cursor")
        && outputs.has("next_cursor")
        && response
            .path("required")
            .valueStream()
            .anyMatch(name -> name.asString().equals("next_cursor"));
  }

  /** Returns the types of a schema and of its alternatives, except null. */
  private static Stream<String> typesOf(ApiDescription api, JsonNode node) {
    Stream<String> ofAlternatives =
        Stream.of("anyOf", "oneOf")
            .flatMap(keyword -> node.path(keyword).valueStream())
            .flatMap(alternative -> typesOf(api, api.resolve(alternative)));
    return Stream.concat(new Schema("", node, false).types().stream(), ofAlternatives)
        .filter(type -> !type.equals("null"));
  }

  /** In a request, {@code since} and {@code until} also accept other forms. */
  private static boolean isTime(Schema schema, ApiSchemas schemas) {
    return schema.path().endsWith("_at")
        || (schema.path().matches(".*[._](at|since|until|time)")
            && schemas.responses.contains(schema));
  }

  private static boolean isBadDuration(Schema schema, ApiSchemas schemas) {
    if (schema.path().endsWith("retry_after_seconds")) {
      return false; // It repeats the header Retry-After.
    }
    if (schema.path().endsWith("retention_hours")) {
      return schemas.responses.contains(schema);
    }
    return schema.path().endsWith("_ms")
        ? !schema.types().contains("integer")
        : schema.path().matches(OTHER_UNITS) || schema.path().matches(WITHOUT_UNIT);
  }

  /** A path that ends in a name selects one thing, and so does the drain of a node. */
  private static boolean isDestructive(Operation operation) {
    return (operation.method().equals("DELETE") || operation.id().matches(DESTRUCTIVE))
        && !operation.path().matches(".*(}|/drain)");
  }

  /** {@code x-selectors} names the fields of which the server requires one. */
  private static boolean hasSelectors(ApiDescription api, Operation operation) {
    Map<String, JsonNode> inputs = inputsOf(api, operation);
    JsonNode names =
        api.root()
            .path("paths")
            .path(operation.path())
            .path(operation.method().toLowerCase(Locale.ROOT))
            .path("x-selectors");
    return !names.isEmpty()
        && names
            .valueStream()
            .map(name -> inputs.get(name.asString()))
            .allMatch(selector ->
                selector != null
                    && !selector.has("default")
                    && (typesOf(api, selector).noneMatch("array"::equals)
                        || selector.path("minItems").asInt(0) > 0));
  }

  /** Returns the schemas of the query parameters and of the fields of the JSON body. */
  private static Map<String, JsonNode> inputsOf(ApiDescription api, Operation operation) {
    Map<String, JsonNode> inputs = new HashMap<>();
    operation.parameters().stream()
        .filter(parameter -> parameter.in().equals("query"))
        .forEach(parameter -> inputs.put(parameter.name(), api.resolve(parameter.schema())));
    JsonNode body = operation.bodies().get("application/json");
    if (body != null) {
      api.resolve(body.path("schema"))
          .path("properties")
          .forEachEntry((name, schema) -> inputs.put(name, api.resolve(schema)));
    }
    return inputs;
  }

  private static List<String> ids(List<Operation> operations, Predicate<Operation> isViolation) {
    return operations.stream().filter(isViolation).map(Operation::id).toList();
  }

  private static List<String> paths(List<Schema> schemas, Predicate<Schema> isViolation) {
    return schemas.stream().filter(isViolation).map(Schema::path).distinct().toList();
  }
}
