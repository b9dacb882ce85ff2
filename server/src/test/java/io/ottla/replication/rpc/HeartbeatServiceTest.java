package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.replication.rpc.PeerService.ConnectionHandler;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeartbeatServiceTest {
  private PeerServer server;
  private PeerConnection connection;
  private final IncrementalMap requests = new IncrementalMap();
  private final IncrementalMap responses = new IncrementalMap();

  /** Responds with the request, and runs a task in the background. */
  private record EchoService(Runnable task) implements PeerService {
    @Override
    public ByteBuffer handleHeartbeat(ByteBuffer request, Executor background) {
      background.execute(task);
      return request;
    }

    @Override
    public ConnectionHandler newHandler() {
      return request -> request;
    }
  }

  @BeforeEach
  void connect() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.register(HeartbeatService.NAME, new HeartbeatService(server, () -> _ -> Map.of()));
    connection =
        PeerConnection.open(
            server.address(), Optional.empty(), HeartbeatService.NAME, HangTimeout.DURATION);
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    server.close();
  }

  private Map<String, ByteBuffer> exchange(Map<String, ByteBuffer> parts) throws IOException {
    Frame request = Frame.of(HeartbeatService.KIND, requests.encode(parts));
    return responses.decode(connection.call(request, HangTimeout.DURATION).body());
  }

  private Map<String, ByteBuffer> register(int serviceCount, Runnable task) {
    Map<String, ByteBuffer> parts = new HashMap<>();
    for (int i = 0; i < serviceCount; i++) {
      server.register("broker-" + i, new EchoService(task));
      parts.put("broker-" + i, UTF_8.encode("report " + i));
    }
    return parts;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 200})
  void unchangedHeartbeatHasOneByteEachWayForAnyNumberOfServices(int serviceCount)
      throws IOException {
    Map<String, ByteBuffer> parts = register(serviceCount, () -> {});
    exchange(parts);
    long initialBytes = server.receivedBytes() + server.sentBytes();

    assertThat(exchange(parts)).isEqualTo(parts);

    assertThat(server.receivedBytes() + server.sentBytes() - initialBytes).isEqualTo(2);
  }

  @Test
  void unregisteredServiceIsFencedOnAnExistingConnection() throws IOException {
    Map<String, ByteBuffer> parts = register(2, () -> {});
    exchange(parts);

    server.unregisterAndDisconnect("broker-0");

    assertThat(exchange(parts)).containsOnlyKeys("broker-1");
  }

  @Test
  void blockedTaskDelaysNeitherResponsesNorLaterTasks() throws Exception {
    CountDownLatch bothStarted = new CountDownLatch(2);
    Map<String, ByteBuffer> parts =
        register(
            1,
            () -> {
              bothStarted.countDown();
              Uninterruptibles.await(bothStarted::await);
            });

    exchange(parts);
    exchange(parts);

    assertThat(bothStarted.await(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
  }
}
