package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SerialRpcSenderTest {
  private static final Duration TIMEOUT = HangTimeout.DURATION;
  private static final int FRAME_KIND = 7;

  @AutoClose private PeerServer server;
  @AutoClose private PeerClient client;

  @BeforeEach
  void startServer() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.register(
        "echo",
        new PeerService() {
          @Override
          public int maxRequestBytes() {
            return 100;
          }

          @Override
          public ConnectionHandler newHandler() {
            return request -> request;
          }
        });
    client = new PeerClient(server::address, Optional.empty(), "echo");
  }

  private static Frame numberedFrame(int number) {
    return Frame.of(FRAME_KIND, new byte[] {(byte) number});
  }

  @Test
  void callsCompleteInOrder() throws Exception {
    List<Integer> responseOrder = new CopyOnWriteArrayList<>();
    try (SerialRpcSender sender = new SerialRpcSender(client, Thread::new)) {
      List<CompletableFuture<?>> calls = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        calls.add(
            sender
                .call(numberedFrame(i), TIMEOUT)
                .thenAccept(response -> responseOrder.add((int) response.body().get())));
      }
      CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
          .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
    }

    assertThat(responseOrder).hasSize(100).isSorted();
  }

  /** A call that never completes would block the leader forever. */
  @Test
  @Tag("merge")
  void everyCallCompletesWhenSenderIsClosedConcurrently() throws Exception {
    SplittableRandom random = new SplittableRandom(Seeds.current());
    for (int round = 0; round < 200; round++) {
      SerialRpcSender sender = new SerialRpcSender(client, Thread::new);
      long pauseNanos = random.nextLong(300_000);
      Thread closingThread =
          Thread.ofPlatform()
              .start(() -> {
                long startNanos = System.nanoTime();
                while (System.nanoTime() - startNanos < pauseNanos) {
                  Thread.onSpinWait();
                }
                sender.close();
              });
      for (int i = 0; i < 20; i++) {
        CompletableFuture<Frame> call = sender.call(numberedFrame(1), TIMEOUT);
        try {
          assertThat(call.get(HangTimeout.SECONDS, TimeUnit.SECONDS).kind()).isEqualTo(FRAME_KIND);
        } catch (ExecutionException e) {
          assertThat(e).hasCauseInstanceOf(IOException.class);
        }
      }
      closingThread.join();
    }
  }

  /** The operating system may limit the number of threads of a process. */
  @Test
  void callFailsIfThreadCannotStartAndLaterCallSucceeds() throws Exception {
    AtomicBoolean atThreadLimit = new AtomicBoolean(true);
    try (SerialRpcSender sender =
        new SerialRpcSender(client, task -> new LimitedThread(task, atThreadLimit))) {
      CompletableFuture<Frame> firstCall = sender.call(numberedFrame(1), TIMEOUT);
      assertThat(firstCall).isCompletedExceptionally();

      atThreadLimit.set(false);
      assertThat(
              sender
                  .call(numberedFrame(2), TIMEOUT)
                  .get(HangTimeout.SECONDS, TimeUnit.SECONDS)
                  .kind())
          .isEqualTo(FRAME_KIND);
    }
  }

  private static final class LimitedThread extends Thread {
    private final AtomicBoolean atThreadLimit;

    private LimitedThread(Runnable task, AtomicBoolean atThreadLimit) {
      super(task);
      this.atThreadLimit = atThreadLimit;
    }

    @Override
    public void start() {
      if (atThreadLimit.get()) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      super.start();
    }
  }
}
