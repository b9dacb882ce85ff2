package io.ottla.broker.queue;

import static io.ottla.broker.host.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.access.right.Action;
import io.ottla.access.right.Rights;
import io.ottla.broker.UseCases;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.append.Event;
import io.ottla.broker.host.BrokerSettings;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.host.TestDeployment;
import io.ottla.broker.memory.MemoryBudget;
import io.ottla.broker.poll.WaitingClient;
import io.ottla.broker.produce.ProduceEvents.ProduceRequest;
import io.ottla.broker.queue.TakeEvents.LeaseScope;
import io.ottla.broker.queue.TakeEvents.TakeRequest;
import io.ottla.broker.read.ReadLimits;
import io.ottla.disk.SystemDisk;
import io.ottla.metadata.Queue.QueueSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueueMemoryTest {
  @Test
  void whileTheirMemoryIsFullDelaysAreRefusedAndQueuesGoOnSlowly(@TempDir Path data)
      throws Exception {
    BrokerSettings settings =
        BrokerSettings.production()
            .with(MemoryBudget.ofHeap(1L << 30).withBrokers(1).withProducers(3000, 10));
    var config =
        new Deployment.Config(
            List.of(data), "127.0.0.1", 8080, new SystemDisk(), InstantSource.system(), settings);
    try (var deployment = TestDeployment.open(config);
        var use = UseCases.of(deployment.deployment(), InstantSource.system())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      value(publish(use, 0));
      var alternating =
          IntStream.range(0, 10)
              .mapToObj(i -> new Event(0, null, null, List.of(), 1, null, 60_000L << (i % 2)));
      assertThat(TestDeployment.refusal(publish(use, alternating.toList())).code())
          .as("one request that would fill the memory")
          .isEqualTo(RefusalCode.TOO_MANY_DELAYED);
      ServedQueue hoarding = create(use, "hoarding");
      ServedQueue other = create(use, "other");
      int held = 0;

      while (take(use, hoarding, 1) > 0) {
        held++;
      }

      assertThat(held).isBetween(5, 10);
      assertThat(TestDeployment.refusal(publish(use, 60_000)).code())
          .isEqualTo(RefusalCode.TOO_MANY_DELAYED);
      assertThat(take(use, other, 50)).isEqualTo(4);
      value(use.queues(Rights.ALL, Action.OPERATE).delete(hoarding));
      await().until(() -> other.cluster().queueMemoryUsed(0) < 0.5);
      value(publish(use, 60_000));
      assertThat(take(use, other, 50)).isEqualTo(50);
    }
  }

  private static Answer<?> publish(UseCases use, long delayMs) {
    return publish(
        use, Collections.nCopies(100, new Event(0, null, null, List.of(), 1, null, delayMs)));
  }

  private static Answer<?> publish(UseCases use, List<Event> events) {
    return use.produceEvents(Rights.ALL)
        .produce(
            new ProduceRequest(
                Optional.empty(), "t", events, Duration.ofSeconds(30), Optional.empty()));
  }

  private static ServedQueue create(UseCases use, String name) {
    var settings = QueueSettings.usual(QueueSettings.EARLIEST);
    return value(
        use.queues(Rights.ALL, Action.OPERATE)
            .create(Optional.empty(), name, List.of("t"), settings, Optional.empty())
            .then(ServedQueue::whenReady));
  }

  private static int take(UseCases use, ServedQueue queue, int most) throws InterruptedException {
    var request =
        new TakeRequest(
            Lease.random(),
            LeaseScope.ATTEMPT,
            Map.of(),
            new ReadLimits(most, 1 << 20, Duration.ZERO),
            WaitingClient.PATIENT);
    return use.takeEvents().take(queue.current().orElseThrow(), request).events().size();
  }
}
