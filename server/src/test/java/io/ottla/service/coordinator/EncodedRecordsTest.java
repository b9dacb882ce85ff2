package io.ottla.service.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.coordinator.CoordinatorBatch.EncodedRecords;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordException;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EncodedRecordsTest {
  @Test
  void eachChunkHasEachListOfTopicsOnceAndCanBeAppliedAlone() throws GroupRecordException {
    List<Member> members = IntStream.range(0, 40).mapToObj(EncodedRecordsTest::member).toList();
    List<GroupRecord> records =
        members.stream().<GroupRecord>map(m -> new GroupRecord.MemberSet("g", m)).toList();
    var table = new GroupTable();

    List<EncodedRecords> chunks = EncodedRecords.encodeInChunks(records);

    assertThat(chunks).hasSize(2);
    for (EncodedRecords chunk : chunks) {
      assertThat(chunk.events()).filteredOn(e -> e.value().remaining() > 101_000).hasSize(2);
      table.apply(
          chunk.events().stream().map(e -> new GroupTable.KeyValue(e.key(), e.value())).toList());
    }
    assertThat(table.group("g").orElseThrow().members().values()).hasSameElementsAs(members);
  }

  /** Returns a member of 100 KB with one of two subscriptions of 2 KB. */
  private static Member member(int number) {
    List<String> topics =
        IntStream.range(0, 10).mapToObj(i -> "t".repeat(200) + i + number % 2).toList();
    var subscription = new Member.Subscription(topics, StartFrom.LATEST, 6_000, false);
    return Member.newHttpMember("m" + number, subscription, MemberClient.UNKNOWN, 1)
        .withMetadata("x".repeat(100_000));
  }
}
