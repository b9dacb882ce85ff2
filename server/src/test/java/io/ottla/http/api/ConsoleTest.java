package io.ottla.http.api;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.testkit.Chromium;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The files of the console, as a browser gets them. */
class ConsoleTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String BROWSER = "text/html,application/xhtml+xml,*/*;q=0.8";
  private static final Pattern LOADED =
      Pattern.compile("(?:src|href)=\"console/([^\"]+)\"|(?:from|import) ?\\(?'\\./([^']+)'");
  private static final HttpClient CLIENT = HttpClient.newHttpClient();

  @AfterAll
  static void disconnect() {
    CLIENT.close();
  }

  private static HttpResponse<byte[]> get(String path, String... headers) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(DEPLOYMENT.url().resolve(path));
    return CLIENT.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        BodyHandlers.ofByteArray());
  }

  @Test
  void everyFileThatThePageLoadsIsServed() throws Exception {
    Deque<String> next = new ArrayDeque<>(List.of("index.html"));
    Set<String> loaded = new HashSet<>();
    while (!next.isEmpty()) {
      String name = next.pop();
      if (loaded.add(name)) {
        HttpResponse<byte[]> answer = get("/console/" + name);
        assertThat(answer.statusCode()).as(name).isEqualTo(200);
        next.addAll(loadedBy(new String(answer.body(), StandardCharsets.UTF_8)));
      }
    }

    assertThat(loaded).containsExactlyInAnyOrder("index.html", "bundle.js", "bundle.css");
  }

  private static Set<String> loadedBy(String text) {
    return LOADED
        .matcher(text)
        .results()
        .map(found -> found.group(1) == null ? found.group(2) : found.group(1))
        .collect(toSet());
  }

  @Test
  void aBrowserRunsThePageUnderItsPolicy(@TempDir Path directory) throws Exception {
    Optional<Path> browser = Chromium.find();
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isPresent();
    try (Chromium chromium =
        Chromium.start(
            browser.get(), directory.resolve("profile"), DEPLOYMENT.url().resolve("/"))) {
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> chromium.evaluate("document.querySelectorAll('#app *').length").asInt() > 0);
    }
  }

  @Test
  void aBrowserGetsThePageWhereOthersGetText() throws Exception {
    HttpResponse<byte[]> page = get("/console");

    assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html; charset=utf-8");
    assertThat(get("/", "Accept", BROWSER).body()).isEqualTo(page.body());
    assertThat(get("/").headers().firstValue("Content-Type")).hasValue("text/plain; charset=utf-8");
  }

  @Test
  void thePageMayRunOnlyScriptsOfTheServer() throws Exception {
    HttpResponse<byte[]> page = get("/", "Accept", BROWSER);

    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'none'", "script-src 'self'", "frame-ancestors 'none'")
        .doesNotContain("unsafe");
    assertThat(page.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
    Matcher inline =
        Pattern.compile("<script>|<style|\\sstyle=|\\son\\w+=")
            .matcher(new String(page.body(), StandardCharsets.UTF_8));
    assertThat(inline.find()).isFalse();
  }

  @Test
  void aFileIsSentAgainOnlyIfItIsAnotherOne() throws Exception {
    String tag = get("/console/bundle.js").headers().firstValue("ETag").orElseThrow();

    HttpResponse<byte[]> known = get("/console/bundle.js", "If-None-Match", "W/\"1\", " + tag);
    HttpResponse<byte[]> other = get("/console/bundle.js", "If-None-Match", "\"1\"");

    assertThat(known.statusCode()).isEqualTo(304);
    assertThat(known.body()).isEmpty();
    assertThat(known.headers().firstValue("ETag")).hasValue(tag);
    assertThat(other.statusCode()).isEqualTo(200);
  }

  @Test
  void aFileIsCompressedForWhoAsks() throws Exception {
    HttpResponse<byte[]> zipped = get("/console/bundle.js", "Accept-Encoding", "gzip, deflate, br");

    assertThat(zipped.headers().firstValue("Content-Encoding")).hasValue("gzip");
    assertThat(new GZIPInputStream(new ByteArrayInputStream(zipped.body())).readAllBytes())
        .isEqualTo(get("/console/bundle.js").body())
        .hasSizeGreaterThan(zipped.body().length);
  }

  @Test
  void noOtherFileIsServed() throws IOException {
    Api api = DEPLOYMENT.api();

    api.get("/console/none.js").problem(404, "route_not_found");
    api.get("/console/..%2f..%2fhttp%2fpage%2fopenapi.yaml").problem(404, "route_not_found");
    api.get("/console/").problem(404, "route_not_found");
  }
}
