package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class AppendGateTest {
  private final AppendGate gate = new AppendGate();

  /** The requests that the engine was given, in order. */
  private final List<String> begun = new CopyOnWriteArrayList<>();

  private CompletableFuture<String> request(
      String name, CompletableFuture<AppendEntriesReplyProto> forced) {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  try {
                    gate.pass(
                        () -> {
                          begun.add(name);
                          return forced;
                        });
                    outcome.complete("acked");
                  } catch (IOException e) {
                    outcome.complete(e.getMessage());
                  }
                });
    Awaitility.await().until(() -> outcome.isDone() || thread.getState() == Thread.State.WAITING);
    return outcome;
  }

  private static String soon(CompletableFuture<String> outcome) throws Exception {
    return outcome.get(10, TimeUnit.SECONDS);
  }

  @Test
  void aRequestBeginsOnceTheOneBeforeIsForcedAndOnlyTheLatestWaits() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> forced = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> done =
        CompletableFuture.completedFuture(AppendEntriesReplyProto.getDefaultInstance());
    var first = request("first", forced);
    var second = request("second", done);
    var third = request("third", done);

    assertThat(soon(second)).contains("a later request took its place");
    assertThat(first).isNotDone();
    assertThat(third).isNotDone();
    assertThat(begun).containsExactly("first");

    forced.complete(AppendEntriesReplyProto.getDefaultInstance());
    assertThat(soon(first)).isEqualTo("acked");
    assertThat(soon(third)).isEqualTo("acked");
    assertThat(begun).containsExactly("first", "third");
  }

  @Test
  void aFailureOpensTheGate() throws Exception {
    var first = request("first", CompletableFuture.failedFuture(new IOException("no disk")));
    assertThat(soon(first)).isEqualTo("no disk");

    var _ = request("second", new CompletableFuture<>());
    assertThat(begun).containsExactly("first", "second");
  }

  @Test
  void nobodyWaitsForAReplicaThatIsClosed() throws Exception {
    var first = request("first", new CompletableFuture<>());
    var second = request("second", new CompletableFuture<>());

    gate.close();

    assertThat(soon(first)).contains("closed");
    assertThat(soon(second)).contains("takes part no more");
    assertThat(soon(request("third", new CompletableFuture<>()))).contains("takes part no more");
    assertThat(begun).containsExactly("first");
  }
}
