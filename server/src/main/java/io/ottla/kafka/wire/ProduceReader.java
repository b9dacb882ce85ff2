package io.ottla.kafka.wire;

import io.ottla.storage.record.BatchFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.jspecify.annotations.Nullable;

/**
 * Reads a large Produce request as a sequence of small ones, called parts. Clients send up to 100
 * MiB, which is more than the request pool of the default heap. Kafka's generated parser needs all
 * bytes at once, so this class parses versions 3 to 13 itself. Not thread-safe.
 *
 * <pre>{@code
 * header | transactional id | acks | timeout | [ topic name or id | [ partition | records ] ]
 * }</pre>
 *
 * From version 9 on, lengths are varints, and tagged fields follow the header, each partition, each
 * topic and the request. They are ignored.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>Each partition of the request is in exactly one part, and their order is kept.
 *   <li>A part has at most {@link #PART_BYTES} of records, which are reserved before they are read.
 *       It waits for memory only while it has none, and otherwise ends early.
 *   <li>Records above that size are skipped; see {@link Records#skippedBytes}.
 *   <li>Once half of the request's timeout has passed, the batches of idempotent producers are
 *       skipped too, except in the first part. A client whose request timed out would send all of
 *       it again, and never get an acknowledgement. The batches of other producers are not skipped,
 *       because their next request could overtake the retry.
 * </ol>
 */
public final class ProduceReader {
  /** No valid batch is larger. A request of at most this size is read at once. */
  static final int PART_BYTES = BatchFormat.MAX_BATCH_BYTES;

  private static final short FLEXIBLE_VERSION = 9;
  private static final short TOPIC_ID_VERSION = 13;
  private static final int NULL_LENGTH = -1;

  private final FrameInput input;
  private final RequestBudget budget;
  private final Supplier<RequestBudget> partBudgets;
  private final LongSupplier nanoTime;
  private final long startNanos;
  private final ProduceRequestData head = new ProduceRequestData();
  private short version;
  private int topicsLeft;
  private int partitionsLeft;
  private int partCount;
  private int lateBatchCount;

  /** The name or id of the current topic. */
  private TopicProduceData topic = new TopicProduceData();

  /** The partition whose records come next; null at the end of the request. */
  private @Nullable NextPartition next;

  private record NextPartition(TopicProduceData topic, int index, int recordsBytes) {}

  /**
   * Consecutive partitions of the request.
   *
   * @param budget holds the memory of their records, until the part is closed
   */
  public record Part(ProduceRequestData body, RequestBudget budget) implements AutoCloseable {
    @Override
    public void close() {
      budget.close();
    }
  }

