package io.ottla.service.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.coordinator.CoordinatorBatch.EncodedRecords;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DecidedRecordsTest {
  private static final String LARGE_METADATA = "n".repeat(100_000);

  @Test
  void recordsThatFitInOneEntryAreNotSplit() {
    List<EncodedRecords> chunks = EncodedRecords.encodeInChunks(offsetRecords("g", 30));

    assertThat(chunks).hasSize(1);
    assertThat(chunks.getFirst().events()).hasSize(30);
    CoordinatorBatch batch = new CoordinatorBatch();
    assertThat(batch.hasCapacityFor(chunks.getFirst(), CommitTransaction.EMPTY)).isTrue();
    batch.add(
        EncodedRecords.encodeInChunks(offsetRecords("h", 2)).getFirst(), CommitTransaction.EMPTY);
    assertThat(batch.hasCapacityFor(chunks.getFirst(), CommitTransaction.EMPTY)).isFalse();
  }

  @Test
  void oversizedRecordListIsSplitAtGroupBoundaries() {
    List<GroupRecord> records = new ArrayList<>(offsetRecords("g", 20));
    records.addAll(offsetRecords("h", 20));

    List<EncodedRecords> chunks = EncodedRecords.encodeInChunks(records);

    assertThat(chunks).extracting(chunk -> chunk.events().size()).containsExactly(20, 20);
  }

  @Test
  void recordsOfOneGroupAreSplitIfTooLargeForOneEntry() {
    List<EncodedRecords> chunks = EncodedRecords.encodeInChunks(offsetRecords("g", 80));

    assertThat(chunks)
        .isNotEmpty()
        .allMatch(chunk -> chunk.sizeBytes() <= EncodedRecords.MAX_BYTES);
    assertThat(chunks.stream().mapToInt(chunk -> chunk.events().size()).sum()).isEqualTo(80);
  }

  private static List<GroupRecord> offsetRecords(String group, int count) {
    List<GroupRecord> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      records.add(
          new GroupRecord.OffsetSet(
              group,
              new TopicPartition(new UUID(1, 1), i),
              CommittedOffset.of("t", i, -1, LARGE_METADATA, 1_000)));
    }
    return records;
  }
}
