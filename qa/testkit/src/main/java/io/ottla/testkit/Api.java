package io.ottla.testkit;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A client of one server that sends and receives JSON, and repeats nothing. Thread-safe.
 *
 * <p>A path may carry a query. Every status is an answer; only a failed exchange is an exception.
 */
public final class Api implements AutoCloseable {
  private static final JsonMapper MAPPER = new JsonMapper();

  /** A time-out longer than anything that a server does: the server has time limits of its own. */
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final URI url;
  private final URI bareUrl;
  private final Optional<String> authorization;
  private final Duration timeout;
  private final HttpClient client;

  /** Creates a client whose requests fail only if the server does not answer at all. */
  public Api(URI url) {
    this(url, PATIENCE);
  }

  /**
   * Creates a client with a time-out.
   *
   * @param url the server's address. It may contain a name and a token for the server: {@code
   *     http://name:token@127.0.0.1:8080}
   * @param timeout the longest time that a request may take
   */
  public Api(URI url, Duration timeout) {
    this.url = url;
    this.bareUrl = UserInfo.without(url);
    this.authorization = UserInfo.authorization(url);
    this.timeout = timeout;
    this.client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(5))
            .build();
  }

  /** An answer of the server; the body is {@link MissingNode} if there was none. */
  public record Reply(int status, JsonNode body) {
    /**
     * Returns the body if the status is the expected one. Otherwise throws an exception with the
     * status and the body.
     */
    public JsonNode expect(int expected) throws IOException {
      if (status != expected) {
        throw new IOException("expected " + expected + ", but got " + status + ": " + body);
      }
      return body;
    }
  }

  /** Returns the server's address as it was given, credentials included. */
  public URI url() {
    return url;
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static JsonNode parse(String json) {
    return MAPPER.readTree(json);
  }

  /** Returns a name as it stands in a path or a query. */
  public static String encoded(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Returns the body of an answer with status 200, as text. */
  public String text(String path) throws IOException, InterruptedException {
    var response = client.send(request(path).build(), BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(path + " was answered with " + response.statusCode());
    }
    return response.body();
  }

  public Reply get(String path) throws IOException, InterruptedException {
    return exchange(request(path).GET());
  }

  public Reply post(String path, JsonNode body) throws IOException, InterruptedException {
    return exchange(
        request(path)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  public Reply patch(String path, JsonNode body) throws IOException, InterruptedException {
    return exchange(
        request(path).method("PATCH", BodyPublishers.ofByteArray(MAPPER.writeValueAsBytes(body))));
  }

  /** Posts bytes as they are. */
  public Reply post(String path, String contentType, byte[] body)
      throws IOException, InterruptedException {
    return exchange(
        request(path).header("Content-Type", contentType).POST(BodyPublishers.ofByteArray(body)));
  }

  public Reply delete(String path) throws IOException, InterruptedException {
    return exchange(request(path).DELETE());
  }

  private HttpRequest.Builder request(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(bareUrl.resolve(path)).timeout(timeout);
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
