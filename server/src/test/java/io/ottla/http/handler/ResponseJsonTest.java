package io.ottla.http.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.QuarantineListing.ListedDirectory;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.service.admin.verification.ClusterCheck.Damage;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import io.ottla.service.consumer.ConsumerDescription;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.ConsumerSummary;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.GroupDescription.MemberDescription;
import io.ottla.service.consumer.GroupDescription.OwnedPartition;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.GroupState;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.offset.CommitResult.Committed;
import io.ottla.service.consumer.offset.OffsetsResult;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.offset.SeekResult;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.monitoring.SummarizeGroups.GroupSummary;
import io.ottla.service.monitoring.TopicSummary;
import io.ottla.service.produce.DescribeProducers.RegisteredProducer;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Producer;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Verifies JSON response bodies byte for byte: field names and order, number and time formats, and
 * omitted fields.
 */
class ResponseJsonTest {
  private static final UUID ID = new UUID(1, 2);
  private static final long CREATED_MS = 1_760_000_000_000L;
  private static final NamedPartition LIKED_0 = new NamedPartition("liked", 0);
  private static final NamedPartition LIKED_1 = new NamedPartition("liked", 1);
  private static final ConsumerMembership MEMBERSHIP =
      new ConsumerMembership(7, "g \"ü\" \\ 😀", 3, List.of(LIKED_0, LIKED_1), List.of(LIKED_1));
  private static final PartitionProgress PROGRESS =
      new PartitionProgress(
          "liked",
          0,
          OptionalLong.of(5),
          OptionalLong.of(4),
          9,
          9,
          OptionalLong.of(5),
          OptionalLong.of(70));
  private static final PartitionProgress NO_PROGRESS =
      new PartitionProgress(
          "liked",
          1,
          OptionalLong.empty(),
          OptionalLong.empty(),
          0,
          0,
          OptionalLong.of(0),
          OptionalLong.of(0));

  private static String responseBody(RequestHandler handler) throws Exception {
    Request request =
        TestRequests.anonymous(List.of(), Map.of(), TestHeaders.of(Map.of()), new byte[0], 0);
    return ((Reply.Buffered) handler.handle(request)).body().toString();
  }

  private static String json(Record document) throws Exception {
    return responseBody(_ -> Reply.json(200, document));
  }

