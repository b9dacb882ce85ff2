package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class AppendGateTest {
  private final AppendGate gate = new AppendGate();

  /** The requests that passed the gate, in order. */
  private final List<String> startedRequests = new CopyOnWriteArrayList<>();

  private CompletableFuture<String> startRequest(
      String name, CompletableFuture<AppendEntriesReplyProto> fsync) {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                gate.execute(
                        () -> {
                          startedRequests.add(name);
                          return fsync;
                        })
                    .join();
                outcome.complete("acked");
              } catch (IOException e) {
                outcome.complete(e.getMessage());
              } catch (CompletionException e) {
                outcome.complete(e.getCause().getMessage());
              }
            });
    Awaitility.await().until(() -> outcome.isDone() || thread.getState() == Thread.State.WAITING);
    return outcome;
  }

  private static String awaitOutcome(CompletableFuture<String> outcome) throws Exception {
    return outcome.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void requestWaitsForPreviousFsyncAndSupersedesWaitingRequest() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> fsync = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> completedFsync =
        CompletableFuture.completedFuture(AppendEntriesReplyProto.getDefaultInstance());
    var first = startRequest("first", fsync);
    var second = startRequest("second", completedFsync);
    var third = startRequest("third", completedFsync);

    assertThat(awaitOutcome(second)).contains("superseded by a later request");
    assertThat(first).isNotDone();
    assertThat(third).isNotDone();
    assertThat(startedRequests).containsExactly("first");

    fsync.complete(AppendEntriesReplyProto.getDefaultInstance());
    assertThat(awaitOutcome(first)).isEqualTo("acked");
    assertThat(awaitOutcome(third)).isEqualTo("acked");
    assertThat(startedRequests).containsExactly("first", "third");
  }

  @Test
  void failedRequestReleasesGate() throws Exception {
    var first = startRequest("first", CompletableFuture.failedFuture(new IOException("no disk")));
    assertThat(awaitOutcome(first)).isEqualTo("no disk");

    var _ = startRequest("second", new CompletableFuture<>());
    assertThat(startedRequests).containsExactly("first", "second");
  }

  @Test
  void closeFailsPendingAndNewRequests() throws Exception {
    var first = startRequest("first", new CompletableFuture<>());
    var second = startRequest("second", new CompletableFuture<>());

    gate.close();

    assertThat(awaitOutcome(first)).contains("closed");
    assertThat(awaitOutcome(second)).contains("is no longer running");
    assertThat(awaitOutcome(startRequest("third", new CompletableFuture<>())))
        .contains("is no longer running");
    assertThat(startedRequests).containsExactly("first");
  }
}
