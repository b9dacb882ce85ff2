package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;

/**
 * Shows that another request has ended before its wait did. The server waits for at most 55
 * seconds, which is too short for the tests' hang detection. This long poll starts before that
 * request and has a shorter wait, so it would have ended first.
 */
final class ReferencePoll {
  private final Api api;
  private final String path;
  private final CompletableFuture<Api.Response> response;

  private ReferencePoll(Api api, String path, CompletableFuture<Api.Response> response) {
    this.api = api;
    this.path = path;
    this.response = response;
  }

  /** Starts a long poll at the end of a topic that nothing else publishes to. */
  static ReferencePoll start(Api api, String topic) {
    String path = "/events?topic=" + topic;
    long offset = api.get(path + "&partition=0&from=latest").ok(200).get("next_offset").asLong();
    String poll = path + "&partition=0&wait_ms=50000&offset=" + offset;
    return new ReferencePoll(
        api, path, CompletableFuture.supplyAsync(() -> api.get(poll), Thread::startVirtualThread));
  }

  /** Asserts that the poll is still waiting, and ends it. */
  void assertStillWaiting() {
    api.post(path, "{\"partition\":0,\"value\":1}").ok(201);
    assertThat(response.join().ok(200).get("events")).as("events of the reference poll").hasSize(1);
  }
}
