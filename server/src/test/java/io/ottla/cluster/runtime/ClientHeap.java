package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.append.Event;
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
 * Measures the heap that clients make a server hold: all of a server but its HTTP interface, three
 * brokers in this process, real files. To be run with {@code -Xmx512m}, not a test.
 *
 * <pre>{@code
 * producers DIRECTORY PRODUCERS PARTITIONS REQUESTS   each request has one event per partition
 * consumers DIRECTORY CONSUMERS                       of one topic of three partitions
 * restart   DIRECTORY                                 what was left there
 * }</pre>
 */
public final class ClientHeap {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int AT_ONCE = 16;

  private final Deployment deployment;
  private final Map<ErrorCode, AtomicInteger> refusals = new EnumMap<>(ErrorCode.class);

  private ClientHeap(Deployment deployment) {
    this.deployment = deployment;
    for (ErrorCode code : ErrorCode.values()) {
      refusals.put(code, new AtomicInteger());
    }
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[1]).toAbsolutePath();
    long startNanos = System.nanoTime();
    var config =
        new Deployment.Config(
            List.of(directory),
            "127.0.0.1",
            8080,
            new SystemDisk(),
            InstantSource.system(),
            BrokerSettings.production());
    try (TestDeployment opened = TestDeployment.open(config)) {
      opened.awaitReady();
      say("ready", startNanos);
      ClientHeap heap = new ClientHeap(opened.deployment());
      switch (arguments[0]) {
        case "producers" ->
            heap.producers(
                opened,
                Integer.parseInt(arguments[2]),
                Integer.parseInt(arguments[3]),
                Integer.parseInt(arguments[4]));
        case "consumers" -> heap.consumers(opened, Integer.parseInt(arguments[2]));
        default -> {}
      }
      say("done; refusals " + heap.refused(), startNanos);
      if (arguments.length > 5 || arguments[0].equals("restart")) {
        System.in.read();
      }
    }
    say("closed", startNanos);
  }

  private Map<ErrorCode, AtomicInteger> refused() {
    Map<ErrorCode, AtomicInteger> some = new EnumMap<>(refusals);
    some.values().removeIf(count -> count.get() == 0);
    return some;
  }

  private void producers(TestDeployment opened, int producers, int partitions, int requests)
      throws InterruptedException {
    opened.createCluster("c1", 3);
    opened.createTopic("t", partitions);
    say("before", System.nanoTime());
    RegisterProducer register = new RegisterProducer(deployment);
    ProduceEvents produce = new ProduceEvents(deployment, InstantSource.system());
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < producers; i++) {
      ids.add(value(register.register(Optional.empty(), "p")).id());
    }
    long startNanos = System.nanoTime();
    for (int request = 0; request < requests; request++) {
      long sequence = request;
      sideBySide(ids, id -> publish(produce, id, sequence, partitions));
    }
    say("appended " + producers * (long) requests + " requests", startNanos);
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

  private void consumers(TestDeployment opened, int consumers) throws InterruptedException {
    opened.createCluster("c1", 3);
    opened.createTopic("t", 3);
    say("before", System.nanoTime());
    List<Long> numbers = new ArrayList<>();
    for (long i = 0; i < consumers; i++) {
      numbers.add(i);
    }
    try (var coordinators = GroupCoordinators.start(deployment)) {
      Consumers create = new Consumers(deployment, coordinators);
      var request =
          new Consumers.NewConsumer(
              Optional.empty(),
              Optional.empty(),
              new ConsumerSettings(List.of("t"), new StartFrom.Earliest(), 45_000, true),
              MemberClient.UNKNOWN);
      long startNanos = System.nanoTime();
      sideBySide(numbers, _ -> create.create(request));
      say("made " + consumers + " consumers", startNanos);
    }
  }

  private interface Step {
    ServiceResult<?> take(long id);
  }

  private void sideBySide(List<Long> ids, Step step) throws InterruptedException {
    Semaphore running = new Semaphore(AT_ONCE);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (long id : ids) {
        running.acquire();
        threads.execute(
            () -> {
              try {
                if (step.take(id) instanceof ServiceResult.Rejected<?>(ServiceError refusal)) {
                  refusals.get(refusal.code()).incrementAndGet();
                }
              } finally {
                running.release();
              }
            });
      }
    }
  }

  private static void say(String what, long startNanos) {
    System.gc();
    long usedBytes = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    System.out.printf(
        "%s: heap %.1f MB of %d, %.1f s%n",
        what,
        usedBytes / 1e6,
        Runtime.getRuntime().maxMemory() >> 20,
        (System.nanoTime() - startNanos) / 1e9);
  }
}
