package io.ottla.benchmarks.race;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;

class ScenariosTest {
  private static List<String> schedule(Entrant entrant, String... names) {
    return new Scenarios()
        .select(List.of(names), List.of(entrant)).entrySet().stream()
            .filter(scenario -> scenario.getValue().appliesTo(entrant))
            .map(Map.Entry::getKey)
            .toList();
  }

  @Test
  void ottlaGetsNoMoreWarmUpThanKafka() {
    List<String> kafka = schedule(Entrant.KAFKA, "standard");

    assertThat(schedule(Entrant.KAFKA_FSYNC, "standard")).isEqualTo(kafka);
    assertThat(schedule(Entrant.OTTLA, "standard").subList(0, kafka.size())).isEqualTo(kafka);
  }

  @Test
  void ottlaAndKafkaRunTheSameReadsAndPartitions() {
    for (Entrant entrant : List.of(Entrant.OTTLA, Entrant.KAFKA, Entrant.KAFKA_FSYNC)) {
      assertThat(schedule(entrant, "reading", "many-partitions"))
          .containsExactly("catch-up", "tail-1", "tail-16", "many-partitions");
    }
    assertThatThrownBy(() -> schedule(Entrant.RABBITMQ, "reading"))
        .hasMessage("reading does not apply to [rabbitmq]");
  }

  @Test
  void catchUpFailsIfARecordIsMissing() throws IOException {
    CatchUpScenario.readAll(consumerOf(0, 1, 2), 3);

    assertThatThrownBy(() -> CatchUpScenario.readAll(consumerOf(0, 1), 3))
        .hasMessage("only 2 of 3 records were read");
    assertThatThrownBy(() -> CatchUpScenario.readAll(consumerOf(0, 2, 3), 3))
        .hasMessage("expected offset 1, but read 2");
  }

  private static Consumer<byte[], byte[]> consumerOf(long... offsets) {
    var consumer = new MockConsumer<byte[], byte[]>("earliest");
    var partition = new TopicPartition("topic", 0);
    consumer.assign(List.of(partition));
    consumer.seek(partition, 0);
    for (long offset : offsets) {
      consumer.addRecord(new ConsumerRecord<>("topic", 0, offset, null, new byte[1]));
    }
    return consumer;
  }

  @Test
  void writeToEachPartitionFailsIfAnEarlierRecordIsLost() throws Exception {
    var serializer = new ByteArraySerializer();
    try (var producer = new MockProducer<>(true, null, serializer, serializer)) {
      assertThatThrownBy(() -> ManyPartitionsScenario.writeToEach(producer, Map.of("topic", 2), 1))
          .hasMessage("expected offset 1, but wrote topic-0@0");
      assertThat(producer.history()).extracting(record -> record.partition()).containsExactly(0, 1);
    }
  }

  @Test
  void systemsWithoutKafkasProtocolRunTheSameJobsAndProducerLoads() {
    for (Entrant entrant : List.of(Entrant.POSTGRES, Entrant.RABBITMQ, Entrant.NATS)) {
      assertThat(schedule(entrant, "first-write", "jobs"))
          .isEqualTo(schedule(Entrant.OTTLA, "first-write", "jobs"));
      assertThat(schedule(entrant, "standard")).isEqualTo(schedule(Entrant.KAFKA, "standard"));
    }
    assertThatThrownBy(() -> schedule(Entrant.NATS, "failover"))
        .hasMessage("failover does not apply to [nats]");
    assertThatThrownBy(() -> schedule(Entrant.NATS, "first-minute", "jobs"))
        .hasMessage("jobs must come first");
  }

  @Test
  void selectionThatCannotBeMeasuredIsRejected() {
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "idel"))
        .hasMessageStartingWith("unknown scenario idel");
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "idle", "first-minute"))
        .hasMessage("first-minute must come first");
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "standard", "idle"))
        .hasMessage("idle is selected twice");
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "many-partitions", "idle"))
        .hasMessage("many-partitions must come last");
    assertThatThrownBy(() -> schedule(Entrant.KAFKA, "http"))
        .hasMessage("http does not apply to [kafka]");
  }

  @Test
  void delayedScenarioFailsIfOnePingEscapesTheDelay() throws IOException {
    assertThat(DelayedScenario.meanRoundTripMs("rtt min/avg/max/mdev = 2.05/2.25/3.1/0.2 ms"))
        .isEqualTo(2.25);
    assertThatThrownBy(
            () -> DelayedScenario.meanRoundTripMs("rtt min/avg/max/mdev = 0.05/2.25/3.1/0.2 ms"))
        .hasMessageStartingWith("the delay was not in effect");
  }
}
