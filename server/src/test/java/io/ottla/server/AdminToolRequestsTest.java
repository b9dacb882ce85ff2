package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests the answers to the requests of Kafka's administration tools and consoles. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AdminToolRequestsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @TempDir private static Path directory;
  private static InProcessServer server;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    server = InProcessServer.start(directory);
    server.post("/topic", "{'name':'t','partitions':1}").expect(201);
    server.post("/queue", "{'name':'q','topics':['t']}").expect(201);
    admin = InProcessServer.admin(server.bootstrap());
    try (var producer = server.producer(Map.of("transactional.id", "shop-1"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "1")).get();
      producer.commitTransaction();
    }
  }

  @AfterAll
  static void stop() throws IOException {
    admin.close();
    server.close();
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().untilAsserted(assertion);
  }

  @Test
  void quorumIsTheMetadataGroup() throws Exception {
    QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();

    assertThat(quorum.voters())
        .extracting(QuorumInfo.ReplicaState::replicaId)
        .containsExactly(1, 2, 3)
        .contains(quorum.leaderId());
    assertThat(quorum.highWatermark()).isPositive();
  }

  @Test
  void topicWithLeadingUnderscoresIsNotInternal() throws Exception {
    admin
        .createTopics(List.of(new NewTopic("__debezium-heartbeat.shop", 1, (short) 3)))
        .all()
        .get();

    assertThat(admin.listTopics().names().get()).containsOnly("t", "__debezium-heartbeat.shop");
  }

  @Test
  void featuresIncludeMetadataVersion() throws Exception {
    assertThat(admin.describeFeatures().featureMetadata().get().finalizedFeatures())
        .containsKeys("metadata.version", "transaction.version");
  }

  @Test
  void thereAreNoQuotasOrScramUsersAndChangesNameTheAlternative() throws Exception {
    var quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of("user", "u")),
            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1.0)));
    var user = new UserScramCredentialDeletion("u", ScramMechanism.SCRAM_SHA_256);

    assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()).isEmpty();
    assertThat(admin.describeUserScramCredentials().all().get()).isEmpty();
    assertThatThrownBy(admin.alterClientQuotas(List.of(quota)).all()::get)
        .hasMessageContaining("token");
    assertThatThrownBy(admin.alterUserScramCredentials(List.of(user)).all()::get)
        .hasMessageContaining("token");
  }

  @Test
  void configResourcesAreTopicsQueuesAndBrokers() throws Exception {
    assertThat(admin.listConfigResources().all().get())
        .extracting(resource -> resource.type() + " " + resource.name())
        .contains("TOPIC t", "GROUP q", "BROKER 3");
  }

  @Test
  void transactionsAreFilteredByPattern() throws Exception {
    assertThat(transactionalIds("shop-.*")).containsExactly("shop-1");
    assertThat(transactionalIds("shop")).isEmpty();
    assertThatThrownBy(() -> transactionalIds("("))
        .hasMessageContaining("InvalidRegularExpression");
  }

  private static List<String> transactionalIds(String pattern) throws Exception {
    var options = new ListTransactionsOptions().filterOnTransactionalIdPattern(pattern);
    return admin.listTransactions(options).all().get().stream()
        .map(TransactionListing::transactionalId)
        .toList();
  }

  @Test
  void followersDescribeProducers() {
    for (int broker = 1; broker <= 3; broker++) {
      var options = new DescribeProducersOptions().brokerId(broker);

      eventually(() ->
          assertThat(
                  admin
                      .describeProducers(List.of(PARTITION), options)
                      .partitionResult(PARTITION)
                      .get()
                      .activeProducers())
              .hasSize(1));
    }
  }

  @Test
  @Order(Integer.MAX_VALUE) // last, because it changes leaders
  void electionIsNotNeededOnlyWhilePreferredBrokerLeads() throws Exception {
    eventually(() -> assertThat(elect()).isEqualTo(Errors.ELECTION_NOT_NEEDED));

    server.post("/cluster/main/brokers/1/stop?force=true", "{}").expect(200);
    Errors whileStopped = elect();
    server.post("/cluster/main/brokers/1/start", "{}").expect(200);

    assertThat(whileStopped).isEqualTo(Errors.PREFERRED_LEADER_NOT_AVAILABLE);
    eventually(() -> assertThat(elect()).isEqualTo(Errors.ELECTION_NOT_NEEDED));
  }

  private static Errors elect() throws Exception {
    return admin
        .electLeaders(ElectionType.PREFERRED, Set.of(PARTITION))
        .partitions()
        .get()
        .get(PARTITION)
        .map(Errors::forException)
        .orElse(Errors.NONE);
  }
}
