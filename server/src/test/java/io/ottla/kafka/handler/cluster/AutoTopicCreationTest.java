package io.ottla.kafka.handler.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.platform.result.PageRequest;
import io.ottla.security.audit.AuditEntry;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the automatic creation of topics on first use. */
class AutoTopicCreationTest {
  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static Map<String, Object> clientConfig;

  private final AuditLog auditLog = new AuditLog();
  private final AutoTopicCreation enabled = new AutoTopicCreation(true);

  @BeforeAll
  static void open() throws IOException {
    broker = new SingleBrokerFixture(directory);
    clientConfig = KafkaClients.config(broker.listen(true));
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  private static boolean exists(String topic) {
    return broker.cluster().view().topic(topic).isPresent();
  }

  private List<String> createdTopics() {
    return auditLog.newest(Set.of(AuditOutcome.CHANGED), PageRequest.first(10)).items().stream()
        .map(AuditEntry::resource)
        .toList();
  }

  private Errors metadataError(
      AutoTopicCreation autoCreation,
      String topic,
      boolean allowCreation,
      Permissions permissions) {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(allowCreation)
            .setTopics(List.of(new MetadataRequestTopic().setName(topic)));
    var origin = new AuditedRequest.Origin(Optional.empty(), "::1", "kafka", "Metadata", "");
    var response =
        SingleBrokerFixture.body(
            new AuditedRequest(auditLog, () -> origin)
                .call(() ->
                    new Metadata(autoCreation).handle(broker.call(12, request, 1, permissions))),
            MetadataResponseData.class);
    return Errors.forCode(response.topics().find(topic).errorCode());
  }

  @Test
  void firstProducedRecordCreatesTopic() throws Exception {
    try (var producer =
        new KafkaProducer<>(clientConfig, new StringSerializer(), new StringSerializer())) {
      assertThat(producer.send(new ProducerRecord<>("written", "x")).get().offset()).isZero();
    }
  }

  @Test
  void adminClientSeesSettingAndDescribeCreatesNoTopic() throws Exception {
    try (Admin admin = Admin.create(clientConfig)) {
      var resource = new ConfigResource(ConfigResource.Type.BROKER, "1");
      var config = admin.describeConfigs(List.of(resource)).all().get().get(resource);

      assertThat(config.get("auto.create.topics.enable").value()).isEqualTo("true");
      assertThatThrownBy(() -> admin.describeTopics(List.of("looked-at")).allTopicNames().get())
          .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
      assertThat(exists("looked-at")).isFalse();
    }
  }

  @Test
  void createsTopicOnlyIfServerAndClientBothAllowIt() {
    assertThat(metadataError(TestKafkaServers.NO_AUTO_CREATION, "wanted", true, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(metadataError(enabled, "wanted", false, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(exists("wanted")).isFalse();

    assertThat(metadataError(enabled, "wanted", true, Permissions.ALL)).isEqualTo(Errors.NONE);
    assertThat(metadataError(enabled, "wanted", true, Permissions.ALL)).isEqualTo(Errors.NONE);
    assertThat(createdTopics()).containsExactly("wanted");
  }

  @Test
  void producePermissionIsNotEnoughToCreateTopic() {
    assertThat(metadataError(enabled, "guarded", true, Permissions.parse("produce:*")))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(exists("guarded")).isFalse();

    assertThat(metadataError(enabled, "guarded", true, Permissions.parse("operator")))
        .isEqualTo(Errors.NONE);
    assertThat(metadataError(enabled, "guarded", true, Permissions.parse("produce:*")))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void doesNotCreateTopicWithReservedOrInvalidName() {
    assertThat(metadataError(enabled, "__transaction_state", true, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(metadataError(enabled, "a b", true, Permissions.ALL))
        .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    assertThat(createdTopics()).isEmpty();
  }

  @Test
  void rejectedTopicIsLoggedAndNotCreatedWithDefaults() throws Exception {
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    Logger logger = (Logger) LoggerFactory.getLogger("io.ottla.service.admin");
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
    try (Admin admin = Admin.create(clientConfig)) {
      var topic =
          new NewTopic("audit", 1, (short) 1).configs(Map.of("remote.storage.enable", "true"));
      assertThatThrownBy(() -> admin.createTopics(List.of(topic)).all().get())
          .hasMessageContaining("remote.storage.enable");

      assertThat(metadataError(enabled, "audit", true, Permissions.ALL))
          .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
      assertThat(appender.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .anyMatch(line -> line.contains("topic=audit reason=remote.storage.enable"));

      admin.createTopics(List.of(topic.configs(Map.of()))).all().get();
      admin.deleteTopics(List.of("audit")).all().get();
      assertThat(metadataError(enabled, "audit", true, Permissions.ALL)).isEqualTo(Errors.NONE);
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
  }
}
