package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ClientRecords;
import io.ottla.kafka.wire.Records;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class KafkaServerTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
  private static final Duration LONG_TIMEOUT = Duration.ofHours(1);
  private static final int LARGE_BYTES = 32 << 20;

  private final RandomMessages messages = new RandomMessages(new Random(1));

  private static Socket connect(KafkaListener listener) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.port());
    socket.setSoTimeout(HangTimeout.MILLIS);
    return socket;
  }

  private static KafkaServerFixture withTimeouts(Duration idle, Duration request, Duration write) {
    return new KafkaServerFixture(
        KafkaServerFixture.stubApis(), new KafkaServer.Timeouts(idle, request, write));
  }

  @Test
  void disconnectsIdleClient() throws IOException {
    try (KafkaServerFixture fixture = withTimeouts(SHORT_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT);
        Socket client = connect(fixture.listen())) {
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void listensOnBothLoopbackAddressesUntilItIsClosed() throws IOException {
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null);
    try (KafkaServerFixture fixture = withTimeouts(SHORT_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT)) {
      KafkaListener listener = fixture.listen();
      try (Socket idle = new Socket(ipv6, listener.port())) {
        idle.setSoTimeout(HangTimeout.MILLIS);
        assertThat(idle.getInputStream().read()).isEqualTo(-1);
      }

      listener.close();

      new ServerSocket(listener.port(), 1, ipv6).close();
    }
  }

  @Test
  void clientWaitingForResponseIsNotIdle() throws Exception {
    var started = new CountDownLatch(1);
    var recordsAvailable = new CountDownLatch(1);
    Response.Deferred deferred =
        () -> {
          started.countDown();
          recordsAvailable.await();
          return new Response.Ready(FetchResponse.of(new FetchResponseData()));
        };
    Api<?> fetch = Api.of(ApiKeys.FETCH, 4, 12, _ -> new Response.Pending(deferred));
    byte[] request = messages.request(ApiKeys.FETCH, (short) 12, 1);
    var timeouts = new KafkaServer.Timeouts(Duration.ofSeconds(3), LONG_TIMEOUT, LONG_TIMEOUT);
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(fetch), timeouts);
        Socket waiting = connect(fixture.listen())) {
      waiting.getOutputStream().write(request);
      started.await();
      try (Socket idle = connect(fixture.listen())) {
        assertThat(idle.getInputStream().read()).isEqualTo(-1);
      }

      recordsAvailable.countDown();

      assertThat(waiting.getInputStream().read()).as("first byte of the response").isZero();
    }
  }

  @Test
  void disconnectsClientThatSendsPartialRequest() throws IOException {
    try (KafkaServerFixture fixture = withTimeouts(LONG_TIMEOUT, SHORT_TIMEOUT, LONG_TIMEOUT);
        Socket client = connect(fixture.listen())) {
      client.getOutputStream().write(new byte[] {0, 0});

      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void disconnectsClientThatDoesNotReadAndReleasesItsBuffer() throws IOException {
    var written = new CountDownLatch(1);
    Api<?> fetch =
        Api.<FetchRequestData>of(
            ApiKeys.FETCH,
            4,
            12,
            _ -> {
              var partition = new FetchResponseData.PartitionData();
              Records.put(ByteBuffer.allocateDirect(LARGE_BYTES), partition);
              var topic = new FetchResponseData.FetchableTopicResponse().setTopic("t");
              topic.partitions().add(partition);
              return new Response.Ready(
                  FetchResponse.of(new FetchResponseData().setResponses(List.of(topic))),
                  written::countDown);
            });
    try (KafkaServerFixture fixture =
            new KafkaServerFixture(
                List.of(fetch),
                new KafkaServer.Timeouts(LONG_TIMEOUT, LONG_TIMEOUT, SHORT_TIMEOUT));
        Socket client = connect(fixture.listen())) {
      client.getOutputStream().write(messages.request(ApiKeys.FETCH, (short) 12, 1));

      // In this order, because the count is also 0 until the connection has been accepted.
      Awaitility.await().until(() -> written.getCount() == 0);
      Awaitility.await().until(() -> fixture.metrics.connections() == 0);
    }
  }

  @Test
  void largeResponseArrivesIntact() throws IOException {
    byte[] stored = new byte[3 << 20];
    new Random(3).nextBytes(stored);
    ByteBuffer direct = ByteBuffer.allocateDirect(stored.length).put(stored).flip();
    Api<?> fetch =
        Api.<FetchRequestData>of(
            ApiKeys.FETCH,
            4,
            12,
            _ -> {
              var topic = new FetchResponseData.FetchableTopicResponse().setTopic("t");
              for (int i = 0; i < 3; i++) {
                var partition = new FetchResponseData.PartitionData().setPartitionIndex(i);
                Records.put(direct, partition);
                topic.partitions().add(partition);
              }
              return new Response.Ready(
                  FetchResponse.of(new FetchResponseData().setResponses(List.of(topic))));
            });
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(fetch));
        Socket client = connect(fixture.listen())) {
      client.getOutputStream().write(messages.request(ApiKeys.FETCH, (short) 12, 1));

      byte[] size = client.getInputStream().readNBytes(Integer.BYTES);
      byte[] response = client.getInputStream().readNBytes(ByteBuffer.wrap(size).getInt());
      var in =
          // skip the response header
          new ByteBufferAccessor(ByteBuffer.wrap(response, 5, response.length - 5));
      var parsed = new FetchResponseData(in, (short) 12);
      assertThat(parsed.responses().getFirst().partitions())
          .hasSize(3)
          .allSatisfy(p -> assertThat(ClientRecords.of(p)).isEqualTo(ByteBuffer.wrap(stored)));
    }
  }

  @Test
  void httpClientGetsErrorWithHttpUrl() throws Exception {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of());
        HttpClient client = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + fixture.listen().port() + "/events?topic=liked");

      HttpResponse<String> response =
          client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());

      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body()).contains(KafkaServerFixture.HTTP_URL);
    }
  }

  @Test
  void closingListenerDisconnectsOnlyItsOwnClients() throws IOException {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of())) {
      KafkaListener listener = fixture.listen();
      try (Socket client = connect(listener);
          Socket other = connect(fixture.listen())) {
        Awaitility.await().until(() -> fixture.metrics.connections() == 2);

        listener.close();

        assertThat(client.getInputStream().read()).isEqualTo(-1);
        assertThatThrownBy(() -> connect(listener)).isInstanceOf(IOException.class);
        other.getOutputStream().write(messages.request(ApiKeys.API_VERSIONS, (short) 0, 1));
        assertThat(other.getInputStream().read()).isZero();
      }
    }
  }

  @Test
  void pipelinedRequestDuringShutdownDoesNotDiscardTheEarlierResponse() throws Exception {
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch released = new CountDownLatch(1);
    Response pending =
        new Response.Pending(
            () -> {
              started.countDown();
              released.await();
              return new Response.Ready(new ProduceResponse(new ProduceResponseData()));
            },
            released::countDown);
    Api<?> produce = Api.<ProduceRequestData>of(ApiKeys.PRODUCE, 3, 9, _ -> pending);
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(produce))) {
      KafkaListener listener = fixture.listen();
      try (Socket client = connect(listener)) {
        client.getOutputStream().write(messages.request(ApiKeys.PRODUCE, (short) 4, 1));
        started.await();

        listener.initiateShutdown();
        client.getOutputStream().write(messages.request(ApiKeys.PRODUCE, (short) 4, 2));

        assertThat(client.getInputStream().readAllBytes()).isNotEmpty();
      }
    }
  }

  @Test
  void listenFailsIfPortIsInUse() throws IOException {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of())) {
      int port = fixture.listen().port();

      assertThatThrownBy(() -> fixture.server().listen(null, port)).isInstanceOf(IOException.class);
    }
  }
}
