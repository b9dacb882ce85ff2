package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import tools.jackson.databind.JsonNode;

/**
 * A client that retries as {@code docs/events/http.md} prescribes: if the connection fails, or the
 * error is {@code retriable}. Any request can fail in this way, because a busy machine can cause an
 * election or a timeout at any time. Requests must be safe to repeat. Thread-safe.
 */
final class RetryingApi implements AutoCloseable {
  private final Api api;

  RetryingApi(URI url) {
    this.api = new Api(url, Wait.TIMEOUT);
  }

  URI url() {
    return api.url();
  }

  /** Returns a client that sends each request once. */
  Api withoutRetries() {
    return api;
  }

  Api.Reply get(String path) throws IOException, InterruptedException {
    return send(() -> api.get(path)).reply();
  }

  Api.Reply post(String path, JsonNode body) throws IOException, InterruptedException {
    return send(() -> api.post(path, body)).reply();
  }

  /** See {@link Api#restore}. Repeats a restore that has failed with a retriable error. */
  Api.Reply restore(JsonNode body) throws IOException, InterruptedException {
    return send(() -> api.restore(body)).reply();
  }

  /** Creates a named resource. A conflict after a retry means that an earlier attempt succeeded. */
  void create(String path, JsonNode body) throws IOException, InterruptedException {
    send(() -> api.post(path, body)).expect(201, 409);
  }

  /** Deletes a resource. If a retry does not find it, an earlier attempt succeeded. */
  void delete(String path) throws IOException, InterruptedException {
    send(() -> api.delete(path)).expect(204, 404);
  }

  private record Outcome(Api.Reply reply, boolean wasRetried) {
    void expect(int status, int statusOfRepeat) throws IOException {
      if (!wasRetried || reply.status() != statusOfRepeat) {
        reply.expect(status);
      }
    }
  }

  private static Outcome send(Wait.Query<Api.Reply> request)
      throws IOException, InterruptedException {
    Wait wait = new Wait();
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        Api.Reply reply = request.run();
        if (!isRetriable(reply) || !wait.backOff()) {
          return new Outcome(reply, isRetry);
        }
      } catch (ConnectException e) {
        throw new IOException("the server is not running", e);
      } catch (IOException e) {
        if (!wait.backOff()) {
          throw e;
        }
      }
    }
  }

  private static boolean isRetriable(Api.Reply reply) {
    return reply.body().path("retriable").asBoolean(false);
  }

  @Override
  public void close() {
    api.close();
  }
}
