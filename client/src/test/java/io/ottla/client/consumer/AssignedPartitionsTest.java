package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.FakePartitions;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer that reads partitions that it has chosen itself. */
class AssignedPartitionsTest {
  private static final Duration SOON = Duration.ofSeconds(20);

  private InMemoryServer server;
  private FakePartitions topic;
  private OttlaConsumer consumer;

  @BeforeEach
  void start() throws IOException {
    server = new InMemoryServer();
    topic = new FakePartitions(server, 40);
  }

  @AfterEach
  void stop() {
    consumer.detach();
    server.close();
  }

  private ConsumerConfig.Builder config() {
    return ConsumerConfig.builder(server.url().toString()).autoCommit(false);
  }

  private void open(ConsumerConfig.Builder config, int... partitions) {
    consumer = new OttlaConsumer(config.build());
    List<TopicPartition> chosen = new ArrayList<>();
    for (int partition : partitions) {
      chosen.add(partition(partition));
    }
    consumer.assign(chosen);
  }

  private static TopicPartition partition(int number) {
    return new TopicPartition("t", number);
  }

  private List<Integer> read(int count) {
    List<Integer> values = new ArrayList<>();
    while (values.size() < count) {
      List<ConsumerRecord> records = consumer.poll(SOON);
      assertThat(records).as("after %s", values).isNotEmpty();
      records.forEach(record -> values.add(Integer.valueOf(record.valueText())));
    }
    return values;
  }

  @Test
  void onlyWhatIsAssignedIsRead() {
    topic.append(0, 2);
    topic.append(1, 2);
    topic.append(2, 2);
    open(config(), 0, 2);

    assertThat(read(4)).containsExactlyInAnyOrder(0, 1, 200, 201);
    consumer.assign(List.of(partition(1), partition(2)));
    topic.append(2, 1);

    assertThat(read(3)).containsExactlyInAnyOrder(100, 101, 202);
    assertThat(consumer.assignment()).containsExactlyInAnyOrder(partition(1), partition(2));
    assertThat(server.received("POST /consumer")).isEmpty();
  }

  @Test
  void moreThanAreAskedAtOnceTakeTurns() {
    open(config());
    consumer.assign(consumer.partitionsFor("t"));
    for (int partition = 0; partition < 40; partition++) {
      topic.append(partition, 1);
    }

    assertThat(read(40)).doesNotHaveDuplicates().hasSize(40);
  }

  @Test
  void withoutACommitItBeginsWhereTheConfigurationSays() {
    topic.append(0, 5);
    open(config().autoOffsetReset("latest"), 0);
    assertThat(consumer.position(partition(0))).isEqualTo(5);
    topic.append(0, 1);
    assertThat(read(1)).containsExactly(5);

    consumer.detach();
    open(config().autoOffsetReset("3"), 0);

    assertThat(read(3)).containsExactly(3, 4, 5);
  }

  @Test
  void aGroupKeepsItsCommits() {
    topic.append(0, 5);
    open(config().group("g").maxPollRecords(2), 0);
    assertThat(read(2)).containsExactly(0, 1);
    consumer.commitSync();
    consumer.detach();

    open(config().group("g").autoCommit(true).autoCommitInterval(Duration.ZERO), 0);
    assertThat(read(3)).containsExactly(2, 3, 4);
    assertThat(consumer.committed(partition(0))).isEqualTo(2);
    consumer.poll(Duration.ZERO);

    Awaitility.await().untilAsserted(() -> assertThat(topic.committed).containsEntry(0, 5L));
    assertThat(server.received("POST /offset").get(0).json())
        .containsEntry("group", "g")
        .containsEntry("topic", "t");
  }

  @Test
  void withoutAGroupThereIsNothingToCommitTo() {
    open(config(), 0);

    assertThatIllegalStateException().isThrownBy(() -> consumer.commitSync());
    assertThatIllegalStateException().isThrownBy(() -> consumer.subscribe("t"));
  }

  @Test
  void seekingMovesOnePartition() {
    topic.append(0, 3);
    topic.append(1, 1);
    open(config(), 0, 1);
    read(4);

    consumer.seek(partition(0), 1);
    assertThat(read(2)).containsExactly(1, 2);
    consumer.seekToBeginning(List.of(partition(1)));
    assertThat(read(1)).containsExactly(100);
    consumer.seekToEnd();
    assertThat(consumer.position(partition(0))).isEqualTo(3);
    assertThatThrownBy(() -> consumer.seek(partition(2), 0))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("not_assigned"));
  }

  @Test
  void aPausedPartitionWaits() {
    topic.append(0, 2);
    topic.append(1, 2);
    open(config(), 0, 1);

    consumer.pause(List.of(partition(0)));
    assertThat(read(2)).containsExactly(100, 101);
    consumer.resume(List.of(partition(0)));

    assertThat(read(2)).containsExactly(0, 1);
  }

  @Test
  void whatIsNotThereAnyMoreIsPassedOver() {
    topic.append(0, 5);
    open(config(), 0);
    consumer.seek(partition(0), 1);
    topic.removeBefore(0, 3);

    assertThat(read(2)).containsExactly(3, 4);
  }

  @Test
  void aPositionThatMeansNothingAnyMoreIsNotKept() {
    topic.append(0, 5);
    open(config().group("g").maxPollRecords(5), 0);
    assertThat(read(5)).hasSize(5);
    consumer.commitSync();

    topic.loseAllFrom(0, 2);
    assertThat(read(2)).containsExactly(0, 1);
    topic.append(0, 1);
    assertThat(read(1)).containsExactly(2);

    topic.makeAgain();
    topic.append(0, 1);
    assertThat(read(4)).containsExactly(0, 1, 2, 3);
  }

  @Test
  void readsGoOnThroughFailuresThatPassAndEndWithOthers() {
    topic.append(0, 2);
    server.script(
        "GET /events",
        (request, number) ->
            switch (number) {
              case 1 -> Reply.cut();
              case 2 -> Reply.problem(503, "no_leader", true, null);
              default -> topic.read(request);
            });
    open(config(), 0);
    assertThat(read(2)).containsExactly(0, 1);
    consumer.seekToBeginning();
    server.script(
        "GET /events", (request, number) -> Reply.problem(404, "topic_not_found", false, null));

    assertThatThrownBy(() -> consumer.poll(SOON))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("topic_not_found"));
  }

  @Test
  void offsetsAreLookedUp() {
    topic.append(0, 5);
    topic.removeBefore(0, 2);
    consumer = new OttlaConsumer(config().build());

    assertThat(consumer.beginningOffsets(List.of(partition(0))))
        .containsExactly(Map.entry(partition(0), 2L));
    assertThat(consumer.endOffsets(List.of(partition(1), partition(0))))
        .containsExactly(Map.entry(partition(1), 0L), Map.entry(partition(0), 5L));
    assertThat(consumer.offsetsForTimes(Map.of(partition(0), 3L, partition(1), 0L)))
        .containsExactly(Map.entry(partition(0), new OffsetAndTimestamp(3, 3)));
    assertThatThrownBy(() -> consumer.endOffsets(List.of(partition(40))))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("partition_out_of_range"));
  }

  @Test
  void endsAndTimesAreTakenOnlyFromALeader() {
    topic.append(0, 5);
    topic.answerWithoutLeader(1);
    open(config(), 0);

    assertThat(consumer.endOffsets(List.of(partition(0)))).containsValue(5L);
    topic.answerWithoutLeader(1);
    assertThat(consumer.offsetsForTimes(Map.of(partition(0), 3L)))
        .containsValue(new OffsetAndTimestamp(3, 3));
  }
}
