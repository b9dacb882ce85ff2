package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SerialRpcSenderTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final int KIND = 7;

  @AutoClose private PeerServer server;
  @AutoClose private PeerClient client;

  @BeforeEach
  void listens() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.serve(
        "echo",
        new PeerService() {
          @Override
          public int longestRequestBytes() {
            return 100;
          }

          @Override
          public Answers connected() {
            return request -> request;
          }
        });
    client = new PeerClient(server::address, Optional.empty(), "echo");
  }

  private static Frame numbered(int number) {
    return Frame.of(KIND, new byte[] {(byte) number});
  }

  @Test
  void callsAreAnsweredInTheirOrder() throws Exception {
    List<Integer> answered = new ArrayList<>();
    try (SerialRpcSender lane = new SerialRpcSender(client, Thread::new, true)) {
      List<CompletableFuture<?>> calls = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        int number = i;
        calls.add(
            lane.call(() -> numbered(number), LONG)
                .thenAccept(answer -> answered.add((int) answer.body().get())));
      }
      CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).get(30, TimeUnit.SECONDS);
    }

    assertThat(answered).hasSize(100).isSorted();
  }

  /** A leader waits for ever otherwise. */
  @Test
  void noCallIsForgottenWheneverTheLaneIsClosed() throws Exception {
    SplittableRandom random = new SplittableRandom(Long.getLong("ottla.seed", 1));
    for (int round = 0; round < 200; round++) {
      SerialRpcSender lane = new SerialRpcSender(client, Thread::new, true);
      long pauseNanos = random.nextLong(300_000);
      Thread closing =
          Thread.ofPlatform()
              .start(
                  () -> {
                    long startNanos = System.nanoTime();
                    while (System.nanoTime() - startNanos < pauseNanos) {
                      Thread.onSpinWait();
                    }
                    lane.close();
                  });
      for (int i = 0; i < 20; i++) {
        CompletableFuture<Frame> call = lane.call(() -> numbered(1), LONG);
        try {
          assertThat(call.get(30, TimeUnit.SECONDS).kind()).isEqualTo(KIND);
        } catch (ExecutionException e) {
          assertThat(e).hasCauseInstanceOf(IOException.class);
        }
      }
      closing.join();
    }
  }

  /** A system may limit the threads of a process. */
  @Test
  void aCallFailsWithoutAThreadAndALaterOneFindsOne() throws Exception {
    AtomicBoolean isFull = new AtomicBoolean(true);
    try (SerialRpcSender lane =
        new SerialRpcSender(client, task -> new LimitedThread(task, isFull), true)) {
      CompletableFuture<Frame> first = lane.call(() -> numbered(1), LONG);
      assertThat(first).isCompletedExceptionally();

      isFull.set(false);
      assertThat(lane.call(() -> numbered(2), LONG).get(30, TimeUnit.SECONDS).kind())
          .isEqualTo(KIND);
    }
  }

  private static final class LimitedThread extends Thread {
    private final AtomicBoolean isFull;

    private LimitedThread(Runnable task, AtomicBoolean isFull) {
      super(task);
      this.isFull = isFull;
    }

    @Override
    public void start() {
      if (isFull.get()) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      super.start();
    }
  }
}
