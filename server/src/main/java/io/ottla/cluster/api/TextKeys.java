package io.ottla.cluster.api;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;

/**
 * The rule for requests that select stored keys by their text. If a topic's keys have a schema,
 * plain text would silently miss its events. Methods block on reading the topic. Thread-safe.
 *
 * <p>Keys have a schema if the topic's key subject exists. Serializers can also name that subject
 * otherwise, or use another registry, so the oldest and the newest stored keys count too.
 */
public final class TextKeys {
  /** Starts each key that has a schema. A raw read returns such a key as text if it is UTF-8. */
  private static final String MAGIC_BYTE = "\0";

  /** A producer spreads its keys over all partitions, so a few of them show its format. */
  private static final int MAX_SAMPLED_PARTITIONS = 8;

  private static final int SAMPLE_BYTES = 64 * 1024;

  /** The ids of the topics in which a read has just found only keys without a schema. */
  private static final Cache<UUID, Boolean> PLAIN_TOPICS =
      Caffeine.newBuilder().expireAfterWrite(Duration.ofSeconds(1)).executor(Runnable::run).build();

  private TextKeys() {}

  /** Returns whether no schema can have encoded the key. */
  public static boolean isPlain(String key) {
    return !key.startsWith(MAGIC_BYTE);
  }

  /**
   * Rejects a field with {@linkplain #isPlain plain} text if the topic's keys have a schema. Fails
   * with a retriable error if they cannot be read.
   */
  public static void validate(ServingCluster cluster, Topic topic, String field) {
    try {
      checkStoredKeys(cluster, topic, field);
    } catch (IOException e) {
      throw ServiceError.of(
              ErrorCode.NO_LEADER, "the keys of topic " + topic.name() + " cannot be read now")
          .retrySoon()
          .exception();
    }
  }

  /** Like {@link #validate}, but reads a topic at most once a second while it is accepted. */
  public static void validateForRead(ServingCluster cluster, Topic topic, String field) {
    try {
      if (PLAIN_TOPICS.getIfPresent(topic.id()) == null && checkStoredKeys(cluster, topic, field)) {
        PLAIN_TOPICS.put(topic.id(), true);
      }
    } catch (IOException _) {
      // The read reports a partition that it needs and cannot read.
    }
  }

  /** Returns whether the topic has any local event. */
  private static boolean checkStoredKeys(ServingCluster cluster, Topic topic, String field)
      throws IOException {
    if (!cluster.schemas().subject(Topic.keySubject(topic.name())).versions().isEmpty()) {
      throw mismatch(topic, field);
    }
    long startNanos = System.nanoTime();
    int sampled = 0;
    for (int i = 0; i < topic.partitions() && sampled < MAX_SAMPLED_PARTITIONS; i++) {
      PartitionReader reader =
          cluster.dataGroup(topic, i).leaderReader(startNanos).orElseThrow(IOException::new);
      LogOffsets offsets = reader.offsets(topic.id(), i).orElseThrow(IOException::new);
      long oldest = Math.max(offsets.logStartOffset(), reader.remoteEndOffset(topic.id(), i));
      if (oldest < offsets.logEndOffset()) {
        sampled++;
        // The last offset may be that of a transaction's marker.
        long newest = Math.max(oldest, offsets.logEndOffset() - 2);
        if (hasFramedKey(reader, topic, i, oldest) || hasFramedKey(reader, topic, i, newest)) {
          throw mismatch(topic, field);
        }
      }
    }
    return sampled > 0;
  }

  private static boolean hasFramedKey(
      PartitionReader reader, Topic topic, int partition, long offset) throws IOException {
    try {
      return DecompressionBusyException.retry(
          () ->
              reader.read(topic.id(), partition, offset, SAMPLE_BYTES)
                      instanceof PartitionRead.Batches read
                  && hasFramedKey(read.bytes(), offset));
    } catch (CorruptBatchException _) {
      return false;
    }
  }

  private static boolean hasFramedKey(ByteBuffer batches, long offset) throws IOException {
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      RecordScanner records = batch.tryPartAt(offset).scanner();
      while (records.next()) {
        if (ValueDecoder.isFramed(records.key())) {
          return true;
        }
      }
    }
    return false;
  }

  private static ServiceException mismatch(Topic topic, String field) {
    return ServiceException.invalid(
        field,
        "topic "
            + topic.name()
            + " has keys with a schema, so a text key would not match:"
            + " give the stored bytes in Base64, as a read with raw=true returns them");
  }
}
