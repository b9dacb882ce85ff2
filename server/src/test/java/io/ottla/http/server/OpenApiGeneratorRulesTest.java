package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.server.ApiSchemas.Schema;
import io.ottla.testkit.openapi.ApiDescription;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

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

  private static ApiSchemas schemas;
  private static ApiDescription api;

  @BeforeAll
  static void collectSchemas() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      api = ApiDescription.parse(new String(in.readAllBytes(), UTF_8));
    }
    schemas = new ApiSchemas(api, api.operations());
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
    assertNone(schemas.requests, schema -> schema.node().has("default"));
  }

  /** Otherwise a Java client sends an empty one, which can clear a setting or select nothing. */
  @Test
  void optionalCollectionsInRequestsAreNullable() {
    assertNone(
        schemas.requests,
        schema -> schema.isOptional() && schema.isCollection() && !schema.types().contains("null"));
  }

  /** Generators keep only one type. Use {@code x-also-accepts}. */
  @Test
  void schemasHaveOneTypeBesidesNull() {
    assertNone(
        schemas.all(),
        schema -> schema.types().stream().filter(type -> !type.equals("null")).count() > 1);
  }

  @Test
  void enumerationsAreStrings() {
    assertNone(
        schemas.all(),
        schema ->
            !ApiDescription.knownValues(schema.node()).isEmpty()
                && !schema.types().contains("string"));
  }

  @Test
  void parametersAreNotUnions() {
    assertNone(schemas.parameters, Schema::isUnion);
  }

  /** A caller cannot read a field of a union without first finding out which member it has. */
  @Test
  void publishAndReadReturnPlainObjects() {
    assertNone(
        schemas.responses, schema -> schema.path().matches("publish|read") && schema.isUnion());
  }

  /** Without the format, a Java client has only 32 bits. */
  @Test
  void offsetsAndSizesAreInt64() {
    assertNone(
        schemas.all(),
        schema ->
            schema.path().matches(".*(offset|_bytes)")
                && !schema.path().endsWith("max_record_bytes")
                && schema.types().contains("integer")
                && schema.node().path("maximum").asLong(Long.MAX_VALUE) > Integer.MAX_VALUE
                && !schema.node().path("format").asString("").equals("int64"));
  }

  private static void assertNone(List<Schema> uses, Predicate<Schema> isViolation) {
    assertThat(uses).isNotEmpty();
    assertThat(uses.stream().filter(isViolation).map(Schema::path).distinct()).isEmpty();
  }

  private static boolean isImportedClass(String name) {
    return IMPORTED_PACKAGES.stream()
        .anyMatch(prefix -> ClassLoader.getSystemResource(prefix + "/" + name + ".class") != null);
  }
}
