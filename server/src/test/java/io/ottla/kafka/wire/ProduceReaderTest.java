package io.ottla.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.storage.record.BatchFormat;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;

/** Reads requests that Kafka's library has serialized. */
class ProduceReaderTest {
  private static final int MAX_RANDOM_BATCH_BYTES = 100_000;

  private final AtomicLong nanoTime = new AtomicLong();

  /** One partition of a request, with all that its handler may use. */
  private record Entry(
      String transactionalId,
      short acks,
      int timeoutMs,
      String topic,
      Uuid topicId,
      int partition,
      ByteBuffer records) {}

  @Test
  void partsHaveAllPartitionsInOrderWithinTheirMemory() {
    Seeds.tryEach(
        200,
        seed -> {
          var random = new Random(new Random(seed).nextLong());
          short version = (short) random.nextInt(3, ApiKeys.PRODUCE.latestVersion() + 1);
          ProduceRequestData request = randomRequest(random, version, MAX_RANDOM_BATCH_BYTES);
          ByteBuffer bytes = serialize(request, version);
          var pool = new MemoryPool(random.nextLong(2, 10) * MAX_RANDOM_BATCH_BYTES);

          List<ProduceRequestData> parts = read(bytes, pool);

          assertThat(parts.stream().flatMap(part -> entries(part).stream()).toList())
              .isEqualTo(entries(request));
          assertThat(bytes.remaining()).as("unread bytes").isZero();
          assertThat(pool.reservedBytes()).isZero();
        });
  }

  @Test
  void malformedRequestIsRejectedAndReleasesItsMemory() {
    var rejections = new AtomicLong();
    Seeds.tryEach(
        2_000,
        seed -> {
          var random = new Random(new Random(seed).nextLong());
          short version = (short) random.nextInt(3, ApiKeys.PRODUCE.latestVersion() + 1);
          ByteBuffer bytes = serialize(randomRequest(random, version, 8), version);
          bytes.put(random.nextInt(8, bytes.limit()), (byte) random.nextInt());
          var pool = new MemoryPool(MAX_RANDOM_BATCH_BYTES);

          try {
            read(bytes, pool);
          } catch (InvalidFrameException e) {
            rejections.incrementAndGet();
          }

          assertThat(pool.reservedBytes()).isZero();
        });
    assertThat(rejections).hasPositiveValue();
  }

  @Test
  void requestWithTooManyPartitionsIsRejectedBeforeItsFirstPart() {
    var partitions = Collections.nCopies(100_000, new PartitionProduceData());
    var request = new ProduceRequestData();
    request.topicData().add(new TopicProduceData().setPartitionData(partitions));
    ProduceReader reader = reader(serialize(request, (short) 9), new MemoryPool(1 << 20));

    assertThatThrownBy(reader::readHead).isInstanceOf(BudgetExceededException.class);
  }

  @Test
  void afterHalfOfTheTimeoutOnlyIdempotentBatchesOfLaterPartsAreSkipped() throws IOException {
    var topic = new TopicProduceData();
    for (long producerId : new long[] {7, 7, -1, 7}) {
      var partition = new PartitionProduceData();
      ByteBuffer batch = ByteBuffer.allocate(ProduceReader.PART_BYTES);
      Records.put(batch.putLong(BatchFormat.PRODUCER_ID, producerId), partition);
      topic.partitionData().add(partition);
    }
    var request = new ProduceRequestData().setTimeoutMs(10_000);
    request.topicData().add(topic);
    ByteBuffer bytes = serialize(request, (short) 13);

    assertThat(skippedAfter(Duration.ofSeconds(5), bytes.duplicate())).containsOnly(false);
    assertThat(skippedAfter(Duration.ofMillis(5_001), bytes.duplicate()))
        .containsExactly(false, true, false, true);
  }

