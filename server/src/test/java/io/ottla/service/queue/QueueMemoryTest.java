package io.ottla.service.queue;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.queue.TakeEvents.LeaseScope;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.state.metadata.Queue.QueueSettings;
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
  void fullQueueMemoryRejectsDelayedEventsAndThrottlesTakes(@TempDir Path dataDir)
      throws Exception {
    BrokerSettings settings =
        BrokerSettings.production()
            .withMemory(MemoryBudget.ofHeap(1L << 30).withBrokers(1).withProducers(3000, 10));
    var config =
        new Deployment.Config(
            List.of(dataDir),
            "127.0.0.1",
            8080,
            new SystemDisk(),
            InstantSource.system(),
            settings);
    try (var deployment = TestDeployment.open(config);
        var services = Services.of(deployment.deployment(), InstantSource.system())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      value(publish(services, 0));
      var alternatingDelays =
          IntStream.range(0, 10)
              .mapToObj(i -> new Event(0, null, null, List.of(), 1, null, 60_000L << (i % 2)));
      assertThat(TestDeployment.error(publish(services, alternatingDelays.toList())).code())
          .as("a single request that would exhaust queue memory")
          .isEqualTo(ErrorCode.TOO_MANY_DELAYED);
      ServedQueue greedyQueue = createQueue(services, "hoarding");
      ServedQueue otherQueue = createQueue(services, "other");
      int leasedEvents = 0;

      while (take(services, greedyQueue, 1) > 0) {
        leasedEvents++;
      }

      assertThat(leasedEvents).isBetween(5, 10);
      assertThat(TestDeployment.error(publish(services, 60_000)).code())
          .isEqualTo(ErrorCode.TOO_MANY_DELAYED);
      assertThat(take(services, otherQueue, 50)).isEqualTo(4);
      value(services.queues(Permissions.ALL, Action.OPERATE).delete(greedyQueue));
      await().until(() -> otherQueue.cluster().queueMemoryUsed(0) < 0.5);
      value(publish(services, 60_000));
      assertThat(take(services, otherQueue, 50)).isEqualTo(50);
    }
  }

  private static ServiceResult<?> publish(Services services, long delayMs) {
    return publish(
        services, Collections.nCopies(100, new Event(0, null, null, List.of(), 1, null, delayMs)));
  }

  private static ServiceResult<?> publish(Services services, List<Event> events) {
    return services
        .produceEvents(Permissions.ALL)
        .produce(
            new ProduceRequest(
                Optional.empty(), "t", events, Duration.ofSeconds(30), Optional.empty()));
  }

  private static ServedQueue createQueue(Services services, String name) {
    var settings = QueueSettings.defaults(QueueSettings.EARLIEST);
    return value(
        services
            .queues(Permissions.ALL, Action.OPERATE)
            .create(Optional.empty(), name, List.of("t"), settings, Optional.empty())
            .then(ServedQueue::awaitReady));
  }

  private static int take(Services services, ServedQueue queue, int maxEvents)
      throws InterruptedException {
    var request =
        new TakeRequest(
            Lease.randomId(),
            LeaseScope.ATTEMPT,
            Map.of(),
            new ReadLimits(maxEvents, 1 << 20, Duration.ZERO),
            WaitingClient.ALWAYS_CONNECTED);
    return services.takeEvents().take(queue.refresh().orElseThrow(), request).events().size();
  }
}
