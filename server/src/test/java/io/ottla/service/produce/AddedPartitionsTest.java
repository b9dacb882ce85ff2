package io.ottla.service.produce;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.metadata.MetadataCommand.AlterTopic;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests deduplication by id for requests that began before partitions were added. */
class AddedPartitionsTest {
  private static final List<NumberedEvent> EVENTS =
      IntStream.range(0, 20)
          .mapToObj(
              n ->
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
      TopicRef before = value(deployment.deployment().topic(Optional.empty(), "t"));
      ProduceStream delayedUpload = value(produce.openStream(upload));
      var delayedRequest = new IdDedupSender(before, produce.metrics(), 1);
      EVENTS.forEach(event -> delayedRequest.add(event.event(), 0));

      var _ =
          before
              .cluster()
              .submit(
                  new AlterTopic(before.topic().id(), before.topic().config(), 2),
                  HangTimeout.DURATION);
      ProduceStream retry = value(produce.openStream(upload));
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
      TopicRef before = value(deployment.deployment().topic(Optional.empty(), "t"));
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
            value(before.cluster().submit(expansion, HangTimeout.DURATION));
            assertThat(value(produce.produce(request)).allCommitted()).isTrue();
            return Instant.EPOCH;
          };

      var delayed = new ProduceEvents(deployment.deployment(), overtakenByRetry).produce(request);

      assertThat(error(delayed).code()).isEqualTo(ErrorCode.NOT_READY);
      assertThat(value(produce.produce(request)).events()).containsExactly(new Committed(1, 0, 1));
    }
  }
}