  private List<Boolean> skippedAfter(Duration delay, ByteBuffer bytes) throws IOException {
    ProduceReader reader = reader(bytes, new MemoryPool(1 << 30));
    nanoTime.addAndGet(delay.toNanos());
    return read(reader).stream()
        .flatMap(part -> part.topicData().stream())
        .flatMap(topic -> topic.partitionData().stream())
        .map(partition -> Records.skippedBytes(partition).isPresent())
        .toList();
  }

  /** Returns a reader that consumes the buffer, and reserves its parts from the pool. */
  private ProduceReader reader(ByteBuffer bytes, MemoryPool pool) {
    FrameInput.Source source =
        (target, isLast) -> {
          int count = target.remaining();
          target.put(bytes.slice(bytes.position(), count));
          bytes.position(bytes.position() + count);
          assertThat(isLast).isEqualTo(!bytes.hasRemaining());
        };
    return new ProduceReader(
        new FrameInput(ByteBuffer.allocate(0), bytes.remaining(), source),
        new RequestBudget(
            new MemoryPool(1),
            new MemoryPool(32 << 20).shareOf(Claimant.UNRESTRICTED),
            System::nanoTime),
        () ->
            new RequestBudget(
                new MemoryPool(1), pool.shareOf(Claimant.UNRESTRICTED), nanoTime::get),
        nanoTime::get);
  }

  private List<ProduceRequestData> read(ByteBuffer bytes, MemoryPool pool) throws IOException {
    return read(reader(bytes, pool));
  }

  private static List<ProduceRequestData> read(ProduceReader reader) throws IOException {
    var _ = reader.readHead();
    List<ProduceRequestData> parts = new ArrayList<>();
    while (reader.hasNextPart()) {
      try (ProduceReader.Part part = reader.nextPart()) {
        parts.add(part.body());
      }
    }
    return parts;
  }

  private static List<Entry> entries(ProduceRequestData request) {
    List<Entry> entries = new ArrayList<>();
    for (TopicProduceData topic : request.topicData()) {
      for (PartitionProduceData partition : topic.partitionData()) {
        entries.add(
            new Entry(
                request.transactionalId(),
                request.acks(),
                request.timeoutMs(),
                topic.name(),
                topic.topicId(),
                partition.index(),
                Records.of(partition)));
      }
    }
    return entries;
  }

  private static ProduceRequestData randomRequest(Random random, short version, int maxBytes) {
    var request =
        new ProduceRequestData()
            .setTransactionalId(random.nextBoolean() ? null : "é".repeat(random.nextInt(9)))
            .setAcks((short) random.nextInt(-1, 2))
            .setTimeoutMs(random.nextInt(60_000));
    for (int topics = random.nextInt(5); topics > 0; topics--) {
      var topic = new TopicProduceData();
      if (version >= 13) {
        topic.setTopicId(new Uuid(random.nextInt(2), random.nextInt(2)));
      } else {
        topic.setName("t".repeat(random.nextInt(3)));
      }
      for (int partitions = random.nextInt(4); partitions > 0; partitions--) {
        var partition = new PartitionProduceData().setIndex(random.nextInt());
        if (random.nextInt(8) > 0) {
          Records.put(ByteBuffer.wrap(randomBytes(random, maxBytes)), partition);
        }
        topic.partitionData().add(withRandomTag(random, version, partition));
      }
      request.topicData().add(withRandomTag(random, version, topic));
    }
    return withRandomTag(random, version, request);
  }

  private static <T extends Message> T withRandomTag(Random random, short version, T message) {
    if (version >= 9 && random.nextBoolean()) {
      message.unknownTaggedFields().add(new RawTaggedField(200, randomBytes(random, 9)));
    }
    return message;
  }

  private static byte[] randomBytes(Random random, int maxBytes) {
    byte[] bytes = new byte[random.nextInt(maxBytes)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static ByteBuffer serialize(ProduceRequestData request, short version) {
    var header = new RequestHeaderData().setRequestApiVersion(version).setClientId("kgo");
    return RequestUtils.serialize(
        header, ApiKeys.PRODUCE.requestHeaderVersion(version), request, version);
  }
}