  private static TopicDescription topic(double retentionHours, OptionalInt leader) {
    return new TopicDescription(
        ID,
        "liked",
        "c1",
        TopicConfig.defaults(retentionHours)
            .withSegmentBytes(1 << 20)
            .withCompression(Compression.ZSTD)
            .withCleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE)
            .withMaxRecordBytes(1000),
        TopicConfig.DEFAULT_MIN_ID_WINDOW_MS,
        false,
        CREATED_MS,
        List.of(),
        List.of(
            new PartitionDescription(
                0,
                leader,
                List.of(1, 2),
                3,
                1L << 40,
                1L << 40,
                List.of(
                    new ReplicaDescription(
                        1, "c1/broker-1/topics/liked-0", 3, 9, 1024, 24, 1000, 51)),
                List.of(),
                List.of())));
  }

  private static ClusterDescription cluster(
      Optional<List<ListedDirectory>> quarantined, Optional<List<TopicDescription>> topics) {
    return new ClusterDescription(
        ID,
        "c1",
        2,
        0,
        "little",
        "c1",
        3,
        1.5,
        false,
        List.of(
            new BrokerDescription(
                1,
                "127.0.0.1",
                8080,
                OptionalInt.of(9092),
                BrokerState.RUNNING,
                "c1/broker-1",
                Optional.empty(),
                Optional.empty()),
            new BrokerDescription(
                2,
                "127.0.0.1",
                8080,
                OptionalInt.empty(),
                BrokerState.FAILED,
                "c1/broker-2",
                Optional.of("disk\n\t</b>é"),
                Optional.empty())),
        Optional.of("127.0.0.1:9092"),
        Optional.empty(),
        true,
        CREATED_MS,
        quarantined,
        topics);
  }

  @Test
  void serializesClusterList() throws Exception {
    var unlisted =
        new OfflineCluster(
            "old", Optional.empty(), OfflineCluster.OfflineState.UNLISTED, "it is not listed");
    var damaged =
        new OfflineCluster(
            "c2", Optional.of("c2"), OfflineCluster.OfflineState.DAMAGED, "its file is torn");
    ClusterDescription online = cluster(Optional.empty(), Optional.empty());

    assertThat(
            json(
                new ClusterRoutes.ClusterListJson(
                    List.of(withoutBackup(online)),
                    List.of(
                        ClusterRoutes.OfflineClusterJson.of(unlisted),
                        ClusterRoutes.OfflineClusterJson.of(damaged)),
                    Optional.empty())))
        .isEqualTo(
            """
            {"clusters":[{"durability":"little","cluster_id":"00000000-0000-0001-0000-000000000002","name":"c1","num_brokers":2,\
            "replication_factor":2,"tolerated_failures":0,"log_directory":"c1","partitions":3,\
            "retention_ms":5400000,"brokers":[{"id":1,\
            "host":"127.0.0.1","port":8080,"kafka_port":9092,"state":"running","directory":"c1/broker-1"},{"id":2,\
            "host":"127.0.0.1","port":8080,"state":"failed","directory":"c1/broker-2",\
            "reason":"disk\\n\\t</b>é"}],"kafka_address":"127.0.0.1:9092","kafka_error":null,"is_default":true,\
            "created_at":"2025-10-09T08:53:20Z"}],\
            "offline":[{"log_directory":"old","state":"unlisted","reason":"it is not listed"},\
            {"log_directory":"c2","name":"c2","state":"damaged","reason":"its file is torn"}],\
            "next_cursor":null}
            """);
    assertThat(json(new ClusterRoutes.ClusterListJson(List.of(), List.of(), Optional.empty())))
        .isEqualTo(
            """
            {"clusters":[],"next_cursor":null}
            """);
  }

  @Test
  void serializesClusterWithTopics() throws Exception {
    var quarantined =
        new ListedDirectory(
            1, "/data/c1/broker-1.quarantined-1", CREATED_MS + 120, 17, "older-copy");

    assertThat(
            json(
                withoutBackup(
                    cluster(
                        Optional.of(List.of(quarantined)),
                        Optional.of(List.of(topic(168, OptionalInt.of(2))))))))
        .isEqualTo(
            """
            {"durability":"little","cluster_id":"00000000-0000-0001-0000-000000000002","name":"c1","num_brokers":2,\
            "replication_factor":2,"tolerated_failures":0,"log_directory":"c1","partitions":3,\
            "retention_ms":5400000,"brokers":[{"id":1,\
            "host":"127.0.0.1","port":8080,"kafka_port":9092,"state":"running","directory":"c1/broker-1"},{"id":2,\
            "host":"127.0.0.1","port":8080,"state":"failed","directory":"c1/broker-2",\
            "reason":"disk\\n\\t</b>é"}],"kafka_address":"127.0.0.1:9092","kafka_error":null,"is_default":true,\
            "created_at":"2025-10-09T08:53:20Z",\
            "quarantined":[{"node":1,"path":"/data/c1/broker-1.quarantined-1","since":"2025-10-09T08:53:20.120Z",\
            "size_bytes":17,"reason":"older-copy"}],"topics":[{"name":"liked","partition_details":[{"partition":0,\
            "leader":2,"replicas":[1,2],"start_offset":3,"end_offset":1099511627776,"last_stable_offset":1099511627776}]}]}
            """);
    assertThat(json(withoutBackup(cluster(Optional.of(List.of()), Optional.of(List.of())))))
        .isEqualTo(
            """
            {"durability":"little","cluster_id":"00000000-0000-0001-0000-000000000002","name":"c1","num_brokers":2,\
            "replication_factor":2,"tolerated_failures":0,"log_directory":"c1","partitions":3,\
            "retention_ms":5400000,"brokers":[{"id":1,\
            "host":"127.0.0.1","port":8080,"kafka_port":9092,"state":"running","directory":"c1/broker-1"},{"id":2,\
            "host":"127.0.0.1","port":8080,"state":"failed","directory":"c1/broker-2",\
            "reason":"disk\\n\\t</b>é"}],"kafka_address":"127.0.0.1:9092","kafka_error":null,"is_default":true,\
            "created_at":"2025-10-09T08:53:20Z","quarantined":[],"topics":[]}
            """);
  }

  @Test
  void serializesBrokerState() throws Exception {
    BrokerDescription broker = cluster(Optional.empty(), Optional.empty()).brokers().getFirst();

    assertThat(responseBody(_ -> ClusterRoutes.brokerStateReply(broker)))
        .isEqualTo(
            """
            {"id":1,"state":"running"}
            """);
  }

  @Test
  void serializesReplicaCheck() throws Exception {
    var damage = new Damage(2, Path.of("topics", "liked-0", "0.log"), 100, 50, 7, 9);
    var partition =
        new PartitionCheck(
            "liked", 0, List.of(1, 2), List.of(3), 0, 9, 8, 700, List.of(2), List.of(damage));
    var consistent =
        new PartitionCheck("liked", 1, List.of(1), List.of(), 0, 9, 8, 700, List.of(), List.of());
    var check =
        new ClusterCheck(
            "c1",
            List.of(),
            List.of(partition, consistent),
            Optional.of(new CheckCursor("liked", 1, 1000)));

    assertThat(json(CheckJson.of(check)))
        .isEqualTo(
            """
            {"cluster":"c1","equal":false,"complete":false,"next_cursor":"liked/1/1000",\
            "partitions":[{"topic":"liked","partition":0,"brokers":[1,2],"missing":[3],"start_offset":0,\
            "end_offset":9,"compared_offsets":8,"compared_bytes":700,"equal":false,"differing":[2],\
            "damaged":[{"broker":2,"file":"topics/liked-0/0.log","position_bytes":100,"length_bytes":50,\
            "first_offset":7,"last_offset":8}]},{"topic":"liked","partition":1,"brokers":[1],"missing":[],\
            "start_offset":0,"end_offset":9,"compared_offsets":8,"compared_bytes":700,"equal":true,\
            "differing":[],"damaged":[]}]}
            """);
    assertThat(json(CheckJson.of(new ClusterCheck("c1", List.of(), List.of(), Optional.empty()))))
        .isEqualTo(
            """
            {"cluster":"c1","equal":true,"complete":true,"next_cursor":null,"partitions":[]}
            """);
  }

  @Test
  void serializesTopics() throws Exception {
    List<TopicDescription> topics =
        List.of(topic(-1, OptionalInt.empty()), topic(1.0 / 3_600_000, OptionalInt.of(1)));

    assertThat(
            json(
                new TopicRoutes.TopicListJson(
                    topics.stream().map(TopicJson::of).toList(), List.of(), Optional.empty())))
        .isEqualTo(
            """
            {"topics":[{"topic_id":"00000000-0000-0001-0000-000000000002","name":"liked","cluster":"c1",\
            "internal":false,"partitions":1,"retention_ms":-1,\
            "retention_bytes":-1,"segment_bytes":1048576,"compression":"zstd",\
            "cleanup_policy":"compact,delete","max_record_bytes":1000,\
            "timestamp_type":"create_time","schema_validation":"off",\
            "min_id_window_ms":604800000,"id_window_ms":null,"id_bytes":51,\
            "replication_factor":null,"configs":{"cleanup.policy":"compact,delete","compression.type":"zstd",\
            "max.message.bytes":"1000","segment.bytes":"1048576"},\
            "created_at":"2025-10-09T08:53:20Z","queues":[],\
            "partition_details":[{"partition":0,"leader":null,"replicas":[1,2],"start_offset":3,\
            "end_offset":1099511627776,"last_stable_offset":1099511627776}]},\
            {"topic_id":"00000000-0000-0001-0000-000000000002","name":"liked","cluster":"c1",\
            "internal":false,"partitions":1,\
            "retention_ms":1,"retention_bytes":-1,\
            "segment_bytes":1048576,"compression":"zstd","cleanup_policy":"compact,delete",\
            "max_record_bytes":1000,\
            "timestamp_type":"create_time","schema_validation":"off",\
            "min_id_window_ms":604800000,"id_window_ms":null,"id_bytes":51,\
            "replication_factor":null,"configs":{"cleanup.policy":"compact,delete","compression.type":"zstd",\
            "max.message.bytes":"1000","segment.bytes":"1048576"},\
            "created_at":"2025-10-09T08:53:20Z","queues":[],"partition_details":[{"partition":0,\
            "leader":1,"replicas":[1,2],"start_offset":3,"end_offset":1099511627776,"last_stable_offset":1099511627776}]}],\
            "next_cursor":null}
            """);
    assertThat(
            json(
                TopicJson.detailed(
                    topic(168, OptionalInt.of(1)), OptionalLong.of(600_000), List.of())))
        .isEqualTo(
            """
            {"topic_id":"00000000-0000-0001-0000-000000000002","name":"liked","cluster":"c1",\
            "internal":false,"partitions":1,"retention_ms":604800000,\
            "retention_bytes":-1,"segment_bytes":1048576,"compression":"zstd",\
            "cleanup_policy":"compact,delete","max_record_bytes":1000,\
            "timestamp_type":"create_time","schema_validation":"off",\
            "min_id_window_ms":604800000,"id_window_ms":600000,"id_bytes":51,\
            "replication_factor":null,"configs":{"cleanup.policy":"compact,delete","compression.type":"zstd",\
            "max.message.bytes":"1000","segment.bytes":"1048576"},\
            "created_at":"2025-10-09T08:53:20Z","queues":[],\
            "partition_details":[{"partition":0,"leader":1,"replicas":[1,2],"start_offset":3,\
            "end_offset":1099511627776,"last_stable_offset":1099511627776,"replica_details":[{"broker":1,\
            "directory":"c1/broker-1/topics/liked-0","start_offset":3,"end_offset":9,"size_bytes":1024,\
            "local_bytes":24,"remote_bytes":1000,"id_bytes":51}]}]}
            """);
  }

  @Test
  void serializesGroupList() throws Exception {
    var summary = new Summary("g", "c1", GroupState.BALANCING, 3, 2);

    assertThat(
            json(
                new GroupRoutes.GroupListJson(
                    Collections.nCopies(2, GroupRoutes.GroupEntryJson.of(summary)),
                    Optional.empty())))
        .isEqualTo(
            """
            {"groups":[{"group":"g","cluster":"c1","state":"balancing","generation":3,"active_members":2},\
            {"group":"g","cluster":"c1","state":"balancing","generation":3,"active_members":2}],\
            "next_cursor":null}
            """);
  }

  @Test
  void serializesTopicSummaries() throws Exception {
    var config =
        TopicConfig.defaults(-1)
            .withSegmentBytes(1 << 20)
            .withCompression(Compression.ZSTD)
            .withCleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE)
            .withMaxRecordBytes(1000);
    var topic = new Topic(ID, "liked", List.of(1, 2), config, CREATED_MS);
    var measured =
        new TopicSummary(
            "c1",
            topic,
            OptionalLong.of(1L << 40),
            OptionalLong.of(7),
            OptionalLong.of(8),
            OptionalLong.of(9),
            OptionalDouble.of(200 / 10.01),
            OptionalDouble.of(1 / 10.01));
    var unknown =
        new TopicSummary(
            "c1",
            topic,
            OptionalLong.empty(),
            OptionalLong.empty(),
            OptionalLong.empty(),
            OptionalLong.empty(),
            OptionalDouble.empty(),
            OptionalDouble.empty());

    assertThat(
            json(
                new TopicRoutes.TopicSummaryListJson(
                    List.of(TopicSummaryJson.of(measured), TopicSummaryJson.of(unknown)),
                    List.of(),
                    Optional.empty())))
        .isEqualTo(
            """
            {"topics":[{"name":"liked","cluster":"c1","topic_id":"00000000-0000-0001-0000-000000000002",\
            "internal":false,"partitions":2,"events":1099511627776,"size_bytes":7,"id_bytes":8,"lag":9,\
            "cleanup_policy":"compact,delete","retention_ms":-1,"published_per_second":20,\
            "read_per_second":0.1},\
            {"name":"liked","cluster":"c1","topic_id":"00000000-0000-0001-0000-000000000002",\
            "internal":false,"partitions":2,"events":null,"size_bytes":null,"id_bytes":null,"lag":null,\
            "cleanup_policy":"compact,delete","retention_ms":-1,"published_per_second":null,\
            "read_per_second":null}],\
            "next_cursor":null}
            """);
  }

  @Test
  void serializesGroupSummaries() throws Exception {
    var group =
        new GroupSummary(
            new Summary("g", "c1", GroupState.EMPTY, 3, 0),
            List.of("liked", "seen"),
            OptionalLong.of(5),
            OptionalLong.of(70),
            List.of(3L, 4L),
            900);

    assertThat(
            json(
                new GroupRoutes.GroupSummaryListJson(
                    List.of(GroupRoutes.GroupSummaryJson.of(group)), Optional.empty())))
        .isEqualTo(
            """
            {"groups":[{"group":"g","cluster":"c1","state":"empty","generation":3,"active_members":0,\
            "topics":["liked","seen"],"lag":5,"lag_ms":70,"recent_lags":[3,4],"idle_ms":900}],\
            "next_cursor":null}
            """);
  }

  @Test
  void serializesGroupWithMembers() throws Exception {
    var settings =
        new ConsumerSettings(
            List.of("liked", "seen"), new StartFrom.Earliest(), 10_000, true, Optional.empty());
    var group =
        new GroupDescription(
            new Summary("g", "c1", GroupState.STABLE, 3, 2),
            "ottla",
            List.of(
                new MemberDescription(
                    "m-7",
                    OptionalLong.of(7),
                    KAFKA_CONSUMER.client(),
                    true,
                    CREATED_MS,
                    settings,
                    List.of(LIKED_0),
                    List.of()),
                new MemberDescription(
                    "m-8",
                    OptionalLong.empty(),
                    MemberClient.UNKNOWN,
                    false,
                    CREATED_MS,
                    settings,
                    List.of(),
                    List.of(LIKED_1))),
            List.of(
                new OwnedPartition(PROGRESS, OptionalLong.of(7), Optional.empty()),
                new OwnedPartition(NO_PROGRESS, OptionalLong.empty(), Optional.empty())),
            12);

    assertThat(json(GroupJson.of(group)))
        .isEqualTo(
            """
            {"group":"g","cluster":"c1","state":"stable","generation":3,"protocol":"ottla",\
            "members":[{"member_id":"m-7","consumer_id":7,"client_id":"shop","address":"10.0.0.7",\
            "active":true,"last_seen_at":"2025-10-09T08:53:20Z","topics":["liked","seen"],\
            "session_timeout_ms":10000,"auto_commit":true,"assignment":[{"topic":"liked","partition":0}],\
            "revoking":[]},{"member_id":"m-8","consumer_id":null,"client_id":null,"address":null,\
            "active":false,"last_seen_at":"2025-10-09T08:53:20Z","topics":["liked","seen"],\
            "session_timeout_ms":10000,"auto_commit":true,"assignment":[],"revoking":[{"topic":"liked",\
            "partition":1}]}],"partitions":[{"topic":"liked","partition":0,"consumer_id":7,"position":5,\
            "committed":4,"end_offset":9,"last_stable_offset":9,"lag":5,"lag_ms":70,"failure":null},\
            {"topic":"liked","partition":1,"consumer_id":null,\
            "position":null,"committed":null,"end_offset":0,"last_stable_offset":0,"lag":0,"lag_ms":0,"failure":null}],\
            "lag":5,"lag_ms":70,"offsets_topic":"__consumer_offsets","offsets_partition":12}
            """);
  }

  private static final ConsumerSummary HTTP_CONSUMER =
      new ConsumerSummary(
          "7",
          OptionalLong.of(7),
          "g",
          "c1",
          "ottla",
          MemberClient.UNKNOWN,
          true,
          CREATED_MS,
          List.of("liked"),
          2,
          Optional.of(Owner.ANONYMOUS));

  private static final ConsumerSummary KAFKA_CONSUMER =
      new ConsumerSummary(
          "m-8",
          OptionalLong.empty(),
          "g",
          "c1",
          "classic",
          new MemberClient(Optional.of("shop"), Optional.of("10.0.0.7")),
          false,
          CREATED_MS,
          List.of(),
          0,
          Optional.empty());

  private static String consumerFrom(StartFrom from) throws Exception {
    var settings =
        new ConsumerSettings(List.of("liked", "seen"), from, 10_000, false, Optional.empty());
    var consumer =
        new ConsumerDescription(
            "c1", CREATED_MS, Optional.of(settings), true, MEMBERSHIP, Owner.ANONYMOUS);
    return json(ConsumerJson.of(consumer));
  }

  @Test
  void serializesConsumers() throws Exception {
    var inactive =
        new ConsumerDescription(
            "c1", CREATED_MS, Optional.empty(), false, MEMBERSHIP, Owner.ANONYMOUS);

    assertThat(consumerFrom(new StartFrom.Earliest()))
        .isEqualTo(
            """
            {"consumer_id":7,"group":"g \\"ü\\" \\\\ 😀","cluster":"c1","topics":["liked","seen"],\
            "from":"earliest","session_timeout_ms":10000,"auto_commit":false,"active":true,"generation":3,\
            "assignment":[{"topic":"liked","partition":0},{"topic":"liked","partition":1}],\
            "revoking":[{"topic":"liked","partition":1}],"created_at":"2025-10-09T08:53:20Z","owner":"anonymous"}
            """);
    assertThat(consumerFrom(new StartFrom.Latest())).contains(",\"from\":\"latest\",");
    assertThat(consumerFrom(new StartFrom.At(CREATED_MS)))
        .contains(",\"from\":\"2025-10-09T08:53:20Z\",");
    assertThat(json(ConsumerJson.of(inactive)))
        .isEqualTo(
            """
            {"consumer_id":7,"group":"g \\"ü\\" \\\\ 😀","cluster":"c1","topics":[],"from":null,\
            "session_timeout_ms":null,"auto_commit":null,"active":false,"generation":3,\
            "assignment":[{"topic":"liked","partition":0},{"topic":"liked","partition":1}],\
            "revoking":[{"topic":"liked","partition":1}],"created_at":"2025-10-09T08:53:20Z","owner":"anonymous"}
            """);
    assertThat(
            json(
                new ConsumerRoutes.ConsumerListJson(
                    Stream.of(HTTP_CONSUMER, KAFKA_CONSUMER)
                        .map(ConsumerRoutes.ConsumerSummaryJson::of)
                        .toList(),
                    Optional.empty())))
        .isEqualTo(
            """
            {"consumers":[{"member_id":"7","consumer_id":7,"group":"g","cluster":"c1","protocol":"ottla",\
            "client_id":null,"address":null,"active":true,"last_seen_at":"2025-10-09T08:53:20Z",\
            "topics":["liked"],"partitions":2,"owner":"anonymous"},{"member_id":"m-8","consumer_id":null,"group":"g",\
            "cluster":"c1","protocol":"classic","client_id":"shop","address":"10.0.0.7","active":false,\
            "last_seen_at":"2025-10-09T08:53:20Z","topics":[],"partitions":0,"owner":null}],\
            "next_cursor":null}
            """);
    assertThat(json(MEMBERSHIP))
        .isEqualTo(
            """
            {"consumer_id":7,"group":"g \\"ü\\" \\\\ 😀","generation":3,"assignment":[{"topic":"liked",\
            "partition":0},{"topic":"liked","partition":1}],"revoking":[{"topic":"liked","partition":1}]}
            """);
  }

  @Test
  void serializesOffsets() throws Exception {
    var positions =
        List.of(
            new SeekResult.PartitionPosition("liked", 0, 5),
            new SeekResult.PartitionPosition("liked", 1, 6));
    var committed = List.of(new Committed("liked", 0, 5), new Committed("liked", 1, 6));

    assertThat(json(new SeekResult(7, "g", positions, "c")))
        .isEqualTo(
            """
            {"consumer_id":7,"group":"g","positions":[{"topic":"liked","partition":0,"offset":5},\
            {"topic":"liked","partition":1,"offset":6}],"cursor":"c"}
            """);
    assertThat(json(new CommitResult(OptionalLong.of(7), "g", committed)))
        .isEqualTo(
            """
            {"consumer_id":7,"group":"g","committed":[{"topic":"liked","partition":0,"offset":5},\
            {"topic":"liked","partition":1,"offset":6}]}
            """);
    assertThat(json(new CommitResult(OptionalLong.empty(), "g", List.of())))
        .isEqualTo(
            """
            {"group":"g","committed":[]}
            """);
    assertThat(json(new OffsetsResult("g", List.of(PROGRESS, NO_PROGRESS))))
        .isEqualTo(
            """
            {"group":"g","partitions":[{"topic":"liked","partition":0,"position":5,"committed":4,\
            "end_offset":9,"last_stable_offset":9,"lag":5,"lag_ms":70},{"topic":"liked","partition":1,"position":null,"committed":null,\
            "end_offset":0,"last_stable_offset":0,"lag":0,"lag_ms":0}]}
            """);
  }

  @Test
  void serializesProducers() throws Exception {
    var producer = new Producer(12, "web-1", ClockReading.of(CREATED_MS), Owner.ANONYMOUS);

    assertThat(
            json(
                new ProducerRoutes.ProducerListJson(
                    List.of(
                        ProducerRoutes.ProducerEntryJson.of(
                            new RegisteredProducer("c1", producer))),
                    Optional.empty())))
        .isEqualTo(
            """
            {"producers":[{"producer_id":12,"name":"web-1","cluster":"c1",\
            "created_at":"2025-10-09T08:53:20Z","owner":"anonymous"}],\
            "next_cursor":null}
            """);
    assertThat(json(new ProducerRoutes.ProducerJson(12, "web-1")))
        .isEqualTo(
            """
            {"producer_id":12,"name":"web-1"}
            """);
  }

  @Test
  void serializesHealthStatus() throws Exception {
    assertThat(responseBody(new HealthRoutes(List::of, List::of, List::of)::live))
        .isEqualTo(
            """
            {"status":"live"}
            """);
    assertThat(responseBody(new HealthRoutes(List::of, List::of, List::of)::ready))
        .isEqualTo(
            """
            {"status":"ready"}
            """);
  }

  private static ClusterJson withoutBackup(ClusterDescription cluster) {
    return ClusterJson.of(cluster, Optional.empty());
  }
}
