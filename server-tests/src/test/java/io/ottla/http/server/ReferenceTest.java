package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.broker.answer.RefusalCode;
import io.ottla.http.head.RequestHeaders;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Handling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whether {@code docs/http.md} has every route, every field of a request and every refusal. */
class ReferenceTest {
  private static final String KNOWN = "Known here: ";

  @TempDir static Path directory;

  private static String reference;

  @BeforeAll
  static void read() throws IOException {
    reference = reference();
  }

  /** Returns the text of {@code docs/http.md}. */
  static String reference() throws IOException {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve("docs/http.md"))) {
      root = root.getParent();
    }
    return Files.readString(root.resolve("docs/http.md"));
  }

  @Test
  void hasEveryRefusal() {
    assertThat(Arrays.stream(RefusalCode.values()).map(Problem::nameOf))
        .allMatch(code -> reference.contains("| `" + code + "` |"));
  }

  @Test
  void hasEveryRouteWithItsFields() throws IOException {
    try (EmptyDeployment server = new EmptyDeployment(directory)) {
      List<String> missing = new ArrayList<>();
      for (Route route : server.routes()) {
        String name = route.method() + " /" + String.join("/", route.segments());
        if (!reference.contains("`" + name + "`")) {
          missing.add(name);
        }
        for (Handling handling : route.handlings().values()) {
          for (String field : fieldsOf(handling)) {
            if (!reference.contains("`" + field + "`")) {
              missing.add(name + ": " + field);
            }
          }
        }
      }

      assertThat(missing).isEmpty();
    }
  }

  /** They are listed for whoever sends one that is not known. */
  static List<String> fieldsOf(Handling handling) {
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
