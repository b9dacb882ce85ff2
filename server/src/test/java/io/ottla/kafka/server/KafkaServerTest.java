package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.Records;
import java.io.IOException;
import java.net.InetAddress;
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
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchResponse;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class KafkaServerTest {
  private static final Duration SOON = Duration.ofMillis(300);
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final int LARGE_BYTES = 32 << 20;

  private final RandomMessages messages = new RandomMessages(new Random(1));

  private static Socket connect(KafkaListener listener) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.port());
    socket.setSoTimeout((int) Duration.ofSeconds(60).toMillis());
    return socket;
  }

  private static TestService patient(Duration idle, Duration request, Duration piece) {
    return new TestService(
        TestService.everything(), new KafkaServer.KafkaTimeouts(idle, request, piece));
  }

  @Test
  void aSilentClientIsDisconnected() throws IOException {
    try (TestService service = patient(SOON, LONG, LONG);
        Socket client = connect(service.listen())) {
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aClientThatWaitsForItsAnswerIsNotSilent() throws Exception {
    var begun = new CountDownLatch(1);
    var records = new CountDownLatch(1);
    Response.Later later =
        () -> {
          begun.countDown();
          records.await();
          return new Response.Ready(FetchResponse.of(new FetchResponseData()));
        };
    Api<?> fetch = Api.of(ApiKeys.FETCH, 4, 12, Api.SMALL, _ -> new Response.Pending(later));
    byte[] request = messages.request(ApiKeys.FETCH, (short) 12, 1);
    var limits = new KafkaServer.KafkaTimeouts(Duration.ofSeconds(3), LONG, LONG);
    try (TestService service = new TestService(List.of(fetch), limits);
        Socket waiting = connect(service.listen())) {
      waiting.getOutputStream().write(request);
      begun.await();
      try (Socket silent = connect(service.listen())) {
        assertThat(silent.getInputStream().read()).isEqualTo(-1);
      }

      records.countDown();

      assertThat(waiting.getInputStream().read()).as("the first byte of an answer").isZero();
    }
  }

  @Test
  void aClientThatSendsHalfARequestIsDisconnected() throws IOException {
    try (TestService service = patient(LONG, SOON, LONG);
        Socket client = connect(service.listen())) {
      client.getOutputStream().write(new byte[] {0, 0});

      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aClientThatTakesNoAnswerIsDisconnectedAndItsMemoryGivenBack() throws IOException {
    var written = new CountDownLatch(1);
    Api<?> fetch =
        Api.<FetchRequestData>of(
            ApiKeys.FETCH,
            4,
            12,
            Api.SMALL,
            _ -> {
              var partition = new FetchResponseData.PartitionData();
              Records.put(ByteBuffer.allocateDirect(LARGE_BYTES), partition);
              var topic = new FetchResponseData.FetchableTopicResponse().setTopic("t");
              topic.partitions().add(partition);
              return new Response.Ready(
                  FetchResponse.of(new FetchResponseData().setResponses(List.of(topic))),
                  written::countDown);
            });
    try (TestService service =
            new TestService(List.of(fetch), new KafkaServer.KafkaTimeouts(LONG, LONG, SOON));
        Socket client = connect(service.listen())) {
      client.getOutputStream().write(messages.request(ApiKeys.FETCH, (short) 12, 1));

      Awaitility.await().until(() -> service.server().openConnections() == 0);
      assertThat(written.getCount()).isZero();
    }
  }

  @Test
  void aLargeAnswerArrivesWhole() throws IOException {
    byte[] stored = new byte[3 << 20];
    new Random(3).nextBytes(stored);
    ByteBuffer direct = ByteBuffer.allocateDirect(stored.length).put(stored).flip();
    Api<?> fetch =
        Api.<FetchRequestData>of(
            ApiKeys.FETCH,
            4,
            12,
            Api.SMALL,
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
    try (TestService service = new TestService(List.of(fetch));
        Socket client = connect(service.listen())) {
      client.getOutputStream().write(messages.request(ApiKeys.FETCH, (short) 12, 1));

      byte[] size = client.getInputStream().readNBytes(Integer.BYTES);
      byte[] answer = client.getInputStream().readNBytes(ByteBuffer.wrap(size).getInt());
      var in =
          new ByteBufferAccessor(ByteBuffer.wrap(answer, 5, answer.length - 5)); // behind the head
      var read = new FetchResponseData(in, (short) 12);
      assertThat(read.responses().getFirst().partitions())
          .hasSize(3)
          .allSatisfy(p -> assertThat(Records.of(p)).isEqualTo(ByteBuffer.wrap(stored)));
    }
  }

  @Test
  void curlLearnsWhereHttpIs() throws Exception {
    try (TestService service = new TestService(List.of());
        HttpClient client = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + service.listen().port() + "/events?topic=liked");

      HttpResponse<String> answer =
          client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());

      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body()).contains(TestService.HTTP_URL);
    }
  }

  @Test
  void closingAPortDisconnectsItsClientsAndNoOthers() throws IOException {
    try (TestService service = new TestService(List.of())) {
      KafkaListener closed = service.listen();
      try (Socket client = connect(closed);
          Socket other = connect(service.listen())) {
        Awaitility.await().until(() -> service.server().openConnections() == 2);

        closed.close();

        assertThat(client.getInputStream().read()).isEqualTo(-1);
        assertThatThrownBy(() -> connect(closed)).isInstanceOf(IOException.class);
        other.getOutputStream().write(messages.request(ApiKeys.API_VERSIONS, (short) 0, 1));
        assertThat(other.getInputStream().read()).isZero();
      }
    }
  }

  @Test
  void aTakenPortIsRefused() throws IOException {
    try (TestService service = new TestService(List.of())) {
      int port = service.listen().port();

      assertThatThrownBy(() -> service.server().listen(null, port)).isInstanceOf(IOException.class);
    }
  }
}
