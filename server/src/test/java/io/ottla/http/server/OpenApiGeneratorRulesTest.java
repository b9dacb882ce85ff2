package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.page.PageRoutes;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.Parameter;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests that {@code openapi.yaml} avoids the constructs from which generators make broken clients.
 * {@code qa/checks/generated-clients} runs the generators themselves.
 */
class OpenApiGeneratorRulesTest {
  /** Packages from which generated Java code imports classes by their simple names. */
  private static final List<String> IMPORTED_PACKAGES =
      List.of("java/io", "java/lang", "java/net", "java/time", "java/util/function");

  private static final List<String> RESERVED_NAMES =
      List.of(
          "Call", "Configuration", "List", "Map", "Optional", "Pair", "Response", "Set", "Type");

  private static final List<Schema> parameters = new ArrayList<>();
  private static final List<Schema> requests = new ArrayList<>();
  private static final List<Schema> responses = new ArrayList<>();
  private static ApiDescription api;

  /**
   * One use of a schema, with its reference resolved.
   *
   * @param path the operation's id, followed by the names of the enclosing properties
   * @param isOptional whether this is a property that its object does not require
   */
  private record Schema(String path, JsonNode node, boolean isOptional) {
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

  @BeforeAll
  static void collectSchemas() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      api = ApiDescription.parse(new String(in.readAllBytes(), UTF_8));
    }
    for (Operation operation : api.operations()) {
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

  private static void collect(
      String path, JsonNode reference, boolean isOptional, List<Schema> to) {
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

  /** A generator names a model after the last segment, which can replace another model. */
  @Test
  void referencesPointAtWholeComponents() {
    assertThat(api.root().findValuesAsString("$ref"))
        .isNotEmpty()
        .allMatch(reference -> reference.matches("#/components/\\w+/[\\w-]+"));
  }

  @Test
  void schemaNamesDoNotCollideWithImportedJavaClasses() {
    assertThat(api.root().at("/components/schemas").propertyNames())
        .doesNotContainAnyElementsOf(RESERVED_NAMES)
        .filteredOn(OpenApiGeneratorRulesTest::isImportedClass)
        .isEmpty();
  }

  /** Generated clients send a default, or make its field mandatory. It belongs in the text. */
  @Test
  void requestBodiesDeclareNoDefaults() {
    assertNone(requests, schema -> schema.node().has("default"));
  }

  /** Otherwise a Java client sends an empty one, which can clear a setting or select nothing. */
  @Test
  void optionalCollectionsInRequestsAreNullable() {
    assertNone(
        requests,
        schema -> schema.isOptional() && schema.isCollection() && !schema.types().contains("null"));
  }

  /** Generators keep only one type. Use {@code x-also-accepts}. */
  @Test
  void schemasHaveOneTypeBesidesNull() {
    assertNone(
        all(), schema -> schema.types().stream().filter(type -> !type.equals("null")).count() > 1);
  }

  @Test
  void enumerationsAreStrings() {
    assertNone(
        all(),
        schema ->
            !ApiDescription.knownValues(schema.node()).isEmpty()
                && !schema.types().contains("string"));
  }

  /**
   * A generated client fails on a value that its {@code enum} lacks. Use {@code x-extensible-enum}.
   */
  @Test
  void enumerationsInResponsesAreOpenEnded() {
    assertNone(responses, schema -> schema.node().has("enum"));
  }

  @Test
  void timestampsInResponsesAreDateTimes() {
    assertNone(
        responses,
        schema ->
            schema.path().matches(".*[._](at|since|until|time)")
                && !schema.node().path("format").asString("").equals("date-time"));
  }

  @Test
  void parametersAreNotUnions() {
    assertNone(parameters, Schema::isUnion);
  }

  /** A caller cannot read a field of a union without first finding out which member it has. */
  @Test
  void publishAndReadReturnPlainObjects() {
    assertNone(responses, schema -> schema.path().matches("publish|read") && schema.isUnion());
  }

  /** Without the format, a Java client has only 32 bits. */
  @Test
  void offsetsAndSizesAreInt64() {
    assertNone(
        all(),
        schema ->
            schema.path().matches(".*(offset|_bytes)")
                && !schema.path().endsWith("max_record_bytes")
                && schema.types().contains("integer")
                && schema.node().path("maximum").asLong(Long.MAX_VALUE) > Integer.MAX_VALUE
                && !schema.node().path("format").asString("").equals("int64"));
  }

  private static List<Schema> all() {
    return Stream.of(parameters, requests, responses).flatMap(List::stream).toList();
  }

  private static void assertNone(List<Schema> schemas, Predicate<Schema> isViolation) {
    assertThat(schemas).isNotEmpty();
    assertThat(schemas.stream().filter(isViolation).map(Schema::path).distinct()).isEmpty();
  }

  private static boolean isImportedClass(String name) {
    return IMPORTED_PACKAGES.stream()
        .anyMatch(prefix -> ClassLoader.getSystemResource(prefix + "/" + name + ".class") != null);
  }
}
