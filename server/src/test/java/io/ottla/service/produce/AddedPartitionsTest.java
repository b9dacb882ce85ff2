package io.ottla.service.produce;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.metadata.MetadataCommand.AlterTopic;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests deduplication for requests that began before partitions were added. */
class AddedPartitionsTest {
  private static final List<NumberedEvent> EVENTS =
      IntStream.range(0, 20)
          .mapToObj(n ->
              new NumberedEvent(n, new Event(null, null, null, List.of(), 1).withId("id-" + n)))
          .toList();

  @Test
  void delayedAttemptsDoNotStoreWhatTheirRetryStoredInANewPartition(@TempDir Path data)
      throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      var produce = new ProduceEvents(deployment.deployment(), InstantSource.system());
      var upload = new StreamRequest(Optional.empty(), "t", HangTimeout.DURATION, Optional.empty());
      TopicRef before = deployment.deployment().topic(Optional.empty(), "t");
      ProduceStream delayedUpload = produce.openStream(upload);
      var delayedRequest = new IdDedupSender(before, produce.metrics(), 1, true);
      EVENTS.forEach(event -> delayedRequest.add(event.event(), 0));
      before
          .cluster()
          .submit(
              new AlterTopic(before.topic().id(), before.topic().config(), 2),
              HangTimeout.DURATION);
      ProduceStream retry = produce.openStream(upload);
      assertThat(retry.append(EVENTS)).isEmpty();

      assertThat(
              delayedRequest
                  .send(System.nanoTime() + HangTimeout.DURATION.toNanos())
                  .error()
                  .map(ServiceError::code))
          .contains(ErrorCode.NOT_READY);
      assertThat(delayedUpload.append(EVENTS)).isEmpty();
      assertThat(delayedUpload.progress().partitions())
          .hasSize(2)
          .isEqualTo(retry.progress().partitions());
    }
  }

  @Test
  void delayedAttemptOfASequenceDoesNotStoreWhatItsRetryStored(@TempDir Path data)
      throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      TopicRef before = deployment.deployment().topic(Optional.empty(), "t");
      var produce = new ProduceEvents(deployment.deployment(), InstantSource.system());
      var key = ByteBuffer.wrap(new byte[] {0});
      while (Partitioner.partitionForKey(key, 2) == 0) {
        key.put(0, (byte) (key.get(0) + 1));
      }
      var event = new Event(null, key, null, List.of(), 1);
      var sequence = Optional.of(ProducerSequence.unregistered(UUID.randomUUID(), 0));
      var request =
          new ProduceRequest(Optional.empty(), "t", List.of(event), HangTimeout.DURATION, sequence);
      // The service reads the clock after it has chosen the partitions.
      InstantSource overtakenByRetry =
          () -> {
            var expansion = new AlterTopic(before.topic().id(), before.topic().config(), 2);
            before.cluster().submit(expansion, HangTimeout.DURATION);
            assertThat(value(produce.produce(request)).allCommitted()).isTrue();
            return Instant.EPOCH;
          };

      var delayed = new ProduceEvents(deployment.deployment(), overtakenByRetry).produce(request);

      assertThat(error(delayed).code()).isEqualTo(ErrorCode.NOT_READY);
      assertThat(value(produce.produce(request)).events()).containsExactly(new Committed(1, 0, 1));
    }
  }

  /** Attempts send chunks in a random order, are abandoned, and overlap with added partitions. */
  @Test
  void uploadsOfOneSequenceStoreEachLineOnceWhilePartitionsAreAdded(@TempDir Path data)
      throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      var produce = new ProduceEvents(deployment.deployment(), InstantSource.system());
      var random = new Random(Seeds.current());
      for (int round = 0; round < 5; round++) {
        String name = "t" + round;
        deployment.createTopic(name, 2);
        var sequence = Optional.of(ProducerSequence.unregistered(UUID.randomUUID(), 0));
        var upload = new StreamRequest(Optional.empty(), name, HangTimeout.DURATION, sequence);
        List<Attempt> attempts = new ArrayList<>();
        for (int expansion = 0; expansion < 2; expansion++) {
          attempts.add(new Attempt(produce.openStream(upload)));
          for (int step = random.nextInt(round == 0 ? 1 : 0, 4); step > 0; step--) {
            attempts.get(random.nextInt(attempts.size())).sendChunk();
          }
          TopicRef topic = deployment.deployment().topic(Optional.empty(), name);
          var grown = new AlterTopic(topic.topic().id(), topic.topic().config(), 3 + expansion);
          topic.cluster().submit(grown, HangTimeout.DURATION);
        }

        var retry = new Attempt(produce.openStream(upload));
        for (int chunk = 0; chunk < Attempt.CHUNKS; chunk++) {
          attempts.get(random.nextInt(attempts.size())).sendChunk();
          retry.sendChunk();
        }

        assertThat(retry.error.or(retry.stream::finish)).isEmpty();
        assertThat(storedEvents(deployment.deployment().topic(Optional.empty(), name)))
            .isEqualTo(Attempt.CHUNKS * Attempt.LINES_PER_CHUNK)
            .isEqualTo(retry.stream.progress().count());
      }
    }
  }

  private static long storedEvents(TopicRef topic) {
    return IntStream.range(0, topic.topic().partitions())
        .mapToLong(partition -> endOffset(topic, partition))
        .sum();
  }

  private static long endOffset(TopicRef topic, int partition) {
    DataGroup group = topic.cluster().dataGroup(topic.topic(), partition);
    return await()
        .until(
            () ->
                group
                    .leaderReader()
                    .flatMap(reader -> reader.offsets(topic.topic().id(), partition)),
            Optional::isPresent)
        .orElseThrow()
        .logEndOffset();
  }

  /** One request with the same lines as all others, which ends at its first error. */
  private static final class Attempt {
    static final int CHUNKS = 6;
    static final int LINES_PER_CHUNK = 3;

    final ProduceStream stream;
    Optional<ServiceError> error = Optional.empty();
    private int sentChunks;

    Attempt(ProduceStream stream) {
      this.stream = stream;
    }

    void sendChunk() {
      if (error.isEmpty() && sentChunks < CHUNKS) {
        int first = sentChunks++ * LINES_PER_CHUNK;
        error =
            stream.append(
                IntStream.range(first, first + LINES_PER_CHUNK)
                    .mapToObj(n -> new NumberedEvent(n, new Event(null, null, null, List.of(), 1)))
                    .toList());
      }
    }
  }
}
