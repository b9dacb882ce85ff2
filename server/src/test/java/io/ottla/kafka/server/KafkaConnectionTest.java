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
  void aRequestIsAnsweredWhereverItsBytesAreCut() {
    try (TestService service = new TestService(TestService.everything())) {
      byte[] request = messages.request(ApiKeys.API_VERSIONS, (short) 3, 77);
      byte[] answer = service.answerTo(request);

      assertThat(ByteBuffer.wrap(answer).getInt(4)).isEqualTo(77);
      for (int cut = 0; cut <= request.length; cut++) {
        byte[] first = Arrays.copyOf(request, cut);
        assertThat(service.answerTo(first, Arrays.copyOfRange(request, cut, request.length)))
            .as("cut at %d", cut)
            .isEqualTo(answer);
        if (cut < request.length) {
          assertThat(service.answerTo(first)).as("ended at %d", cut).isEmpty();
        }
      }
    }
  }

  /** librdkafka leaves three bytes behind its request for all topics, since its version 2.1. */
  @Test
  void bytesBehindTheLastFieldAreIgnoredAsKafkaDoes() {
    try (TestService service = new TestService(TestService.everything())) {
      ByteBuffer allTopics = ByteBuffer.allocate(22).putInt(18).putShort(ApiKeys.METADATA.id);
      allTopics.putShort((short) 13).putInt(1).putShort((short) -1); // all other bytes are 0

      byte[] answers =
          service.answerTo(allTopics.array(), messages.request(ApiKeys.API_VERSIONS, (short) 0, 2));

      assertThat(correlationIds(answers)).containsExactly(1, 2);
    }
  }

  @Test
  void largeRequestsGiveTheirMemoryBack() {
    try (TestService service = new TestService(TestService.everything())) {
      ByteBuffer half = ByteBuffer.allocate(5 << 20);
      half.putInt(10 << 20).putShort(ApiKeys.PRODUCE.id).putShort((short) 9).putInt(1);

      assertThat(service.answerTo(half.array())).isEmpty();
      assertThat(service.memory.reservedBytes()).isZero();
    }
  }

  @Test
  void anUnknownVersionOfApiVersionsIsAnsweredInTheOldestForm() {
    try (TestService service = new TestService(List.of())) {
      ByteBuffer request = ByteBuffer.allocate(12).putInt(8).putShort(ApiKeys.API_VERSIONS.id);
      request.putShort((short) 99).putInt(5);

      ByteBuffer answer = ByteBuffer.wrap(service.answerTo(request.array()));

      assertThat(answer.getInt()).isEqualTo(answer.remaining());
      assertThat(answer.getInt()).isEqualTo(5);
      var body = new ApiVersionsResponseData(new ByteBufferAccessor(answer), (short) 0);
      assertThat(body.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
      assertThat(body.apiKeys().find(ApiKeys.API_VERSIONS.id).maxVersion())
          .isEqualTo(ApiVersions.HIGHEST);
    }
  }

  @Test
  void whatIsNoRequestEndsTheConnectionWithoutAnAnswer() {
    try (TestService service = new TestService(List.of())) {
      for (int size : new int[] {-1, 0, 7, 1 << 30, Integer.MAX_VALUE, 0x16030100}) {
        ByteBuffer request = ByteBuffer.allocate(64).putInt(size).putShort(ApiKeys.API_VERSIONS.id);
        assertThat(service.answerTo(request.array())).as("size %d", size).isEmpty();
      }
      for (int key : new int[] {-1, 4, 999}) {
        ByteBuffer request = ByteBuffer.allocate(12).putInt(8).putShort((short) key);
        assertThat(service.answerTo(request.array())).as("api %d", key).isEmpty();
      }
    }
  }

  @Test
  void anHttpRequestIsToldWhereHttpIs() {
    try (TestService service = new TestService(List.of())) {
      for (String method : List.of("GET", "POST", "PUT", "DELETE", "HEAD", "PATCH", "OPTIONS")) {
        String request = method + " /events HTTP/1.1\r\nHost: localhost:9092\r\n\r\n";
        String answer = new String(service.answerTo(request.getBytes(US_ASCII)), US_ASCII);

        assertThat(answer).as(method).startsWith("HTTP/1.1 400 ").contains(TestService.HTTP_URL);
      }
    }
  }

  @Test
  void publishesOverlapAndAreAnsweredInTheirOrder() {
    CountDownLatch allBegun = new CountDownLatch(3);
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            Api.LARGE,
            _ -> {
              allBegun.countDown();
              return new Response.Pending(
                  () -> {
                    allBegun.await(); // so an answer comes only if the others are begun before
                    return new Response.Ready(new ProduceResponse(new ProduceResponseData()));
                  });
            });
    try (TestService service = new TestService(List.of(produce))) {
      byte[] answers =
          service.answerTo(
              messages.request(ApiKeys.PRODUCE, VERSION, 1),
              messages.request(ApiKeys.PRODUCE, VERSION, 2),
              messages.request(ApiKeys.PRODUCE, VERSION, 3),
              messages.request(ApiKeys.API_VERSIONS, (short) 0, 4));

      assertThat(correlationIds(answers)).containsExactly(1, 2, 3, 4);
    }
  }

  @Test
  void anyOtherRequestSeesThePublishesBeforeItDone() {
    Queue<String> events = new ConcurrentLinkedQueue<>();
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            Api.LARGE,
            _ ->
                new Response.Pending(
                    () -> {
                      events.add("published");
                      return new Response.Nothing();
                    }));
    Api<?> heartbeat =
        Api.<HeartbeatRequestData>of(
            ApiKeys.HEARTBEAT,
            0,
            4,
            Api.SMALL,
            _ -> {
              events.add("heartbeat");
              return new Response.Ready(new HeartbeatResponse(new HeartbeatResponseData()));
            });
    try (TestService service = new TestService(List.of(produce, heartbeat))) {
      byte[] answers =
          service.answerTo(
              messages.request(ApiKeys.PRODUCE, VERSION, 1),
              messages.request(ApiKeys.PRODUCE, VERSION, 2),
              messages.request(ApiKeys.HEARTBEAT, VERSION, 3));

      assertThat(events).containsExactly("published", "published", "heartbeat");
      assertThat(correlationIds(answers)).containsExactly(3);
      assertThat(service.memory.reservedBytes()).isZero();
    }
  }

  @Test
  void aChangeIsNotedForTheAuditLog() {
    try (TestService service = new TestService(TestService.everything())) {
      service.answerTo(
          messages.request(ApiKeys.METADATA, VERSION, 1),
          messages.request(ApiKeys.CREATE_TOPICS, VERSION, 2));

      assertThat(service.audited)
          .singleElement()
          .satisfies(
              entry -> {
                assertThat(entry.api()).isEqualTo("CreateTopics");
                assertThat(entry.outcome()).isEqualTo(Audit.AuditOutcome.DONE);
                assertThat(entry.fields()).contains("topics=");
              });
    }
  }

  @Test
  void afterAFailureNothingElseIsAnswered() {
    Api<?> produce =
        Api.<ProduceRequestData>of(
            ApiKeys.PRODUCE,
            3,
            9,
            Api.LARGE,
            call ->
                new Response.Pending(
                    () ->
                        call.body().acks() == 0
                            ? new Response.Close("refused")
                            : new Response.Ready(new ProduceResponse(new ProduceResponseData()))));
    try (TestService service = new TestService(List.of(produce))) {
      byte[] refused = produce((short) 0, 1);

      assertThat(service.answerTo(refused, produce((short) 1, 2))).isEmpty();
    }
  }

  @Test
  void anErrorInALaterAnswerEndsTheConnection() {
    Response.Later fails =
        () -> {
          throw new OutOfMemoryError("made by a test");
        };
    Api<?> produce = Api.of(ApiKeys.PRODUCE, 3, 9, Api.LARGE, _ -> new Response.Pending(fails));
    try (TestService service = new TestService(List.of(produce))) {
      assertThat(service.answerTo(produce((short) 1, 1))).isEmpty();
      assertThat(service.memory.reservedBytes()).isZero();
    }
  }

  private static byte[] produce(short acks, int correlationId) {
    var body = new ProduceRequestData().setAcks(acks).setTransactionalId(null);
    ByteBuffer bytes = ByteBuffer.allocate(100);
    bytes.putInt(0).putShort(ApiKeys.PRODUCE.id).putShort(VERSION).putInt(correlationId);
    bytes.putShort((short) -1);
    body.write(new ByteBufferAccessor(bytes), new ObjectSerializationCache(), VERSION);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    return Arrays.copyOf(bytes.array(), bytes.position());
  }

  private static List<Integer> correlationIds(byte[] answers) {
    List<Integer> ids = new ArrayList<>();
    ByteBuffer rest = ByteBuffer.wrap(answers);
    while (rest.hasRemaining()) {
      int next = rest.getInt() + rest.position();
      ids.add(rest.getInt());
      rest.position(next);
    }
    return ids;
  }
}
