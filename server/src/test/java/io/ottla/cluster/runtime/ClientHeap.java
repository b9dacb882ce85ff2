package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures the server heap that client state retains. Runs three in-process brokers on real files,
 * without the HTTP layer. This is a manual tool, not a test; run it with {@code -Xmx512m}.
 *
 * <pre>{@code
 * producers DIRECTORY PRODUCERS PARTITIONS REQUESTS   each request has one event per partition
 * consumers DIRECTORY CONSUMERS                       on one topic with three partitions
 * restart   DIRECTORY                                 reopens the data of a previous run
 * }</pre>
 */
public final class ClientHeap {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int CONCURRENCY = 16;

  private final Deployment deployment;
  private final Map<ErrorCode, AtomicInteger> errorCounts = new EnumMap<>(ErrorCode.class);

  private ClientHeap(Deployment deployment) {
    this.deployment = deployment;
    for (ErrorCode code : ErrorCode.values()) {
      errorCounts.put(code, new AtomicInteger());
    }
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[1]).toAbsolutePath();
    long startNanos = System.nanoTime();
    var config =
        TestDeployment.config(
            List.of(directory),
            "127.0.0.1",
            8080,
            new SystemDisk(),
            InstantSource.system(),
            TestDeployment.productionSettings());
    try (TestDeployment fixture = TestDeployment.open(config)) {
      fixture.awaitReady();
      report("ready", startNanos);
      ClientHeap heap = new ClientHeap(fixture.deployment());
      switch (arguments[0]) {
        case "producers" ->
            heap.runProducers(
                fixture,
                Integer.parseInt(arguments[2]),
                Integer.parseInt(arguments[3]),
                Integer.parseInt(arguments[4]));
        case "consumers" -> heap.runConsumers(fixture, Integer.parseInt(arguments[2]));
        default -> {}
      }
      report("done; errors " + heap.nonZeroErrorCounts(), startNanos);
      if (arguments.length > 5 || arguments[0].equals("restart")) {
        System.in.read();
      }
    }
    report("closed", startNanos);
  }

  private Map<ErrorCode, AtomicInteger> nonZeroErrorCounts() {
    Map<ErrorCode, AtomicInteger> counts = new EnumMap<>(errorCounts);
    counts.values().removeIf(count -> count.get() == 0);
    return counts;
  }

  private void runProducers(TestDeployment fixture, int producers, int partitions, int requests)
      throws InterruptedException {
    fixture.createCluster("c1", 3);
    fixture.createTopic("t", partitions);
    report("before", System.nanoTime());
    RegisterProducer register = new RegisterProducer(deployment);
    ProduceEvents produce = new ProduceEvents(deployment, InstantSource.system());
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < producers; i++) {
      ids.add(register.register(Optional.empty(), "p").id());
    }
    long startNanos = System.nanoTime();
    for (int request = 0; request < requests; request++) {
      long sequence = request;
      runConcurrently(ids, id -> publish(produce, id, sequence, partitions));
    }
    report("appended " + producers * (long) requests + " requests", startNanos);
  }

  private ServiceResult<?> publish(
      ProduceEvents produce, long producer, long sequence, int partitions) {
    List<Event> events = new ArrayList<>();
    ByteBuffer value = ByteBuffer.wrap("{\"post\":99}".getBytes(UTF_8));
    for (int p = 0; p < partitions; p++) {
      events.add(new Event(p, null, value, List.of(), Event.NO_TIMESTAMP));
    }
    return produce.produce(
        new ProduceRequest(
            Optional.empty(),
            "t",
            events,
            TIMEOUT,
            Optional.of(new ProducerSequence(producer, sequence))));
  }

  private void runConsumers(TestDeployment fixture, int consumers) throws InterruptedException {
    fixture.createCluster("c1", 3);
    fixture.createTopic("t", 3);
    report("before", System.nanoTime());
    List<Long> numbers = new ArrayList<>();
    for (long i = 0; i < consumers; i++) {
      numbers.add(i);
    }
    try (var coordinators = GroupCoordinators.start(deployment)) {
      Consumers consumerService = new Consumers(deployment, coordinators);
      var request =
          new Consumers.NewConsumer(
              Optional.empty(),
              Optional.empty(),
              new ConsumerSettings(
                  List.of("t"), new StartFrom.Earliest(), 45_000, true, Optional.empty()),
              MemberClient.UNKNOWN);
      long startNanos = System.nanoTime();
      runConcurrently(numbers, _ -> ServiceResult.of(() -> consumerService.create(request)));
      report("created " + consumers + " consumers", startNanos);
    }
  }

  private interface ClientCall {
    ServiceResult<?> run(long id);
  }

  private void runConcurrently(List<Long> ids, ClientCall call) throws InterruptedException {
    Semaphore permits = new Semaphore(CONCURRENCY);
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (long id : ids) {
        permits.acquire();
        executor.execute(() -> {
          try {
            if (call.run(id) instanceof ServiceResult.Rejected<?>(ServiceError error)) {
              errorCounts.get(error.code()).incrementAndGet();
            }
          } finally {
            permits.release();
          }
        });
      }
    }
  }

  private static void report(String phase, long startNanos) {
    System.gc();
    long usedBytes = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    System.out.printf(
        "%s: heap %.1f MB of %d, %.1f s%n",
        phase,
        usedBytes / 1e6,
        Runtime.getRuntime().maxMemory() >> 20,
        (System.nanoTime() - startNanos) / 1e9);
  }
}
