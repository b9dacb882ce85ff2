package io.ottla.server;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates concurrent HTTP load for {@link StartUpTraining}, so that the JVM can profile hot
 * methods and branches. Not thread-safe.
 */
final class TrainingLoad {
  private static final int SINGLE_EVENT_PRODUCERS = 24;
  private static final int BATCH_PRODUCERS = 4;
  private static final int EVENTS_PER_BATCH = 200;

  private static final String EVENT =
      """
      {"key":"user-17","value":{"page":"/prices","took_ms":12.5,"tags":["a","b"]}}\
      """;

  /** Bounds each request, because a user's first server startup waits for the training run. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private final HttpClient client;
  private final URI url;
  private final Duration duration;
  private final long startNanos = System.nanoTime();

  TrainingLoad(HttpClient client, URI url, Duration duration) {
    this.client = client;
    this.url = url;
    this.duration = duration;
  }

  /** Publishes to and reads from a topic, and blocks until the duration has elapsed. */
  void run(String topic) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < SINGLE_EVENT_PRODUCERS; i++) {
      threads.add(startRequestLoop(publishRequest(topic, 1)));
    }
    for (int i = 0; i < BATCH_PRODUCERS; i++) {
      threads.add(startRequestLoop(publishRequest(topic, EVENTS_PER_BATCH)));
    }
    String fetchPath = "events?partition=0&offset=0&topic=" + topic;
    threads.add(startRequestLoop(request(fetchPath).build()));
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private HttpRequest publishRequest(String topic, int eventCount) {
    String body =
        "{\"topic\":\"%s\",\"events\":[%s%s]}"
            .formatted(topic, EVENT, ("," + EVENT).repeat(eventCount - 1));
    return request("events")
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(url.resolve(path)).timeout(REQUEST_TIMEOUT);
  }

  private Thread startRequestLoop(HttpRequest request) {
    return Thread.startVirtualThread(
        () -> {
          try {
            while (System.nanoTime() - startNanos < duration.toNanos()) {
              client.send(request, BodyHandlers.discarding());
            }
          } catch (IOException | InterruptedException e) {
            System.err.println("ottla: a training client failed: " + e);
          }
        });
  }
}
