package io.ottla.torture.run;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * Retries a request for up to 30 seconds while the server responds with 503. Even a healthy server
 * does so while leadership is being transferred back to the preferred leader.
 */
public final class RetryingRequests {
  private static final long TIMEOUT_NANOS = 30_000_000_000L;
  private static final long BACKOFF_NANOS = 20_000_000L;

  private RetryingRequests() {}

  /** Sends a GET and returns the first response other than 503, or the last 503 on timeout. */
  public static Api.Reply get(Api api, String path) throws IOException, InterruptedException {
    return retry(() -> api.get(path));
  }

  /** Sends a POST and returns the first response other than 503, or the last 503 on timeout. */
  public static Api.Reply post(Api api, String path, JsonNode body)
      throws IOException, InterruptedException {
    return retry(() -> api.post(path, body));
  }

  private static Api.Reply retry(Callable<Api.Reply> request)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (true) {
      try {
        Api.Reply reply = request.call();
        if (reply.status() != 503 || System.nanoTime() > deadline) {
          return reply;
        }
      } catch (IOException | InterruptedException | RuntimeException e) {
        throw e;
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
      LockSupport.parkNanos(BACKOFF_NANOS);
    }
  }
}
