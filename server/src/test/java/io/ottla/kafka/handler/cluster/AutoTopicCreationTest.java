package io.ottla.kafka.handler.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.kafka.handler.fetch.ServedTopics;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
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

/** Topics that clients want to use before anybody has created them. */
class AutoTopicCreationTest {
  @TempDir private static Path directory;
  private static ServedTopics served;
  private static Map<String, Object> settings;

  private final List<String> created = new ArrayList<>();
  private final AutoTopicCreation creating =
      new AutoTopicCreation(true, (_, topic) -> created.add(topic));

  @BeforeAll
  static void open() throws IOException {
    served = new ServedTopics(directory);
    settings = Map.of("bootstrap.servers", served.listen(true));
  }

  @AfterAll
  static void close() throws IOException {
    served.close();
  }

  private static boolean exists(String topic) {
    return served.cluster().view().topic(topic).isPresent();
  }

  private static Errors use(
      AutoTopicCreation rule, String topic, boolean isWanted, Permissions rights) {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(isWanted)
            .setTopics(List.of(new MetadataRequestTopic().setName(topic)));
    var answer =
        ServedTopics.body(
            new Metadata(rule).handle(served.call(12, request, 1, rights)),
            MetadataResponseData.class);
    return Errors.forCode(answer.topics().find(topic).errorCode());
  }

  @Test
  void aProducersFirstRecordCreatesItsTopic() throws Exception {
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      assertThat(producer.send(new ProducerRecord<>("written", "x")).get().offset()).isZero();
    }
  }

  @Test
  void administratorsSeeTheSettingAndCreateNothingByLooking() throws Exception {
    try (Admin admin = Admin.create(settings)) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
      var described = admin.describeConfigs(List.of(broker)).all().get().get(broker);

      assertThat(described.get("auto.create.topics.enable").value()).isEqualTo("true");
      assertThatThrownBy(() -> admin.describeTopics(List.of("looked-at")).allTopicNames().get())
          .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
      assertThat(exists("looked-at")).isFalse();
    }
  }

  @Test
  void bothTheServerAndTheClientHaveToWantIt() {
    assertThat(use(AutoTopicCreation.createsNothing(), "wanted", true, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(use(creating, "wanted", false, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(exists("wanted")).isFalse();

    assertThat(use(creating, "wanted", true, Permissions.ALL)).isEqualTo(Errors.NONE);
    assertThat(use(creating, "wanted", true, Permissions.ALL)).isEqualTo(Errors.NONE);
    assertThat(created).containsExactly("wanted");
  }

  @Test
  void whoMayOnlyProduceCreatesNothing() {
    assertThat(use(creating, "guarded", true, Permissions.parse("produce:*")))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(exists("guarded")).isFalse();

    assertThat(use(creating, "guarded", true, Permissions.parse("operator")))
        .isEqualTo(Errors.NONE);
    assertThat(use(creating, "guarded", true, Permissions.parse("produce:*")))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void namesThatNoTopicMayHaveAreNotCreated() {
    assertThat(use(creating, "__own", true, Permissions.ALL))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(use(creating, "a b", true, Permissions.ALL))
        .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    assertThat(created).isEmpty();
  }
}
