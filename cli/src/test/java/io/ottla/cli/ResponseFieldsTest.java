package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.wire.Fields;
import io.ottla.http.handler.page.PageRoutes;
import io.ottla.testkit.openapi.ApiDescription;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the Java client and the CLI require no field that {@code openapi.yaml} declares
 * nullable. A parser is a method {@code of(Fields)}. It is checked against each object of a
 * response that it accepts, and that declares most of the fields that it reads.
 */
@Tag("merge")
class ResponseFieldsTest {
  /** Serves as a text and as a time. */
  private static final String TEXT = "2026-01-01T00:00:00Z";

  /** Fields that are null only where the parser does not read them. */
  private static final List<String> EXCEPTIONS =
      List.of(
          // Read only if the damage has a topic.
          "BackupListing$Damage requires [first_offset, last_offset, partition]",
          "EventRange requires [first_offset, last_offset, partition, topic]",
          // Read only while the restore is running.
          "RestoreStatus requires [progress]",
          // Read only for a node that has this field.
          "DeploymentDescription$UnusedNode requires [unused]",
          // Null in DeliveryAttempt and TopicSummary, which merely resemble these two.
          "ChangedJobs$Position requires [offset, partition, topic]",
          "DiskList$TopicUsage requires [size_bytes]");

  private final Set<JsonNode> objectSchemas = new LinkedHashSet<>();
  private ApiDescription api;

  @Test
  void noParserRequiresANullableField() throws Exception {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      api = ApiDescription.parse(new String(in.readAllBytes(), UTF_8));
    }
    for (JsonNode responses : api.root().get("paths").findValues("responses")) {
      responses.properties().stream()
          .filter(response -> response.getKey().startsWith("2"))
          .flatMap(response -> api.resolve(response.getValue()).findValues("schema").stream())
          .forEach(this::collectObjects);
    }
    List<Method> parsers = parsersIn(Path.of("../clients/java/src/main/java"));
    parsers.addAll(parsersIn(Path.of("src/main/java")));

    Set<String> faults = new TreeSet<>();
    for (Method parser : parsers) {
      check(parser, faults);
    }

    assertThat(parsers).hasSizeGreaterThan(50);
    assertThat(faults).containsExactlyInAnyOrderElementsOf(EXCEPTIONS);
  }

  private void check(Method parser, Set<String> faults) throws IllegalAccessException {
    String name = parser.getDeclaringClass().getName().replaceFirst(".*\\.", "");
    Set<String> required = new TreeSet<>();
    boolean hasSchema = false;
    for (JsonNode schema : objectSchemas) {
      Map<String, Object> complete = sampleObject(schema);
      if (!isParserOf(parser, complete)) {
        continue;
      }
      hasSchema = true;
      for (String field : complete.keySet()) {
        Map<String, Object> withNull = new HashMap<>(complete);
        withNull.put(field, null);
        if (isNullable(schema.get("properties").get(field)) && !accepts(parser, withNull)) {
          required.add(field);
        }
      }
    }
    if (!hasSchema) {
      faults.add(name + " accepts no response");
    } else if (!required.isEmpty()) {
      faults.add(name + " requires " + required);
    }
  }

  private static boolean isParserOf(Method parser, Map<String, Object> object)
      throws IllegalAccessException {
    Set<Object> read = new HashSet<>();
    Map<String, Object> recording =
        new HashMap<>(object) {
          @Override
          public Object get(Object field) {
            read.add(field);
            return super.get(field);
          }
        };
    return accepts(parser, recording)
        && read.stream().filter(object.keySet()::contains).count() * 2 > read.size();
  }

  private static boolean accepts(Method parser, Map<String, Object> object)
      throws IllegalAccessException {
    try {
      parser.invoke(null, new Fields(object));
      return true;
    } catch (InvocationTargetException rejected) {
      return false;
    }
  }

  private static List<Method> parsersIn(Path sources) throws IOException, ClassNotFoundException {
    List<Method> parsers = new ArrayList<>();
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains(" of(Fields ")) {
          String name = sources.relativize(file).toString().replace(".java", "").replace('/', '.');
          Stream.of(Class.forName(name).getNestMembers())
              .flatMap(type -> Stream.of(type.getDeclaredMethods()))
              .filter(method -> method.getName().equals("of"))
              .filter(method -> List.of(method.getParameterTypes()).equals(List.of(Fields.class)))
              .forEach(parsers::add);
        }
      }
    }
    parsers.forEach(parser -> parser.setAccessible(true));
    return parsers;
  }

  private void collectObjects(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    if (schema.has("properties") && objectSchemas.add(schema)) {
      schema.get("properties").forEach(this::collectObjects);
    }
    if (schema.has("items")) {
      collectObjects(schema.get("items"));
    }
    alternatives(schema).forEach(this::collectObjects);
  }

  private static List<JsonNode> alternatives(JsonNode schema) {
    return Stream.of("oneOf", "anyOf", "allOf")
        .flatMap(keyword -> schema.path(keyword).valueStream())
        .toList();
  }

  private static List<String> types(JsonNode schema) {
    JsonNode type = schema.path("type");
    return type.isArray()
        ? type.valueStream().map(JsonNode::asString).toList()
        : List.of(type.asString(""));
  }

  private boolean isNullable(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    return types(schema).contains("null")
        || alternatives(schema).stream().anyMatch(this::isNullable);
  }

  private Map<String, Object> sampleObject(JsonNode schema) {
    Map<String, Object> object = new HashMap<>();
    for (var property : schema.path("properties").properties()) {
      object.put(property.getKey(), sample(property.getValue()));
    }
    return object;
  }

  private Object sample(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    return switch (types(schema).getFirst()) {
      case "object" -> sampleObject(schema);
      case "array" -> List.of(sample(schema.path("items")));
      case "integer", "number" -> 1L;
      case "boolean" -> true;
      default ->
          alternatives(schema).isEmpty()
              ? ApiDescription.knownValues(schema).path(0).asString(TEXT)
              : sample(alternatives(schema).getFirst());
    };
  }
}
