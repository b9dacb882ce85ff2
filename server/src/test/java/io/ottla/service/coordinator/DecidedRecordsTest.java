package io.ottla.service.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.coordinator.CoordinatorBatch.DecidedRecords;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DecidedRecordsTest {
  private static final String NOTE = "n".repeat(100_000);

  @Test
  void aDecisionIsNeverDividedIfItFitsIntoOneEntry() {
    List<DecidedRecords> pieces = DecidedRecords.of(commits("g", 30));

    assertThat(pieces).hasSize(1);
    assertThat(pieces.getFirst().events()).hasSize(30);
    CoordinatorBatch round = new CoordinatorBatch();
    assertThat(round.hasRoomFor(pieces.getFirst(), CommitTransaction.EMPTY)).isTrue();
    round.add(DecidedRecords.of(commits("h", 2)).getFirst(), CommitTransaction.EMPTY);
    assertThat(round.hasRoomFor(pieces.getFirst(), CommitTransaction.EMPTY)).isFalse();
  }

  @Test
  void aLargerDecisionIsDividedBetweenGroups() {
    List<GroupRecord> records = new ArrayList<>(commits("g", 20));
    records.addAll(commits("h", 20));

    List<DecidedRecords> pieces = DecidedRecords.of(records);

    assertThat(pieces).extracting(piece -> piece.events().size()).containsExactly(20, 20);
  }

  @Test
  void onlyAGroupThatIsTooLargeIsDividedItself() {
    List<DecidedRecords> pieces = DecidedRecords.of(commits("g", 80));

    assertThat(pieces).allMatch(piece -> piece.sizeBytes() <= DecidedRecords.MOST_BYTES);
    assertThat(pieces.stream().mapToInt(piece -> piece.events().size()).sum()).isEqualTo(80);
  }

  private static List<GroupRecord> commits(String group, int count) {
    List<GroupRecord> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      records.add(
          new GroupRecord.OffsetSet(
              group,
              new TopicPartition(new UUID(1, 1), i),
              CommittedOffset.of("t", i, -1, NOTE, 1_000)));
    }
    return records;
  }
}
