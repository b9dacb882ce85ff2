package io.ottla.server;

import static java.util.Collections.nCopies;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates concurrent HTTP load for {@link StartUpTraining}, so that the JVM can profile hot
 * methods and branches. Not thread-safe.
 */
final class TrainingLoad {
  private static final int SINGLE_EVENT_PRODUCERS = 24;
  private static final int BATCH_PRODUCERS = 4;
  private static final int EVENTS_PER_BATCH = 200;
  private static final int WORKERS = 16;
  private static final Pattern LEASE = Pattern.compile("\"lease\":(\"[^\"]+\")");

  private static final String EVENT =
      """
      {"key":"user-17","value":{"page":"/prices","took_ms":12.5,"tags":["a","b"]}}\
      """;

  /** Bounds each request, because a user's first server startup waits for the training run. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private final HttpClient http;
  private final URI url;
  private final Duration duration;

  TrainingLoad(HttpClient http, URI url, Duration duration) {
    this.http = http;
    this.url = url;
    this.duration = duration;
  }

  /** Publishes to and reads from a topic, and blocks until the duration has elapsed. */
  void publishAndRead(String topic) throws InterruptedException {
    List<Client> clients = new ArrayList<>();
    clients.addAll(nCopies(SINGLE_EVENT_PRODUCERS, repeating(publishRequest(topic, 1))));
    clients.addAll(nCopies(BATCH_PRODUCERS, repeating(publishRequest(topic, EVENTS_PER_BATCH))));
    clients.add(repeating(request("events?partition=0&offset=0&topic=" + topic).build()));
    run(clients);
  }

  /** Takes and accepts single jobs, and blocks until the duration has elapsed. */
  void work(String queue) throws InterruptedException {
    run(nCopies(WORKERS, response -> takeRequest(queue, response)));
  }

  /** Chooses requests. */
  private interface Client {
    /** Returns the request that follows a response body, which is empty before the first one. */
    HttpRequest next(String response);
  }

  private static Client repeating(HttpRequest request) {
    return _ -> request;
  }

  private HttpRequest takeRequest(String queue, String previousResponse) {
    Matcher lease = LEASE.matcher(previousResponse);
    String accept = lease.find() ? ",\"accept\":" + lease.group(1) : "";
    return post("queue/" + queue + "/take", "{\"wait_ms\":100" + accept + "}");
  }

  private HttpRequest publishRequest(String topic, int eventCount) {
    String body =
        "{\"topic\":\"%s\",\"events\":[%s%s]}"
            .formatted(topic, EVENT, ("," + EVENT).repeat(eventCount - 1));
    return post("events", body);
  }

  private HttpRequest post(String path, String body) {
    return request(path)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(url.resolve(path)).timeout(REQUEST_TIMEOUT);
  }

  private void run(List<Client> clients) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + duration.toNanos();
    List<Thread> threads = new ArrayList<>();
    for (Client client : clients) {
      threads.add(Thread.startVirtualThread(() -> sendUntil(deadlineNanos, client)));
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private void sendUntil(long deadlineNanos, Client client) {
    try {
      String response = "";
      while (System.nanoTime() - deadlineNanos < 0) {
        response = StartUpTraining.send(http, client.next(response));
      }
    } catch (IOException | InterruptedException e) {
      System.err.println("ottla: a training client failed: " + e);
    }
  }
}
