package io.ottla.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Rejects responses that the protocol allows, but that Kafka does not normally send, so that some
 * client may be unable to read them. The fixtures pass every response through {@link #check}.
 */
public final class ResponseShapes {
  private ResponseShapes() {}

  /** Checks a Fetch, ShareFetch or ShareAcknowledge response, and ignores any other. */
  public static void check(ApiMessage response) {
    switch (response) {
      case FetchResponseData fetch ->
          fetch
              .responses()
              .forEach(topic -> topic.partitions().forEach(ResponseShapes::checkFetch));
      case ShareFetchResponseData fetch -> {
        checkShareError(fetch.errorCode(), fetch.responses());
        fetch.responses().forEach(topic -> topic.partitions().forEach(ResponseShapes::checkShare));
      }
      case ShareAcknowledgeResponseData acknowledge ->
          checkShareError(acknowledge.errorCode(), acknowledge.responses());
      default -> {}
    }
  }

  private static void checkShareError(short errorCode, Iterable<?> topics) {
    if (errorCode != Errors.NONE.code()) {
      assertThat(topics).as("topics of a response that failed as a whole").isEmpty();
    }
  }

  private static void checkFetch(FetchResponseData.PartitionData partition) {
    List<RecordBatch> batches = checkBatches(partition.errorCode(), partition.records());
    if (partition.errorCode() == Errors.NONE.code()) {
      assertThat(partition.logStartOffset()).isLessThanOrEqualTo(partition.highWatermark());
      assertThat(partition.lastStableOffset()).isBetween(0L, partition.highWatermark());
    }
    for (RecordBatch batch : batches) {
      assertThat(batch.partitionLeaderEpoch()).as("leader epoch").isNotNegative();
      assertThat(batch.lastOffset()).as("last offset").isLessThan(partition.highWatermark());
    }
  }

  private static void checkShare(ShareFetchResponseData.PartitionData partition) {
    List<Long> sent = new ArrayList<>();
    for (RecordBatch batch : checkBatches(partition.errorCode(), partition.records())) {
      batch.forEach(record -> sent.add(record.offset()));
    }
    assertThat(
            partition.acquiredRecords().stream()
                .flatMapToLong(run -> LongStream.rangeClosed(run.firstOffset(), run.lastOffset()))
                .boxed()
                .toList())
        .as("acquired offsets")
        .isEqualTo(sent);
  }

  private static List<RecordBatch> checkBatches(short errorCode, BaseRecords records) {
    assertThat(records).as("records").isNotNull();
    List<RecordBatch> batches = new ArrayList<>();
    long nextOffset = 0;
    for (RecordBatch batch : ((MemoryRecords) records).batches()) {
      batch.ensureValid();
      assertThat(batch.countOrNull()).as("records at offset %d", batch.baseOffset()).isPositive();
      assertThat(batch.baseOffset()).as("base offset").isGreaterThanOrEqualTo(nextOffset);
      nextOffset = batch.nextOffset();
      batches.add(batch);
    }
    assertThat(batches.stream().mapToInt(RecordBatch::sizeInBytes).sum())
        .as("bytes of complete batches")
        .isEqualTo(errorCode == Errors.NONE.code() ? records.sizeInBytes() : 0);
    return batches;
  }
}
