package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.Parameter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that {@code /openapi.yaml} documents exactly the server's routes and error codes, and every
 * field of each route.
 */
class OpenApiReferenceTest {

  private static final Path DOCS = Path.of("../docs");

  private static final Pattern CODE_IN_DOCS = Pattern.compile("`[45]\\d\\d ([a-z_]+)`");
  private static final Pattern ROUTE_IN_DOCS = Pattern.compile("`([A-Z]+ /[^`? ]*)");
  private static final String ALLOWED_FIELDS_PREFIX = "Allowed fields: ";

  @TempDir static Path directory;

  private static ApiDescription spec;

  @BeforeAll
  static void loadSpec() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      spec = ApiDescription.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  @Test
  void documentsExactlyTheServerRoutes() throws IOException {
    try (EmptyDeployment deployment = new EmptyDeployment(directory.resolve("routes"))) {
      assertThat(spec.operations().stream().map(Operation::toString))
          .containsExactlyInAnyOrderElementsOf(
              deployment.routes().stream().map(OpenApiReferenceTest::nameOf).toList());
    }
  }

  @Test
  void documentsEveryFieldOfEveryRoute() throws IOException {
    List<String> missing = new ArrayList<>();
    Set<String> checked = new TreeSet<>();
    try (EmptyDeployment deployment = new EmptyDeployment(directory.resolve("fields"))) {
      for (Route route : deployment.routes()) {
        Set<String> documented = fieldsOf(nameOf(route));
        if (route.handlers().containsKey(MediaType.ANY)) {
          continue; // its handler parses fields only after it has verified a signature
        }
        if (route.segments().getFirst().equals("registry")) {
          continue; // Confluent's API allows unknown query parameters
        }
        for (BodyHandler handling : route.handlers().values()) {
          for (String field : allowedFields(handling)) {
            checked.add(field);
            if (!documented.contains(field)) {
              missing.add(nameOf(route) + ": " + field);
            }
          }
        }
      }
    }

    assertThat(checked).contains("cluster", "topic");
    assertThat(missing).isEmpty();
  }

  @Test
  void documentsExactlyTheServerErrorCodes() throws IOException {
    List<String> codes = Arrays.stream(ErrorCode.values()).map(Problem::nameOf).toList();

    assertThat(documentedCodes()).containsExactlyInAnyOrderElementsOf(codes);
  }

  @Test
  void documentsEveryRouteAndCodeMentionedInUserDocs() throws IOException {
    assertThat(find(CODE_IN_DOCS)).isNotEmpty().isSubsetOf(documentedCodes());
    assertThat(find(ROUTE_IN_DOCS))
        .isNotEmpty()
        .isSubsetOf(spec.operations().stream().map(Operation::toString).toList());
  }

  private static String nameOf(Route route) {
    return route.method() + " /" + String.join("/", route.segments());
  }

  /** Returns the names of an operation's parameters and request body properties. */
  private static Set<String> fieldsOf(String name) {
    Operation operation =
        spec.operations().stream()
            .filter(candidate -> candidate.toString().equals(name))
            .findFirst()
            .orElseThrow();
    Set<String> fields = new TreeSet<>();
    operation.parameters().stream().map(Parameter::name).forEach(fields::add);
    for (JsonNode content : operation.bodies().values()) {
      fields.addAll(spec.resolve(content.required("schema")).path("properties").propertyNames());
    }
    JsonNode item = spec.root().path("paths").path(operation.path());
    JsonNode documented = item.path(operation.method().toLowerCase(Locale.ROOT));
    fields.addAll(documented.path("x-json-body").path("properties").propertyNames());
    return fields;
  }

  private static Set<String> documentedCodes() {
    Set<String> codes = new TreeSet<>();
    for (JsonNode codeList : spec.root().findValues("x-codes")) {
      codeList.forEach(code -> codes.add(code.asString()));
    }
    return codes;
  }

  /** Returns the first capturing group of each match in the user documentation. */
  private static Set<String> find(Pattern pattern) throws IOException {
    Set<String> matches = new TreeSet<>();
    try (Stream<Path> files = Files.walk(DOCS)) {
      for (Path file : files.filter(OpenApiReferenceTest::isGuide).toList()) {
        pattern
            .matcher(Files.readString(file))
            .results()
            .forEach(match -> matches.add(match.group(1)));
      }
    }
    return matches;
  }

  private static boolean isGuide(Path file) {
    return file.toString().endsWith(".md")
        && !file.startsWith(DOCS.resolve("internals"))
        && !file.startsWith(DOCS.resolve("decisions"));
  }

  /** Returns the allowed fields, as listed in the handler's error message for an unknown field. */
  private static List<String> allowedFields(BodyHandler handling) {
    if (!(handling instanceof BodyHandler.Buffered(RequestHandler handler, int _))) {
      return List.of();
    }
    Request request =
        TestRequests.anonymous(
            List.of("7", "7"),
            Map.of("no such field", ""),
            TestHeaders.of(Map.of()),
            new byte[0],
            0);
    try {
      handler.handle(request);
      return List.of();
    } catch (ServiceException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
      String detail = e.error().detail();
      int from = detail.indexOf(ALLOWED_FIELDS_PREFIX);
      return from < 0
          ? List.of()
          : List.of(
              detail
                  .substring(from + ALLOWED_FIELDS_PREFIX.length(), detail.indexOf('.', from))
                  .split(", ", -1));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
