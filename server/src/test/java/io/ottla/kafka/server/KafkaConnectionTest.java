package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;

class KafkaConnectionTest {
  private static final short VERSION = 4;
  private final RandomMessages messages = new RandomMessages(new Random(7));

  @Test
  void handlesRequestSplitAtAnyByte() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(KafkaServerFixture.stubApis())) {
      byte[] request = messages.request(ApiKeys.API_VERSIONS, (short) 3, 77);
      byte[] response = fixture.exchange(request);

      assertThat(ByteBuffer.wrap(response).getInt(4)).isEqualTo(77);
      for (int split = 0; split <= request.length; split++) {
        byte[] prefix = Arrays.copyOf(request, split);
        assertThat(fixture.exchange(prefix, Arrays.copyOfRange(request, split, request.length)))
            .as("split at %d", split)
            .isEqualTo(response);
        if (split < request.length) {
          assertThat(fixture.exchange(prefix)).as("truncated at %d", split).isEmpty();
        }
      }
    }
  }

  /**
   * Since version 2.1, librdkafka sends three trailing bytes after a Metadata request for all
   * topics.
   */
  @Test
  void ignoresTrailingBytesLikeKafka() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(KafkaServerFixture.stubApis())) {
      ByteBuffer allTopics = ByteBuffer.allocate(22).putInt(18).putShort(ApiKeys.METADATA.id);
      allTopics.putShort((short) 13).putInt(1).putShort((short) -1); // all other bytes are 0

      byte[] responses =
          fixture.exchange(allTopics.array(), messages.request(ApiKeys.API_VERSIONS, (short) 0, 2));

      assertThat(correlationIds(responses)).containsExactly(1, 2);
    }
  }

  @Test
  void truncatedLargeRequestReleasesItsMemory() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(KafkaServerFixture.stubApis())) {
      ByteBuffer partialRequest = ByteBuffer.allocate(5 << 20);
      partialRequest.putInt(10 << 20).putShort(ApiKeys.PRODUCE.id).putShort((short) 9).putInt(1);

      assertThat(fixture.exchange(partialRequest.array())).isEmpty();
      assertThat(fixture.memory.reservedBytes()).isZero();
    }
  }

  @Test
  void unsupportedApiVersionsRequestGetsVersionZeroResponse() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of())) {
      ByteBuffer request = ByteBuffer.allocate(12).putInt(8).putShort(ApiKeys.API_VERSIONS.id);
      request.putShort((short) 99).putInt(5);

      ByteBuffer response = ByteBuffer.wrap(fixture.exchange(request.array()));

      assertThat(response.getInt()).isEqualTo(response.remaining());
      assertThat(response.getInt()).isEqualTo(5);
      var body = new ApiVersionsResponseData(new ByteBufferAccessor(response), (short) 0);
      assertThat(body.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
      assertThat(body.apiKeys().find(ApiKeys.API_VERSIONS.id).maxVersion())
          .isEqualTo(ApiVersions.MAX_VERSION);
    }
  }

  @Test
  void invalidFrameClosesConnectionWithoutResponse() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of())) {
      for (int size : new int[] {-1, 0, 7, 1 << 30, Integer.MAX_VALUE, 0x16030100}) {
        ByteBuffer request = ByteBuffer.allocate(64).putInt(size).putShort(ApiKeys.API_VERSIONS.id);
        assertThat(fixture.exchange(request.array())).as("size %d", size).isEmpty();
      }
      for (int key : new int[] {-1, 4, 999}) {
        ByteBuffer request = ByteBuffer.allocate(12).putInt(8).putShort((short) key);
        assertThat(fixture.exchange(request.array())).as("api %d", key).isEmpty();
      }
    }
  }

  @Test
  void httpRequestGetsErrorWithHttpUrl() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of())) {
      for (String method : List.of("GET", "POST", "PUT", "DELETE", "HEAD", "PATCH", "OPTIONS")) {
        String request = method + " /events HTTP/1.1\r\nHost: localhost:9092\r\n\r\n";
        String response = new String(fixture.exchange(request.getBytes(US_ASCII)), US_ASCII);

        assertThat(response)
            .as(method)
            .startsWith("HTTP/1.1 400 ")
            .contains(KafkaServerFixture.HTTP_URL);
      }
    }
  }

  @Test
  void produceRequestsArePipelinedAndResponsesStayInOrder() {
    CountDownLatch allStarted = new CountDownLatch(3);
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            _ -> {
              allStarted.countDown();
              return new Response.Pending(() -> {
                allStarted.await(); // completes only if all three are in flight
                return new Response.Ready(new ProduceResponse(new ProduceResponseData()));
              });
            });
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(produce))) {
      byte[] responses =
          fixture.exchange(
              messages.request(ApiKeys.PRODUCE, VERSION, 1),
              messages.request(ApiKeys.PRODUCE, VERSION, 2),
              messages.request(ApiKeys.PRODUCE, VERSION, 3),
              messages.request(ApiKeys.API_VERSIONS, (short) 0, 4));

      assertThat(correlationIds(responses)).containsExactly(1, 2, 3, 4);
    }
  }

  @Test
  void otherRequestsWaitForPrecedingProduceRequests() {
    Queue<String> events = new ConcurrentLinkedQueue<>();
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            _ ->
                new Response.Pending(() -> {
                  events.add("published");
                  return new Response.NoResponse();
                }));
    Api<?> heartbeat =
        Api.<HeartbeatRequestData>of(
            ApiKeys.HEARTBEAT,
            0,
            4,
            _ -> {
              events.add("heartbeat");
              return new Response.Ready(new HeartbeatResponse(new HeartbeatResponseData()));
            });
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(produce, heartbeat))) {
      byte[] responses =
          fixture.exchange(
              messages.request(ApiKeys.PRODUCE, VERSION, 1),
              messages.request(ApiKeys.PRODUCE, VERSION, 2),
              messages.request(ApiKeys.HEARTBEAT, VERSION, 3));

      assertThat(events).containsExactly("published", "published", "heartbeat");
      assertThat(correlationIds(responses)).containsExactly(3);
      assertThat(fixture.memory.reservedBytes()).isZero();
    }
  }

  @Test
  void sendsNoFurtherResponsesAfterFailure() {
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            call ->
                new Response.Pending(() ->
                    call.body().acks() == 0
                        ? new Response.Close("rejected")
                        : new Response.Ready(new ProduceResponse(new ProduceResponseData()))));
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(produce))) {
      byte[] failingRequest = produceRequest((short) 0, 1);

      assertThat(fixture.exchange(failingRequest, produceRequest((short) 1, 2))).isEmpty();
    }
  }

  @Test
  void errorInDeferredResponseClosesConnection() {
    Response.Deferred failing =
        () -> {
          throw new OutOfMemoryError("injected error");
        };
    Api<?> produce = Api.of(ApiKeys.PRODUCE, 3, 9, _ -> new Response.Pending(failing));
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(produce))) {
      assertThat(fixture.exchange(produceRequest((short) 1, 1))).isEmpty();
      assertThat(fixture.memory.reservedBytes()).isZero();
    }
  }

  private static byte[] produceRequest(short acks, int correlationId) {
    var body = new ProduceRequestData().setAcks(acks).setTransactionalId(null);
    ByteBuffer bytes = ByteBuffer.allocate(100);
    bytes.putInt(0).putShort(ApiKeys.PRODUCE.id).putShort(VERSION).putInt(correlationId);
    bytes.putShort((short) -1);
    body.write(new ByteBufferAccessor(bytes), new ObjectSerializationCache(), VERSION);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    return Arrays.copyOf(bytes.array(), bytes.position());
  }

  private static List<Integer> correlationIds(byte[] responses) {
    List<Integer> ids = new ArrayList<>();
    ByteBuffer buffer = ByteBuffer.wrap(responses);
    while (buffer.hasRemaining()) {
      int nextFrame = buffer.getInt() + buffer.position();
      ids.add(buffer.getInt());
      buffer.position(nextFrame);
    }
    return ids;
  }
}
