package io.ottla.state.group.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupRecordJsonTest {
  private static final UUID TOPIC_ID = UUID.fromString("11111111-2222-3333-4444-555555555555");
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC_ID, 1);

  @Test
  void encodesOffsetCommitAsJsonWithFixedFieldOrder() {
    GroupRecord commit =
        new GroupRecord.OffsetSet("g1", PARTITION, CommittedOffset.of("liked", 18, -1, "note", 5));

    assertThat(text(GroupRecordJson.key(commit)))
        .isEqualTo(
            "{\"type\":\"offset\",\"group\":\"g1\",\"topic\":\"liked\","
                + "\"topic_id\":\"11111111-2222-3333-4444-555555555555\",\"partition\":1}");
    assertThat(text(GroupRecordJson.value(commit).orElseThrow()))
        .isEqualTo(
            "{\"version\":1,\"offset\":18,\"leader_epoch\":-1,\"metadata\":\"note\","
                + "\"committed_guarded_ms\":5}");
  }

  @Test
  void groupAndMemberKeysHaveDocumentedFormat() {
    assertThat(text(GroupRecordJson.key(new GroupRecord.GroupRemoved("g1"))))
        .isEqualTo("{\"type\":\"group\",\"group\":\"g1\"}");
    assertThat(text(GroupRecordJson.key(new GroupRecord.MemberRemoved("g1", "7"))))
        .isEqualTo("{\"type\":\"member\",\"group\":\"g1\",\"member_id\":\"7\"}");
  }

  @Test
  void allRecordTypesRoundTrip() throws Exception {
    for (GroupRecord record : samples()) {
      GroupRecord decoded =
          GroupRecordJson.decode(
              GroupRecordJson.key(record), GroupRecordJson.value(record).orElse(null));

      assertThat(decoded).isEqualTo(record);
    }
  }

  @Test
  void rejectsUnknownType() {
    assertThatThrownBy(
            () -> GroupRecordJson.decode(json("{\"type\":\"share\",\"group\":\"g1\"}"), null))
        .isInstanceOf(GroupRecordException.class)
        .hasMessageContaining("type=share");
  }

  @Test
  void rejectsNewerVersionOfKnownType() {
    assertThatThrownBy(() ->
            GroupRecordJson.decode(
                json("{\"type\":\"group\",\"group\":\"g1\"}"), json("{\"version\":2}")))
        .isInstanceOf(GroupRecordException.class)
        .hasMessageContaining("version=2");
  }

  @Test
  void rejectsMalformedKey() {
    for (String key : List.of("", "[]", "{}", "{\"type\":5}", "{\"type\":\"group\"}", "{\"ty")) {
      assertThatThrownBy(() -> GroupRecordJson.decode(json(key), json("{\"version\":1}")))
          .isInstanceOf(GroupRecordException.class);
    }
  }

  private static List<GroupRecord> samples() {
    Member member =
        new Member(
            "7",
            "ottla",
            new Subscription(List.of("liked", "a"), new StartFrom.At(12), 45_000, true),
            true,
            3,
            new TreeMap<>(Map.of(PARTITION, new Ownership("liked", 4, true))),
            "bWV0YQ==");
    GroupHeader header =
        new GroupHeader(
            GroupHeader.CLASSIC,
            4,
            1,
            0,
            new TreeMap<>(Map.of(TOPIC_ID, new GroupTopic(TOPIC_ID, "liked", 6, 3, 7))),
            "opaque",
            new Owner("token:app"));
    return List.of(
        new GroupRecord.GroupSet("g1", header),
        new GroupRecord.GroupRemoved("g1"),
        new GroupRecord.MemberSet("g1", member),
        new GroupRecord.MemberRemoved("g1", "7"),
        new GroupRecord.OffsetSet(
            "g1", PARTITION, CommittedOffset.of("liked", 1L << 40, -1, "\u00e9\n", 5)),
        new GroupRecord.OffsetRemoved("g1", PARTITION, "liked"));
  }

  private static ByteBuffer json(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }

  private static String text(ByteBuffer bytes) {
    return UTF_8.decode(bytes.duplicate()).toString();
  }
}
