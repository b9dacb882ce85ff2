package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.handler.topic.Administration;
import io.ottla.kafka.wire.ClientRecords;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.service.admin.TopicRequest;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests that exceed the request memory, which is that of the smallest heap. */
@Tag("merge")
class LargeProduceTest {
  /** The version that franz-go negotiates. */
  private static final int VERSION = 13;

  private static final MemoryPool MEMORY =
      new MemoryPool(MemoryBudget.ofHeap(128 << 20).requestBytes());

  @AutoClose private static KafkaClusterFixture cluster;
  @AutoClose private static KafkaServer server;
  private static int port;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = new KafkaClusterFixture(directory);
    var authenticator =
        new SecuredServerFixture.NameAuthenticator(
            Map.of("writer", "produce:*", "reader", "consume:*"));
    var config =
        new KafkaServer.Config(
            "127.0.0.1",
            KafkaServerFixture.HTTP_URL,
            AuthenticatorChain.of(List.of(authenticator), Optional.empty()),
            Optional.empty(),
            100,
            MEMORY,
            KafkaServer.Timeouts.DEFAULT,
            new AuditLog());
    server = KafkaServer.start(config, cluster.services(), /* autoCreateTopics= */ false);
    port = server.listen(cluster.listenerBroker(), 0).port();
  }

  @AfterEach
  void awaitReleaseOfAllMemory() {
    await().until(() -> MEMORY.reservedBytes() == 0);
  }

  /** With a backlog, franz-go sends a batch of 1 MB for each partition, up to 100 MiB. */
  @Test
  void backlogOfFranzGoIsAppendedByOneRequest() throws IOException {
    Topic topic = createTopic(104);
    try (KafkaSocket socket = logIn("writer")) {
      var init = socket.call(5, new InitProducerIdRequestData().setTransactionalId(null)).data();
      long producerId = ((InitProducerIdResponseData) init).producerId();
      ByteBuffer batch =
          MemoryRecords.withIdempotentRecords(
                  Compression.NONE, producerId, (short) 0, 0, record(1_000_000))
              .buffer();

      var results = produce(socket, request(topic, Collections.nCopies(104, batch)));

      assertThat(results)
          .extracting(PartitionProduceResponse::index)
          .isEqualTo(IntStream.range(0, 104).boxed().toList());
      assertThat(errors(results)).containsOnly(Errors.NONE);
      assertThat(endOffsets(topic)).containsOnly(1L);
    }
  }

  @Test
  void batchThatExceedsTheMemoryFailsAlone() throws IOException {
    Topic topic = createTopic(3);
    try (KafkaSocket socket = logIn("writer")) {
      var results = produce(socket, request(topic, List.of(batch(1), batch(20 << 20), batch(1))));

      assertThat(errors(results))
          .containsExactly(Errors.NONE, Errors.MESSAGE_TOO_LARGE, Errors.NONE);
      assertThat(endOffsets(topic)).containsExactly(1L, 0L, 1L);
      assertThat(socket.tryCall(3, new ApiVersionsRequestData())).isPresent();
    }
  }

  @Test
  void withoutAcksAnErrorClosesTheConnectionAfterTheLastBatch() throws IOException {
    Topic topic = createTopic(8);
    ProduceRequestData request = request(topic, Collections.nCopies(8, batch(1_000_000)));
    request.setAcks((short) 0).topicData().iterator().next().partitionData().getFirst().setIndex(8);

    try (KafkaSocket socket = logIn("writer")) {
      assertThat(socket.tryCall(VERSION, request)).isEmpty();
    }

    assertThat(endOffsets(topic)).containsExactly(0L, 1L, 1L, 1L, 1L, 1L, 1L, 1L);
  }

  @Test
  void senderThatStallsWithinARequestIsEvicted() throws IOException {
    ByteBuffer batch = batch(1_000_000);
    byte[] frame =
        KafkaSocket.frame(VERSION, request(createTopic(8), Collections.nCopies(8, batch)));
    try (KafkaSocket stalled = logIn("writer");
        KafkaSocket socket = logIn("writer")) {
      stalled.sendInBackground(frame, 3_500_000, 1);
      await().until(() -> MEMORY.reservedBytes() > 4_000_000);

      var results = produce(socket, request(createTopic(3), Collections.nCopies(3, batch)));

      assertThat(errors(results)).containsOnly(Errors.NONE);
    }
  }

  @Test
  void principalThatMayNotProduceGetsAnErrorForEachBatch() throws IOException {
    Topic topic = createTopic(5);
    try (KafkaSocket socket = logIn("reader")) {
      var results = produce(socket, request(topic, Collections.nCopies(5, batch(1_000_000))));

      assertThat(errors(results)).hasSize(5).containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    assertThat(endOffsets(topic)).containsOnly(0L);
  }

  @Test
  void onlyMemoryLimitsTheSizeOfARequestThatReads() throws IOException {
    List<MetadataRequestTopic> topics =
        IntStream.range(0, 40)
            .mapToObj(i -> new MetadataRequestTopic().setName(i + "t".repeat(30_000)))
            .toList();
    try (KafkaSocket socket = logIn("reader")) {
      assertThat(socket.tryCall(12, new MetadataRequestData().setTopics(topics))).isPresent();
    }
  }

  private static KafkaSocket logIn(String name) throws IOException {
    return new KafkaSocket(port).logIn(name);
  }

  private static Topic createTopic(int partitions) {
    String name = "t-" + UUID.randomUUID();
    var request = new TopicRequest(Optional.empty(), name, OptionalInt.of(partitions), c -> c);
    cluster.services().topics().create(request);
    Topic topic = cluster.listenerBroker().cluster().view().topic(name).orElseThrow();
    await().until(() -> !endOffsets(topic).contains(-1L));
    return topic;
  }

  /** Has -1 for a partition that does not accept batches yet. */
  private static List<Long> endOffsets(Topic topic) {
    return IntStream.range(0, topic.partitions())
        .mapToObj(partition ->
            cluster
                .listenerBroker()
                .cluster()
                .dataGroup(topic, partition)
                .leaderReader()
                .flatMap(reader -> reader.offsets(topic.id(), partition))
                .map(offsets -> offsets.logEndOffset())
                .orElse(-1L))
        .toList();
  }

  private static SimpleRecord record(int valueBytes) {
    return new SimpleRecord(System.currentTimeMillis(), new byte[valueBytes]);
  }

  private static ByteBuffer batch(int valueBytes) {
    return MemoryRecords.withRecords(Compression.NONE, record(valueBytes)).buffer();
  }

  /** Returns a request with one batch for each partition, and a timeout that never expires. */
  private static ProduceRequestData request(Topic topic, List<ByteBuffer> batches) {
    var data = new TopicProduceData().setTopicId(Administration.toKafkaUuid(topic.id()));
    for (ByteBuffer batch : batches) {
      var partition = new PartitionProduceData().setIndex(data.partitionData().size());
      ClientRecords.put(batch, partition);
      data.partitionData().add(partition);
    }
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(Integer.MAX_VALUE);
    request.topicData().add(data);
    return request;
  }

  private static List<PartitionProduceResponse> produce(
      KafkaSocket socket, ProduceRequestData request) throws IOException {
    var response = (ProduceResponseData) socket.call(VERSION, request).data();
    assertThat(response.responses()).as("topics of the response").hasSize(1);
    return response.responses().iterator().next().partitionResponses();
  }

  private static List<Errors> errors(List<PartitionProduceResponse> results) {
    return results.stream().map(result -> Errors.forCode(result.errorCode())).toList();
  }
}
