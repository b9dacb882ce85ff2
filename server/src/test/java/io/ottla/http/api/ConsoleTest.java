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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the static files of the web console are served. */
class ConsoleTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String BROWSER_ACCEPT = "text/html,application/xhtml+xml,*/*;q=0.8";
  private static final Pattern ASSET_REFERENCE =
      Pattern.compile("(?:src|href)=\"console/([^\"]+)\"");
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
  void servesEveryAssetThatPageReferences() throws Exception {
    Deque<String> pending = new ArrayDeque<>(List.of("index.html"));
    Set<String> loaded = new HashSet<>();
    while (!pending.isEmpty()) {
      String name = pending.pop();
      if (loaded.add(name)) {
        HttpResponse<byte[]> response = get("/console/" + name);
        assertThat(response.statusCode()).as(name).isEqualTo(200);
        pending.addAll(referencedAssets(new String(response.body(), StandardCharsets.UTF_8)));
      }
    }

    assertThat(loaded)
        .containsExactlyInAnyOrder(
            "index.html", "bundle.js", "uPlot.min.css", "theme.css", "app.css", "logo.svg");
  }

  private static Set<String> referencedAssets(String text) {
    return ASSET_REFERENCE.matcher(text).results().map(match -> match.group(1)).collect(toSet());
  }

  @Test
  @Tag("merge")
  void pageRendersInBrowserUnderContentSecurityPolicy(@TempDir Path directory) throws Exception {
    Optional<Path> browser = Chromium.find();
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isPresent();
    try (Chromium chromium =
        Chromium.start(
            browser.get(), directory.resolve("profile"), DEPLOYMENT.url().resolve("/"))) {
      Awaitility.await()
          .until(() -> chromium.evaluate("document.querySelectorAll('#app *').length").asInt() > 0);
    }
  }

  @Test
  void rootReturnsHtmlToBrowsersAndPlainTextOtherwise() throws Exception {
    HttpResponse<byte[]> page = get("/console");

    assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html; charset=utf-8");
    assertThat(get("/", "Accept", BROWSER_ACCEPT).body()).isEqualTo(page.body());
    assertThat(get("/").headers().firstValue("Content-Type")).hasValue("text/plain; charset=utf-8");
  }

  @Test
  void contentSecurityPolicyAllowsOnlySameOriginScripts() throws Exception {
    HttpResponse<byte[]> page = get("/", "Accept", BROWSER_ACCEPT);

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
  void apiReferenceLoadsItsScriptsFromThisServerAndMayContactNoOther() throws Exception {
    HttpResponse<byte[]> page = get("/docs");
    List<String> scripts =
        Pattern.compile("<script src=\"([^\"]+)\"")
            .matcher(new String(page.body(), StandardCharsets.UTF_8))
            .results()
            .map(match -> match.group(1))
            .toList();

    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'none';", "script-src 'self';", "connect-src 'self';");
    assertThat(scripts).containsExactly("docs/scalar.js", "docs/reference.js");
    for (String script : scripts) {
      assertThat(get("/" + script).headers().firstValue("Content-Type").orElseThrow())
          .startsWith("text/javascript");
    }
  }

  @Test
  void returnsNotModifiedForMatchingEtag() throws Exception {
    String etag = get("/console/bundle.js").headers().firstValue("ETag").orElseThrow();

    HttpResponse<byte[]> matching = get("/console/bundle.js", "If-None-Match", "W/\"1\", " + etag);
    HttpResponse<byte[]> mismatching = get("/console/bundle.js", "If-None-Match", "\"1\"");

    assertThat(matching.statusCode()).isEqualTo(304);
    assertThat(matching.body()).isEmpty();
    assertThat(matching.headers().firstValue("ETag")).hasValue(etag);
    assertThat(mismatching.statusCode()).isEqualTo(200);
  }

  @Test
  void compressesAssetIfClientAcceptsGzip() throws Exception {
    HttpResponse<byte[]> compressed =
        get("/console/bundle.js", "Accept-Encoding", "gzip, deflate, br");

    assertThat(compressed.headers().firstValue("Content-Encoding")).hasValue("gzip");
    assertThat(new GZIPInputStream(new ByteArrayInputStream(compressed.body())).readAllBytes())
        .isEqualTo(get("/console/bundle.js").body())
        .hasSizeGreaterThan(compressed.body().length);
  }

  @Test
  void rejectsUnknownAssetsAndPathTraversal() throws IOException {
    Api api = DEPLOYMENT.api();

    api.get("/console/none.js").problem(404, "route_not_found");
    api.get("/console/..%2f..%2fhttp%2fpage%2fopenapi.yaml").problem(400, "bad_request");
    api.get("/console/").problem(404, "route_not_found");
  }
}
