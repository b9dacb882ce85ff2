package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.result.ErrorCode;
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
 * {@code /openapi.yaml} has every route with its fields, and every code of a problem. It has
 * nothing else.
 */
class OpenApiReferenceTest {
  private static final Path SOURCES = Path.of("src/main/java/io/ottla/http");
  private static final Path PAGES = Path.of("../docs");

  /** A code follows its status, except for those of the limits per address. */
  private static final Pattern CODE_IN_SOURCE =
      Pattern.compile("(?:\\b[45]\\d\\d,\\s*|(?=\"too_many_))\"([a-z_]+)\"");

  private static final Pattern CODE_IN_PAGE = Pattern.compile("`[45]\\d\\d ([a-z_]+)`");
  private static final Pattern ROUTE_IN_PAGE = Pattern.compile("`([A-Z]+ /[^`? ]*)");
  private static final String KNOWN = "Known here: ";

  @TempDir static Path directory;

  private static ApiDescription api;

  @BeforeAll
  static void read() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      api = ApiDescription.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  @Test
  void hasTheRoutesOfTheServer() throws IOException {
    try (EmptyDeployment server = new EmptyDeployment(directory.resolve("routes"))) {
      assertThat(api.operations().stream().map(Operation::toString))
          .containsExactlyInAnyOrderElementsOf(
              server.routes().stream().map(OpenApiReferenceTest::nameOf).toList());
    }
  }

  @Test
  void hasEveryFieldOfEveryRoute() throws IOException {
    List<String> missing = new ArrayList<>();
    try (EmptyDeployment server = new EmptyDeployment(directory.resolve("fields"))) {
      for (Route route : server.routes()) {
        Set<String> described = fieldsOf(nameOf(route));
        for (Handling handling : route.handlings().values()) {
          for (String field : knownFields(handling)) {
            if (!described.contains(field)) {
              missing.add(nameOf(route) + ": " + field);
            }
          }
        }
      }
    }

    assertThat(missing).isEmpty();
  }

  @Test
  void hasTheCodesOfTheServer() throws IOException {
    Set<String> codes = find(CODE_IN_SOURCE, SOURCES, Integer.MAX_VALUE);
    Arrays.stream(ErrorCode.values()).map(Problem::nameOf).forEach(codes::add);

    assertThat(describedCodes()).containsExactlyInAnyOrderElementsOf(codes);
  }

  @Test
  void hasEveryRouteAndCodeThatThePagesForUsersName() throws IOException {
    assertThat(find(CODE_IN_PAGE, PAGES, 1)).isNotEmpty().isSubsetOf(describedCodes());
    assertThat(find(ROUTE_IN_PAGE, PAGES, 1))
        .isNotEmpty()
        .isSubsetOf(api.operations().stream().map(Operation::toString).toList());
  }

  private static String nameOf(Route route) {
    return route.method() + " /" + String.join("/", route.segments());
  }

  /** Returns the names of the parameters of an operation, and of the members of its bodies. */
  private static Set<String> fieldsOf(String name) {
    Operation operation =
        api.operations().stream()
            .filter(one -> one.toString().equals(name))
            .findFirst()
            .orElseThrow();
    Set<String> fields = new TreeSet<>();
    operation.parameters().stream().map(Parameter::name).forEach(fields::add);
    for (JsonNode content : operation.bodies().values()) {
      fields.addAll(api.resolve(content.required("schema")).path("properties").propertyNames());
    }
    JsonNode item = api.root().path("paths").path(operation.path());
    JsonNode described = item.path(operation.method().toLowerCase(Locale.ROOT));
    fields.addAll(described.path("x-json-body").path("properties").propertyNames());
    return fields;
  }

  private static Set<String> describedCodes() {
    Set<String> codes = new TreeSet<>();
    for (JsonNode some : api.root().findValues("x-codes")) {
      some.forEach(one -> codes.add(one.asString()));
    }
    return codes;
  }

  /** Returns the first group of each match in the files of a directory, down to that depth. */
  private static Set<String> find(Pattern pattern, Path directory, int depth) throws IOException {
    Set<String> found = new TreeSet<>();
    try (Stream<Path> files = Files.walk(directory, depth)) {
      for (Path file : files.filter(one -> one.toString().matches(".*\\.(java|md)")).toList()) {
        pattern.matcher(Files.readString(file)).results().forEach(one -> found.add(one.group(1)));
      }
    }
    return found;
  }

  /** Returns the fields that the server lists when it refuses an unknown one. */
  private static List<String> knownFields(Handling handling) {
    if (!(handling instanceof Handling.OfWhole(RequestHandler handler, int _))) {
      return List.of();
    }
    Request request =
        new Request(
            List.of("7", "7"),
            Map.of("no such field", ""),
            RequestHeaders.of(Map.of()),
            new byte[0],
            0);
    try {
      handler.handle(request);
      return List.of();
    } catch (InvalidJsonException e) {
      String detail = e.refusal().detail();
      int from = detail.indexOf(KNOWN);
      return from < 0
          ? List.of()
          : List.of(
              detail.substring(from + KNOWN.length(), detail.indexOf('.', from)).split(", ", -1));
    } catch (ProblemException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