  /**
   * Creates a reader.
   *
   * @param budget is charged for what remains until the response has been written
   * @param partBudgets returns an empty budget for each part
   */
  ProduceReader(
      FrameInput input,
      RequestBudget budget,
      Supplier<RequestBudget> partBudgets,
      LongSupplier nanoTime) {
    this.input = input;
    this.budget = budget;
    this.partBudgets = partBudgets;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /**
   * Reads up to the first batch. Must be called first, and only for a supported version.
   *
   * @return the client id, or an empty string if there is none
   * @throws IOException as for {@link #nextPart}
   */
  public String readHead() throws IOException {
    input.skip(Short.BYTES); // API key
    version = input.next(Short.BYTES).getShort();
    input.skip(Integer.BYTES); // correlation id
    String clientId = readString(input.next(Short.BYTES).getShort());
    skipTaggedFields();
    head.setTransactionalId(readString(readStringLength()))
        .setAcks(input.next(Short.BYTES).getShort())
        .setTimeoutMs(input.next(Integer.BYTES).getInt());
    topicsLeft = readArrayLength();
    next = readNextPartition();
    return Objects.requireNonNullElse(clientId, "");
  }

  /** Returns whether another part follows. Every request has at least one. */
  public boolean hasNextPart() {
    return next != null || partCount == 0;
  }

  /**
   * Blocks until the next part has arrived. The caller must close it before it reads another.
   *
   * @throws InvalidFrameException if the request is malformed
   * @throws IOException if the connection closes
   * @throws BudgetExceededException if memory cannot be reserved, or there are too many elements
   */
  public Part nextPart() throws IOException {
    var part = new Part(head.duplicate(), partBudgets.get());
    try {
      fill(part);
      partCount++;
      return part;
    } catch (IOException | RuntimeException e) {
      part.close();
      throw e;
    }
  }

  /** Returns the number of batches that were skipped because of the request's timeout. */
  public int lateBatchCount() {
    return lateBatchCount;
  }

  private void fill(Part part) throws IOException {
    int partBytes = 0;
    TopicProduceData current = null;
    while (next != null) {
      budget.step();
      int sizeBytes = next.recordsBytes();
      var partition = new PartitionProduceData().setIndex(next.index());
      if (sizeBytes > PART_BYTES || isLate(sizeBytes)) {
        lateBatchCount += sizeBytes > PART_BYTES ? 0 : 1;
        input.skip(sizeBytes);
        Records.putSkipped(sizeBytes, partition);
      } else if (sizeBytes != NULL_LENGTH) {
        if (partBytes == 0) {
          part.budget().admit(sizeBytes);
        } else if (partBytes + sizeBytes > PART_BYTES || !part.budget().tryAdmit(sizeBytes)) {
          return;
        }
        partBytes += sizeBytes;
        Records.put(ByteBuffer.wrap(input.readBytes(sizeBytes)), partition);
      }
      if (current == null || !current.elementKeysAreEqual(next.topic())) {
        current = next.topic().duplicate();
        part.body().topicData().add(current);
      }
      current.partitionData().add(partition);
      skipTaggedFields();
      if (partitionsLeft == 0) {
        skipTaggedFields(); // of the topic
      }
      next = readNextPartition();
    }
  }

  private boolean isLate(int batchBytes) throws IOException {
    long elapsedNanos = nanoTime.getAsLong() - startNanos;
    if (partCount == 0
        || batchBytes < BatchFormat.HEADER_BYTES
        || elapsedNanos <= TimeUnit.MILLISECONDS.toNanos(head.timeoutMs()) / 2) {
      return false;
    }
    ByteBuffer batch = input.next(BatchFormat.HEADER_BYTES);
    return batch.getLong(batch.position() + BatchFormat.PRODUCER_ID) >= 0;
  }

  /** Reads up to the next records. If there are none, consumes the request and returns null. */
  private @Nullable NextPartition readNextPartition() throws IOException {
    while (partitionsLeft == 0 && topicsLeft > 0) {
      topicsLeft--;
      topic = readTopic();
      partitionsLeft = readArrayLength();
      if (partitionsLeft == 0) {
        skipTaggedFields();
      }
    }
    if (partitionsLeft == 0) {
      input.skip(input.remaining()); // tagged fields, and trailing bytes, which Kafka ignores too
      return null;
    }
    partitionsLeft--;
    int index = input.next(Integer.BYTES).getInt();
    int length = readLength();
    return new NextPartition(topic, index, length < 0 ? NULL_LENGTH : input.requireLength(length));
  }

  private TopicProduceData readTopic() throws IOException {
    if (version >= TOPIC_ID_VERSION) {
      ByteBuffer id = input.next(2 * Long.BYTES);
      return new TopicProduceData().setTopicId(new Uuid(id.getLong(), id.getLong()));
    }
    String name = readString(readStringLength());
    if (name == null) {
      throw new InvalidFrameException("a topic of a Produce request has no name");
    }
    return new TopicProduceData().setName(name);
  }

  private int readLength() throws IOException {
    return version >= FLEXIBLE_VERSION
        ? input.readUnsignedVarint() - 1
        : input.next(Integer.BYTES).getInt();
  }

  private int readArrayLength() throws IOException {
    int length = input.requireLength(readLength());
    budget.reserveRequestElements(length);
    return length;
  }

  private int readStringLength() throws IOException {
    return version >= FLEXIBLE_VERSION ? readLength() : input.next(Short.BYTES).getShort();
  }

  private @Nullable String readString(int length) throws IOException {
    if (length < 0) {
      return null;
    }
    if (length > Short.MAX_VALUE) {
      throw new InvalidFrameException("a string has " + length + " bytes");
    }
    budget.reserve((long) Character.BYTES * length);
    return new String(input.readBytes(length), StandardCharsets.UTF_8);
  }

  private void skipTaggedFields() throws IOException {
    int count = version >= FLEXIBLE_VERSION ? input.requireLength(input.readUnsignedVarint()) : 0;
    budget.reserveRequestElements(count);
    for (int i = 0; i < count; i++) {
      var _ = input.readUnsignedVarint(); // the tag
      input.skip(input.readUnsignedVarint());
    }
  }
}
