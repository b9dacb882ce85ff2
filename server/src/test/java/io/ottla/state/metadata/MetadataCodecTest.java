package io.ottla.state.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.schema.SchemaChange;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.KeyDigests;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataCodecTest {
  private static final UUID ID = new UUID(1, 2);
  private static final TopicConfig CONFIG =
      TopicConfig.defaults(0.25)
          .withRetentionBytes(1 << 20)
          .withSegmentBytes(4096)
          .withCompression(Compression.ZSTD)
          .withCleanupPolicy(CleanupPolicy.COMPACT)
          .withMaxRecordBytes(1000);
  private static final Topic TOPIC = new Topic(ID, "liked", List.of(1, 2, 1), CONFIG, 17);

  private static final String DELETE_TOPIC_JSON =
      """
      {"kind":"delete_topic","id":"00000000-0000-0001-0000-000000000002","expired_by_source":{"5":2},\
      "end_offsets":[7],"fenced_until_ms":60000}\
      """;

  private static final String FINISH_RESTORE_JSON =
      """
      {"kind":"finish_restore","topic_ids":["00000000-0000-0001-0000-000000000002"],\
      "queue_offsets":{"liked":[7]},"undos":[{"topic_id":"00000000-0000-0001-0000-000000000002",\
      "complete":false,"expired_by_source":{"5":1},"added_sources":{"5":{"id":6,"topic":"old",\
      "topic_id":"00000000-0000-0001-0000-000000000002","start_offsets":[],\
      "scheduled_after_ms":9223372036854775807,"expired":0,"expired_at_ms":0}}}]}\
      """;

  static List<MetadataCommand> commands() {
    List<MetadataCommand> commands = new ArrayList<>(pinnedCommands());
    commands.add(
        new MetadataCommand.ReplaceIncomingWebhook("w", Optional.empty(), Optional.empty()));
    commands.add(new MetadataCommand.CreateQueues(List.of()));
    commands.add(new MetadataCommand.ReplaceSchedule("s", Optional.empty(), Optional.empty()));
    commands.add(
        MetadataCommand.ChangeSchemas.basedOn(
            ClusterView.empty(), new SchemaChange.DeleteVersions("s", List.of(1), true)));
    commands.addAll(
        List.of(
            new MetadataCommand.StartErasure(
                new UUID(1, 2),
                TOPIC.id(),
                KeyDigests.of(TOPIC.id(), List.of(new byte[] {1})),
                List.of(0, 7),
                ErasureBound.ofEpoch(1, 3),
                4,
                Optional.of(List.of(0))),
            new MetadataCommand.CompleteErasure(
                new UUID(1, 2),
                5,
                true,
                List.of(3L),
                List.of(new Rollback(1, 2)),
                Optional.empty()),
            new MetadataCommand.ReopenErasures(List.of(new Rollback(1, 2))),
            new MetadataCommand.ExpireErasures(6),
            new MetadataCommand.PutErasures(List.of())));
    return commands;
  }

  private static List<MetadataCommand> pinnedCommands() {
    return List.of(
        new MetadataCommand.InitializeCluster(Fixtures.identity(7, 3)),
        new MetadataCommand.CreateTopic(ID, "liked", 3, CONFIG, 2, Precedence.FIRST),
        new MetadataCommand.AlterTopic(ID, CONFIG, 4, 2),
        new MetadataCommand.DeleteTopic(ID, Map.of(5L, 2L), List.of(7L), 60_000),
        new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS),
        new MetadataCommand.RegisterConsumer(Optional.of("g1 \"ü\" \uD83D\uDE00"), Owner.ANONYMOUS),
        new MetadataCommand.UnregisterConsumer(1L << 40),
        new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS),
        new MetadataCommand.ExpireProducers(List.of(12L, 1L << 40)),
        new MetadataCommand.PutTopics(List.of(TOPIC)),
        new MetadataCommand.SkipIds(7, 9),
        new MetadataCommand.MarkRecovery(2, true),
        new MetadataCommand.SetBackupDamage(BackupDamage.NONE),
        new MetadataCommand.RecordRejectedTopic("t"),
        new MetadataCommand.SetBackupWriters(BackupWriters.NONE),
        new MetadataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.QUEUES, 5)),
        new MetadataCommand.AllocateProducerIds(100),
        new MetadataCommand.BeginRestore(List.of()),
        new MetadataCommand.FinishRestore(
            List.of(ID),
            Map.of("liked", List.of(7L)),
            List.of(
                new MetadataCommand.FinishRestore.Undo(
                    ID,
                    false,
                    Map.of(5L, 1L),
                    Map.of(5L, new Queue.QueueSource(6, "old", ID, List.of()))))),
        new MetadataCommand.AbandonRestore(ID),
        new MetadataCommand.ReplaceQueue("q", Optional.empty(), Optional.empty()),
        new MetadataCommand.SplitCells(Fixtures.identity(7, 3).split(2, 200)));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void commandRoundTrips(MetadataCommand command) throws IOException {
    ByteBuffer bytes = MetadataCodec.encode(command).asReadOnlyBuffer();

    assertThat(MetadataCodec.decodeCommand(bytes)).isEqualTo(command);
    assertThat(bytes.remaining()).as("decoding does not consume the buffer").isPositive();
  }

  @Test
  void samplesCoverEveryCommandType() {
    assertThat(classes(commands()))
        .isEqualTo(Set.copyOf(Arrays.asList(MetadataCommand.class.getPermittedSubclasses())));
  }

  /** Every later version must be able to read the entries in existing journals. */
  @Test
  void encodingMatchesVersionOneFormat() throws IOException {
    List<MetadataCommand> commands = pinnedCommands();
    Golden golden = Golden.named("split-metadata");
    golden.add("the entry", json(commands.getLast()));
    golden.verify();
    assertThat(commands.stream().limit(commands.size() - 1).map(MetadataCodecTest::json))
        .containsExactly(
            """
            {"kind":"initialize_cluster","identity":{"cluster_id":"00000000-0000-0007-0000-000000000000",\
            "number":7,"name":"c7","log_directory":"c7","default_partitions":3,"retention_hours":168.0,\
            "offsets_topic_id":"00000000-0000-0007-0000-000000000001","brokers":[\
            {"id":1,"host":"127.0.0.1","port":8080,"created_at_ms":100},\
            {"id":2,"host":"127.0.0.1","port":8080,"created_at_ms":100},\
            {"id":3,"host":"127.0.0.1","port":8080,"created_at_ms":100}],"created_at_ms":100,\
            "uses_cells":false,"previous_broker_counts":[],"restore":null,"precedence":{"clusters":[]}}}\
            """,
            """
            {"kind":"create_topic","id":"00000000-0000-0001-0000-000000000002","name":"liked","partitions":3,\
            "config":{"default_retention_ms":900000,"configs":{"cleanup.policy":"compact",\
            "compression.type":"zstd","max.message.bytes":"1000","retention.bytes":"1048576","segment.bytes":"4096"},\
            "replication_factor":0},"first_group":2,"precedence":{"clusters":[]}}\
            """,
            """
            {"kind":"alter_topic","id":"00000000-0000-0001-0000-000000000002",\
            "config":{"default_retention_ms":900000,"configs":{"cleanup.policy":"compact",\
            "compression.type":"zstd","max.message.bytes":"1000","retention.bytes":"1048576","segment.bytes":"4096"},\
            "replication_factor":0},"partitions":4,"first_group":2}\
            """,
            DELETE_TOPIC_JSON,
            "{\"kind\":\"register_consumer\",\"group\":null,\"owner\":\"anonymous\"}",
            "{\"kind\":\"register_consumer\",\"group\":\"g1 \\\"ü\\\""
                + " \uD83D\uDE00\",\"owner\":\"anonymous\"}",
            "{\"kind\":\"unregister_consumer\",\"id\":1099511627776}",
            "{\"kind\":\"register_producer\",\"name\":\"web-1\",\"owner\":\"anonymous\"}",
            "{\"kind\":\"expire_producers\",\"ids\":[12,1099511627776]}",
            """
            {"kind":"put_topics","topics":[{"id":"00000000-0000-0001-0000-000000000002","name":"liked",\
            "group_of_partition":[1,2,1],"config":{"default_retention_ms":900000,"configs":{"cleanup.policy":"compact",\
            "compression.type":"zstd","max.message.bytes":"1000","retention.bytes":"1048576","segment.bytes":"4096"},\
            "replication_factor":0},"created_at_ms":17,\
            "origins":[],"expansions":[],"precedence":{"clusters":[]}}]}\
            """,
            "{\"kind\":\"skip_ids\",\"consumers\":7,\"producers\":9}",
            "{\"kind\":\"mark_recovery\",\"number\":2,\"is_complete\":true}",
            "{\"kind\":\"set_backup_damage\",\"damage\":"
                + "{\"objects\":[],\"count\":0,\"checked_at_ms\":0,\"scrubbed_key\":\"\"}}",
            "{\"kind\":\"record_rejected_topic\",\"name\":\"t\"}",
            "{\"kind\":\"set_backup_writers\",\"writers\":"
                + "{\"ids\":[],\"known_restore_point\":0,\"lease_holder\":null}}",
            "{\"kind\":\"set_limits\",\"limits\":{\"by_kind\":{\"queues\":5}}}",
            "{\"kind\":\"allocate_producer_ids\",\"count\":100}",
            "{\"kind\":\"begin_restore\",\"topics\":[]}",
            FINISH_RESTORE_JSON,
            "{\"kind\":\"abandon_restore\",\"topic_id\":\"00000000-0000-0001-0000-000000000002\"}",
            "{\"kind\":\"replace_queue\",\"name\":\"q\",\"expected\":null,\"replacement\":null}");
  }

  /** These strings are persisted, so they must not depend on the names of the enum constants. */
  @Test
  void encodesSettingsWithKafkaNames() {
    assertThat(
            Arrays.stream(Compression.values())
                .map(value -> encodedSettings(TopicConfig.defaults(1).withCompression(value))))
        .containsExactly(
            "{'compression.type':'uncompressed'}",
            "{}",
            "{'compression.type':'snappy'}",
            "{'compression.type':'lz4'}",
            "{'compression.type':'zstd'}");
    assertThat(
            Arrays.stream(CleanupPolicy.values())
                .map(value -> encodedSettings(TopicConfig.defaults(1).withCleanupPolicy(value))))
        .containsExactly(
            "{}",
            "{'cleanup.policy':'compact'}",
            "{'cleanup.policy':'compact,delete'}",
            "{'cleanup.policy':''}");
  }

  private static String encodedSettings(TopicConfig config) {
    MetadataCommand command = new MetadataCommand.AlterTopic(ID, config, 1);
    try {
      assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command))).isEqualTo(command);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    String json = json(command).replace('"', '\'');
    String prefix = "'configs':";
    return json.substring(
        json.indexOf(prefix) + prefix.length(), json.indexOf(",'replication_factor'"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"LZ4\"", "\"ZSTD\"", "\"lz5\"", "\"\"", "3", "\"3\"", "null"})
  void unknownCompressionThrowsIoException(String compression) {
    MetadataCommand command = new MetadataCommand.AlterTopic(ID, CONFIG, 1);
    String json = json(command).replace("\"zstd\"", compression);

    assertThatThrownBy(() -> MetadataCodec.decodeCommand(bytes(1, json)))
        .isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "null",
        "[]",
        "{}",
        "{\"id\":1}",
        "{\"kind\":\"format_disk\",\"id\":1}",
        "{\"kind\":\"unregister_consumer\"}",
        "{\"kind\":\"unregister_consumer\",\"id\":null}",
        "{\"kind\":\"unregister_consumer\",\"id\":1.5}",
        "{\"kind\":\"unregister_consumer\",\"id\":\"x\"}",
        "{\"kind\":\"unregister_consumer\",\"id\":1,\"id\":2}",
        "{\"kind\":\"unregister_consumer\",\"id\":1,\"more\":2}",
        "{\"kind\":\"unregister_consumer\",\"id\":1} {}",
        "{\"kind\":\"unregister_consumer\",\"id\":1",
        "{\"kind\":\"register_producer\",\"name\":\"\",\"owner\":\"anonymous\"}",
        "{\"kind\":\"register_producer\",\"name\":null,\"owner\":\"anonymous\"}",
        "{\"kind\":\"delete_topic\",\"id\":\"x\"}"
      })
  void malformedCommandThrowsIoException(String json) {
    assertThatThrownBy(() -> MetadataCodec.decodeCommand(bytes(1, json)))
        .isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 2, 123})
  void unsupportedVersionThrowsIoException(int version) {
    ByteBuffer bytes = bytes(version, "{\"kind\":\"unregister_consumer\",\"id\":1}");

    assertThatThrownBy(() -> MetadataCodec.decodeCommand(bytes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("version=" + version);
    assertThatThrownBy(() -> MetadataCodec.decodeCommand(ByteBuffer.allocate(0)))
        .isInstanceOf(IOException.class);
  }

  @Test
  void truncatedCommandThrowsIoException() {
    byte[] encoded = MetadataCodec.encode(commands().getFirst()).array();

    for (int length = 0; length < encoded.length; length++) {
      ByteBuffer truncated = ByteBuffer.wrap(encoded, 0, length);
      assertThatThrownBy(() -> MetadataCodec.decodeCommand(truncated))
          .isInstanceOf(IOException.class);
    }
  }

  private static Set<Class<?>> classes(List<?> values) {
    return values.stream().map(Object::getClass).collect(Collectors.toSet());
  }

  private static String json(MetadataCommand command) {
    byte[] bytes = MetadataCodec.encode(command).array();
    return new String(bytes, 1, bytes.length - 1, UTF_8);
  }

  private static ByteBuffer bytes(int version, String json) {
    byte[] utf8 = json.getBytes(UTF_8);
    return ByteBuffer.allocate(1 + utf8.length).put((byte) version).put(utf8).flip();
  }
}
