package io.ottla.driver;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A minimal JSON-over-HTTP client for one server, without retries. Thread-safe.
 *
 * <p>Paths may include a query string. A {@link Reply} is returned for any status; only a failed
 * exchange throws.
 */
public final class Api implements AutoCloseable {
  private static final JsonMapper MAPPER = new JsonMapper();

  /** For clients with a short request timeout, which expect that a server may be unreachable. */
  private static final Duration SHORT_CONNECT_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration RESTORE_POLL_INTERVAL = Duration.ofMillis(25);

  private final URI url;
  private final URI baseUrl;
  private final Optional<String> authorization;
  private final Duration timeout;
  private final HttpClient client;

  /** Creates a client whose requests time out only if they hang. */
  public Api(URI url) {
    this(url, DefaultTimeout.DURATION);
  }

  /**
   * Creates a client with the given timeout.
   *
   * @param url the server URL, optionally with credentials: {@code
   *     http://name:token@127.0.0.1:8080}
   * @param timeout the request timeout
   */
  public Api(URI url, Duration timeout) {
    this.url = url;
    this.baseUrl = UserInfo.strip(url);
    this.authorization = UserInfo.authorization(url);
    this.timeout = timeout;
    this.client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(
                timeout.compareTo(DefaultTimeout.DURATION) < 0 ? SHORT_CONNECT_TIMEOUT : timeout)
            .build();
  }

  /** An HTTP response. An empty body is represented by {@link MissingNode}. */
  public record Reply(int status, JsonNode body) {
    /**
     * Checks the status and returns the body.
     *
     * @throws IOException with the actual status and body, if the status differs
     */
    public JsonNode expect(int expected) throws IOException {
      if (status != expected) {
        throw new IOException("expected " + expected + ", but got " + status + ": " + body);
      }
      return body;
    }
  }

  /** Returns the server URL, including any credentials. */
  public URI url() {
    return url;
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static JsonNode parse(String json) {
    return MAPPER.readTree(json);
  }

  /** Percent-encodes a name for use in a path or query. */
  public static String urlEncode(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Sends a GET request and returns the response body as text.
   *
   * @throws IOException if the status is not 200
   */
  public String text(String path) throws IOException, InterruptedException {
    var response = client.send(request(path).build(), BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(path + " returned status " + response.statusCode());
    }
    return response.body();
  }

  public Reply get(String path) throws IOException, InterruptedException {
    return exchange(request(path).GET());
  }

  /** Returns the items of all pages of a list, which each page has in {@code field}. */
  public List<JsonNode> list(String path, String field) throws IOException, InterruptedException {
    List<JsonNode> items = new ArrayList<>();
    String firstPath = path + (path.contains("?") ? "&" : "?") + "limit=1000";
    for (String next = firstPath; next != null; ) {
      JsonNode page = get(next).expect(200);
      page.required(field).forEach(items::add);
      next =
          page.required("next_cursor")
              .stringValueOpt()
              .map(cursor -> firstPath + "&cursor=" + cursor)
              .orElse(null);
    }
    return items;
  }

  public Reply post(String path, JsonNode body) throws IOException, InterruptedException {
    return exchange(
        request(path)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  /**
   * Starts a restore, and waits for its end. Returns 201 with its result, or the status and the
   * problem with which it was rejected or has failed.
   *
   * @param query the query string without {@code ?}; may be empty
   */
  public Reply restore(String query, JsonNode body) throws IOException, InterruptedException {
    return awaitRestore(post("/restore?" + query, body));
  }

  /** Like {@link #restore}, without a query string. */
  public Reply restore(JsonNode body) throws IOException, InterruptedException {
    return awaitRestore(post("/restore", body));
  }

  /**
   * Like {@link #restore}, given the response to {@code POST /restore}. Waits out elections, but at
   * most for {@link DefaultTimeout} without progress.
   */
  public Reply awaitRestore(Reply started) throws IOException, InterruptedException {
    if (started.status() != 202) {
      return started;
    }
    JsonNode status = started.body();
    long changedNanos = System.nanoTime();
    while (status.required("state").asString().equals("running")) {
      if (System.nanoTime() - changedNanos > DefaultTimeout.DURATION.toNanos()) {
        throw new IOException("the restore makes no progress: " + status);
      }
      Thread.sleep(RESTORE_POLL_INTERVAL);
      Reply latest = get("/restore/" + status.required("id").asString());
      if (latest.status() != 503 && !latest.expect(200).equals(status)) {
        status = latest.body();
        changedNanos = System.nanoTime();
      }
    }
    JsonNode error = status.required("error");
    return error.isNull()
        ? new Reply(201, status.required("result"))
        : new Reply(error.required("status").asInt(), error);
  }

  /** Sends a POST request with an {@code Idempotency-Key} header. */
  public Reply postWithKey(String path, String idempotencyKey, JsonNode body)
      throws IOException, InterruptedException {
    return exchange(
        request(path)
            .header("Content-Type", "application/json")
            .header("Idempotency-Key", idempotencyKey)
            .POST(BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  public Reply patch(String path, JsonNode body) throws IOException, InterruptedException {
    return exchange(
        request(path).method("PATCH", BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  /** Sends a POST request with a bearer token, instead of this client's credentials. */
  public Reply postWithToken(String path, String token, JsonNode body)
      throws IOException, InterruptedException {
    return exchange(
        request(path)
            .setHeader("Authorization", "Bearer " + token)
            .POST(BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  /** Sends a POST request with a raw body. */
  public Reply post(String path, String contentType, byte[] body)
      throws IOException, InterruptedException {
    return exchange(
        request(path).header("Content-Type", contentType).POST(BodyPublishers.ofByteArray(body)));
  }

  /** Sends a POST request with an {@code Idempotency-Key} header. */
  public Reply postIdempotent(String path, String key, JsonNode body)
      throws IOException, InterruptedException {
    return exchange(
        request(path)
            .header("Content-Type", "application/json")
            .header("Idempotency-Key", key)
            .POST(BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  public Reply delete(String path) throws IOException, InterruptedException {
    return exchange(request(path).DELETE());
  }

  private HttpRequest.Builder request(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(baseUrl.resolve(path)).timeout(timeout);
    authorization.ifPresent(value -> request.header("Authorization", value));
    return request;
  }

  private Reply exchange(HttpRequest.Builder request) throws IOException, InterruptedException {
    var response = client.send(request.build(), BodyHandlers.ofByteArray());
    byte[] body = response.body();
    JsonNode json = body.length == 0 ? MissingNode.getInstance() : MAPPER.readTree(body);
    return new Reply(response.statusCode(), json);
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
