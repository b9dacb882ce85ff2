package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.Seeds;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests asynchronous calls, and the asynchronous responses of {@link PeerServer}. */
class AsyncConnectionTest {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final int KIND = 7;
  private static final Frame SMALL = Frame.of(KIND, new byte[] {1});

  private final SplittableRandom random = new SplittableRandom(Seeds.current());

  /** The responses of the service "deferred", which the test completes. */
  private final BlockingQueue<CompletableFuture<Frame>> responses = new LinkedBlockingQueue<>();

  @AutoClose private PeerServer server;

  private final class DeferringHandler implements PeerService.ConnectionHandler {
    @Override
    public Frame handle(Frame request) {
      throw new AssertionError("handled synchronously");
    }

    @Override
    public CompletableFuture<Frame> handleAsync(Frame request) {
      CompletableFuture<Frame> response = new CompletableFuture<>();
      responses.add(response);
      return response.copy();
    }
  }

  @BeforeEach
  void startServer() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.register("echo", () -> request -> request);
    server.register("deferred", DeferringHandler::new);
  }

  private PeerClient client(String service) {
    return new PeerClient(server::address, Optional.empty(), service);
  }

  private AsyncConnection connect(String service) {
    return new AsyncConnection(client(service), Thread::new);
  }

  @Test
  void callsOfAnySizeGetTheirOwnResponses() throws Exception {
    try (AsyncConnection connection = connect("echo")) {
      for (int sizeBytes = 1; sizeBytes <= 4 << 20; sizeBytes *= 4) {
        byte[] body = new byte[sizeBytes];
        random.nextBytes(body);
        Frame request = Frame.of(KIND, body);

        assertThat(connection.call(request, NEVER).get().body()).isEqualTo(request.body());
      }
    }
  }

  /** A paused follower must not block the thread that also sends to the other follower. */
  @Test
  void callReturnsWhilePeerDoesNotRead() throws Exception {
    CompletableFuture<Void> resume = new CompletableFuture<>();
    server.registerSocketService(
        "paused",
        socket -> {
          Frame.read(new DataInputStream(socket.getInputStream()), 100)
              .write(socket.getOutputStream());
          resume.join();
        });
    CompletableFuture<Frame> call;
    try (AsyncConnection connection = connect("paused")) {
      connection.call(SMALL, NEVER).get();

      call = connection.call(Frame.allocate(KIND, 16 << 20), NEVER);

      assertThat(call).isNotDone();
    } finally {
      resume.complete(null);
    }
    assertThatThrownBy(call::get).hasCauseInstanceOf(IOException.class);
  }

  @Test
  void secondCallIsRejectedUntilFirstHasItsResponse() throws Exception {
    try (AsyncConnection connection = connect("deferred")) {
      CompletableFuture<Frame> call = connection.call(SMALL, NEVER);

      assertThatThrownBy(() -> connection.call(SMALL, NEVER))
          .isInstanceOf(IllegalStateException.class);
      responses.take().complete(Frame.of(KIND, new byte[] {2}));

      assertThat(call.get().body().get()).isEqualTo((byte) 2);
    }
  }

  @Test
  void failedResponseReachesCallerWithItsMessage() throws Exception {
    try (AsyncConnection connection = connect("deferred")) {
      CompletableFuture<Frame> call = connection.call(SMALL, NEVER);

      responses.take().completeExceptionally(new IOException("no disk"));

      assertThatThrownBy(call::get)
          .cause()
          .isInstanceOf(CallRejectedException.class)
          .hasMessage("no disk");
    }
  }

  /** Otherwise, the late response would acknowledge the next request. */
  @Test
  void timeoutClosesConnection() {
    try (AsyncConnection connection = connect("deferred")) {
      CompletableFuture<Frame> call = connection.call(SMALL, Duration.ZERO);

      assertThatThrownBy(call::get).hasCauseInstanceOf(SocketTimeoutException.class);
      assertThat(connection.call(SMALL, NEVER)).isCompletedExceptionally();
    }
  }

  @Test
  void callFailsIfConnectionIsRejected() {
    try (AsyncConnection connection = connect("missing")) {
      assertThatThrownBy(connection.call(SMALL, NEVER)::get)
          .hasCauseInstanceOf(CallRejectedException.class);
    }
  }

  @Test
  void callFailsIfThreadCannotStart() {
    try (AsyncConnection connection =
        new AsyncConnection(
            client("echo"),
            _ -> {
              throw new OutOfMemoryError("unable to create native thread");
            })) {
      assertThatThrownBy(connection.call(SMALL, NEVER)::get).hasCauseInstanceOf(IOException.class);
    }
  }

  /** A call that never completes would block the leader forever. */
  @Test
  @Tag("merge")
  void everyCallCompletesAndReaderExitsWhenClosedConcurrently() throws Exception {
    for (int round = 0; round < 50; round++) {
      BlockingQueue<Thread> threads = new LinkedBlockingQueue<>();
      AsyncConnection connection =
          new AsyncConnection(
              client("echo"),
              task -> {
                Thread reader = new Thread(task);
                threads.add(reader);
                return reader;
              });
      int closeBeforeCall = random.nextInt(5);
      for (byte number = 0; number < 8; number++) {
        if (number == closeBeforeCall) {
          threads.add(Thread.startVirtualThread(connection::close));
        }
        try {
          Frame response = connection.call(Frame.of(KIND, new byte[] {number}), NEVER).get();
          assertThat(response.body().get()).isEqualTo(number);
        } catch (ExecutionException e) {
          assertThat(e).hasCauseInstanceOf(IOException.class);
        }
      }
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }
}
