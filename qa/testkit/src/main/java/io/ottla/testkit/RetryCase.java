package io.ottla.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A row of the table in {@code docs/internals/retries.md}: a response, and how clients must treat
 * it. Immutable.
 */
public record RetryCase(
    String name,
    int status,
    String contentType,
    String body,
    String code,
    boolean retried,
    boolean mayBeAppended) {

  /** Reads all rows from the checkout with the given root directory. */
  public static List<RetryCase> readAll(Path root) throws IOException {
    return Files.readAllLines(root.resolve("docs/internals/retries.md")).stream()
        .filter(line -> line.startsWith("| `"))
        .map(line -> List.of(line.replace("`", "").split("\\s*\\|\\s*", -1)))
        .map(cells ->
            new RetryCase(
                cells.get(1),
                Integer.parseInt(cells.get(2)),
                cells.get(3),
                cells.get(4),
                cells.get(5),
                cells.get(6).equals("yes"),
                Boolean.parseBoolean(cells.get(7))))
        .toList();
  }

  /** Returns the response's headers. They have a {@code Location}, which must not be followed. */
  public Map<String, String> headers() {
    return Map.of("Content-Type", contentType, "Location", "/elsewhere");
  }

  @Override
  public String toString() {
    return name;
  }
}
