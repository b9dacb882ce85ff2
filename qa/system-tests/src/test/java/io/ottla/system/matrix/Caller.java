package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.Api.Reply;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Sends HTTP and Kafka requests with one token, without retries. Thread-safe. */
record Caller(HttpClient client, int httpPort, int kafkaPort, String token) {
  /** Returns the server's URL, including the credentials. */
  URI url() {
    return URI.create("http://token:%s@127.0.0.1:%d".formatted(token, httpPort));
  }

  /**
   * Sends a request of the form {@code METHOD TARGET [BODY]}. Single quotes stand for double
   * quotes.
   *
   * @param headers alternating names and values
   */
  Reply send(String request, String... headers) throws Exception {
    String[] parts = request.replace('\'', '"').split(" ", 3);
    byte[] body = parts.length == 3 ? parts[2].getBytes(UTF_8) : new byte[0];
    return toReply(exchange(parts[0], parts[1], body, headers));
  }

  /** Like {@link #send}, but requires success and returns the body. */
  JsonNode ok(String request, String... headers) throws Exception {
    Reply reply = send(request, headers);
    assertThat(reply.status()).as("%.100s: %s", request, reply.body()).isBetween(200, 204);
    return reply.body();
  }

  /** Like {@link #send}, for a request that starts a restore. See {@link Api#awaitRestore}. */
  Reply restore(String request) throws Exception {
    try (Api api = new Api(URI.create("http://:" + token + "@127.0.0.1:" + httpPort))) {
      return api.awaitRestore(send(request));
    }
  }

  void assertForbidden(String request) throws Exception {
    assertProblem(send(request), 403, "forbidden");
  }

  private HttpResponse<byte[]> exchange(
      String method, String target, byte[] body, String... headers) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + target))
            .timeout(HangTimeout.DURATION)
            .header("Authorization", "Bearer " + token)
            .method(method, BodyPublishers.ofByteArray(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), BodyHandlers.ofByteArray());
  }

  private static Reply toReply(HttpResponse<byte[]> response) {
    return new Reply(response.statusCode(), Api.parse(new String(response.body(), UTF_8)));
  }

  RawKafkaClient connectToBroker(int broker) throws IOException {
    return RawKafkaClient.connect(kafkaPort + broker - 1, token);
  }

  /** Returns the settings for a Kafka client, including the given ones. */
  Map<String, Object> kafkaConfig(Map<String, Object> settings) {
    Map<String, Object> config = new HashMap<>(settings);
    config.put("bootstrap.servers", "127.0.0.1:" + kafkaPort);
    config.put("retry.backoff.ms", 10);
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.mechanism", "PLAIN");
    config.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username='token' password='%s';".formatted(token));
    return config;
  }
}
