package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.JsonNode;

/**
 * An HTTP client that resends a request to the next node after a {@code 503} or without a response.
 * It throws {@link IOException} if no node has served the request for five minutes. Not
 * thread-safe.
 */
final class FailoverClient {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration BACKOFF = Duration.ofMillis(250);

  private final List<Api> nodes;
  private final BooleanSupplier isReachable;
  private int current;

  /** A request that is safe to repeat. */
  interface Request {
    Api.Reply sendTo(Api node) throws IOException, InterruptedException;
  }

  FailoverClient(List<Api> nodes, int firstIndex, BooleanSupplier isReachable) {
    this.nodes = nodes;
    this.isReachable = isReachable;
    this.current = firstIndex;
  }

  Api.Reply get(String path) throws IOException, InterruptedException {
    return send(node -> node.get(path));
  }

  Api.Reply post(String path, JsonNode body) throws IOException, InterruptedException {
    return send(node -> node.post(path, body));
  }

  Api.Reply send(Request request) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return sendOnce(request);
      } catch (IOException e) {
        if (System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
    }
  }

  /** Makes one attempt. If it fails, selects the next node and backs off before throwing. */
  private Api.Reply sendOnce(Request request) throws IOException, InterruptedException {
    try {
      if (!isReachable.getAsBoolean()) {
        throw new IOException("the deployment is being restored");
      }
      Api.Reply reply = request.sendTo(nodes.get(current));
      if (reply.status() == 503) {
        throw new IOException(reply.toString());
      }
      return reply;
    } catch (IOException e) {
      current = (current + 1) % nodes.size();
      LoadPause.pause(BACKOFF);
      throw e;
    }
  }
}
