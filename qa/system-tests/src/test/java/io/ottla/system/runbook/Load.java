package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.system.TopicReader;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes unique events to {@link #TOPIC}, and remembers each request and its outcome. Its
 * methods are called by one thread.
 *
 * <p>Each partition has a writer that alternates between event ids and producer sequences. One more
 * writer sends transactions with idempotency keys. Like a client library, a writer repeats its
 * request through the next running machine after a connection failure or a 5xx status.
 */
final class Load implements AutoCloseable {
  static final String TOPIC = "orders";

  private static final Duration PAUSE = Duration.ofMillis(800);

  /** Half of them have a sequence, which is fewer than a partition remembers of one producer. */
  private static final int REQUESTS_PER_PRODUCER = 24;

  private final Machines machines;
  private final int partitions;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Writer> writers = new ArrayList<>();
  private final List<Future<?>> tasks = new ArrayList<>();
  private final AtomicInteger attempts = new AtomicInteger();
  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
  private final Map<Event, Instant> ackTimes = new ConcurrentHashMap<>();
  private final Queue<Api.Reply> rejections = new ConcurrentLinkedQueue<>();
  private volatile boolean isStopped = true;

  /** An event, whose value is unique. */
  record Event(int partition, String value) {}

  private record Request(String path, Optional<String> key, ObjectNode body, List<Event> events) {}

  /**
   * A source of requests, which it sends one at a time.
   *
   * @param requestAt returns the request with a given number
   * @param next the number of the next request
   * @param lastAcked the number of the last request that was acknowledged
   */
  private record Writer(
      IntFunction<Request> requestAt, AtomicInteger next, AtomicInteger lastAcked) {
    Writer(IntFunction<Request> requestAt) {
      this(requestAt, new AtomicInteger(), new AtomicInteger(-1));
    }
  }

  private Load(Machines machines, int partitions) {
    this.machines = machines;
    this.partitions = partitions;
  }

  /** Creates the topic, starts the writers, and waits until they make progress. */
  static Load start(Machines machines, int partitions) throws IOException, InterruptedException {
    ObjectNode topic = Api.object().put("name", TOPIC).put("partitions", partitions);
    machines.api().post("/topic", topic).expect(201);
    var load = new Load(machines, partitions);
    IntStream.range(0, partitions)
        .forEach(partition -> load.writers.add(new Writer(number -> publish(partition, number))));
    load.writers.add(new Writer(load::transaction));
    load.resume();
    load.awaitProgress();
    return load;
  }

  private static Request publish(int partition, int number) {
    var event = new Event(partition, "event-%d-%d".formatted(partition, number));
    if (number % 2 == 0) {
      ObjectNode body = toJson(event).put("id", event.value());
      return new Request("/events", Optional.empty(), body, List.of(event));
    }
    String producer =
        "%08x-0000-4000-8000-%012x".formatted(partition, number / REQUESTS_PER_PRODUCER);
    String path = "/events?producer_uuid=%s&sequence=%d".formatted(producer, number);
    return new Request(path, Optional.empty(), toJson(event), List.of(event));
  }

  private Request transaction(int number) {
    String key = "transaction-" + number;
    List<Event> events =
        List.of(
            new Event(number % partitions, key + "-a"),
            new Event((number + 1) % partitions, key + "-b"));
    ObjectNode body = Api.object();
    body.putArray("events").addAll(events.stream().map(Load::toJson).toList());
    return new Request("/transaction", Optional.of(key), body, events);
  }

  private static ObjectNode toJson(Event event) {
    return Api.object()
        .put("topic", TOPIC)
        .put("partition", event.partition())
        .put("value", event.value());
  }

  /** Starts the writers again after {@link #stop}. */
  void resume() {
    assertThat(isStopped).as("the load is stopped").isTrue();
    isStopped = false;
    writers.forEach(writer -> tasks.add(executor.submit(() -> write(writer))));
  }

  /**
   * Stops the writers, and waits for their requests in flight. Does nothing if they are stopped.
   */
  void stop() throws InterruptedException, ExecutionException {
    isStopped = true;
    for (Future<?> task : tasks) {
      task.get();
    }
    tasks.clear();
  }

  private Void write(Writer writer) throws InterruptedException {
    while (!isStopped) {
      int number = writer.next().getAndIncrement();
      Request request = writer.requestAt().apply(number);
      requests.add(request);
      Optional<Api.Reply> reply = Optional.empty();
      while (reply.isEmpty() && !isStopped) {
        reply = send(request);
        LoadPause.pause(PAUSE);
      }
      if (reply.filter(Load::isAck).isPresent()) {
        writer.lastAcked().set(number);
      } else {
        reply.ifPresent(rejections::add);
      }
    }
    return null;
  }

  /** Sends a request once, and records an acknowledgement. Empty if the outcome is unknown. */
  private Optional<Api.Reply> send(Request request) throws InterruptedException {
    List<Machine> running = machines.running();
    if (running.isEmpty()) {
      return Optional.empty();
    }
    Api api = running.get(attempts.getAndIncrement() % running.size()).api();
    Api.Reply reply;
    try {
      reply =
          request.key().isPresent()
              ? api.postWithKey(request.path(), request.key().get(), request.body())
              : api.post(request.path(), request.body());
    } catch (IOException e) {
      return Optional.empty();
    }
    if (isAck(reply)) {
      request.events().forEach(event -> ackTimes.putIfAbsent(event, Instant.now()));
    }
    return reply.status() < 500 ? Optional.of(reply) : Optional.empty();
  }

  private static boolean isAck(Api.Reply reply) {
    return reply.status() < 300;
  }

  /** Waits until each writer has begun two more requests, and the second is acknowledged. */
  void awaitProgress() {
    awaitProgressOf(writers);
  }

  /** Like {@link #awaitProgress()}, for only these partitions, and without transactions. */
  void awaitProgress(Collection<Integer> partitions) {
    awaitProgressOf(partitions.stream().map(writers::get).toList());
  }

  private void awaitProgressOf(List<Writer> selected) {
    List<Integer> targets = selected.stream().map(writer -> writer.next().get() + 1).toList();
    for (int i = 0; i < selected.size(); i++) {
      Writer writer = selected.get(i);
      int target = targets.get(i);
      await()
          .untilAsserted(() ->
              assertThat(writer.lastAcked())
                  .as("writer %d; rejections: %s", writers.indexOf(writer), rejections)
                  .hasValueGreaterThanOrEqualTo(target));
    }
  }

  /** Returns the events acknowledged so far, each with the time of its first acknowledgement. */
  Map<Event, Instant> acknowledged() {
    return Map.copyOf(ackTimes);
  }

  /** Returns the responses with which requests of the writers were rejected for good. */
  List<Api.Reply> rejections() {
    return List.copyOf(rejections);
  }

  /** Stops the load, and returns the part of {@link #acknowledged} that a topic does not have. */
  Map<Event, Instant> findLost(String topic) throws InterruptedException, ExecutionException {
    stop();
    Map<Event, Instant> lost = new ConcurrentHashMap<>(ackTimes);
    read(topic).forEach(lost::remove);
    return lost;
  }

  /** Stops the load, and asserts that nothing was rejected, lost or stored twice. */
  void assertNothingLost() throws InterruptedException, ExecutionException {
    stop();
    assertThat(rejections).isEmpty();
    assertThat(read(TOPIC)).doesNotHaveDuplicates().containsAll(ackTimes.keySet());
  }

  /**
   * Stops the load, sends all earlier requests again, and asserts that every event that is then
   * acknowledged can be read. Only a transaction may be rejected instead.
   */
  void assertResentRequestsAreStored() throws InterruptedException, ExecutionException {
    stop();
    Set<Event> acked = ConcurrentHashMap.newKeySet();
    for (Request request : requests) {
      Api.Reply reply =
          await().pollDelay(Duration.ZERO).until(() -> send(request), Optional::isPresent).get();
      if (isAck(reply)) {
        acked.addAll(request.events());
      } else {
        assertThat(request.key()).as("the key of a rejected request: %s", reply).isPresent();
        assertThat(reply.toString()).contains("events_lost");
      }
    }
    assertThat(acked).isNotEmpty();
    assertThat(read(TOPIC)).containsAll(acked);
  }

  /** Reads a topic, once all committed transactions are visible. */
  private List<Event> read(String topic) {
    for (Machine machine : machines.running()) {
      await()
          .untilAsserted(() ->
              assertThat(machine.api().text("/metrics").lines())
                  .filteredOn(line -> line.startsWith("ottla_transaction_outbox_pending_bytes"))
                  .allMatch(line -> line.matches(".* 0(\\.0)?")));
    }
    List<Event> events = new ArrayList<>();
    await()
        .ignoreExceptionsInstanceOf(IOException.class) // A partition may be changing its leader.
        .until(() -> TopicReader.readAll(machines.api(), topic), _ -> true)
        .forEach((partition, values) ->
            values.values().forEach(value -> events.add(new Event(partition, value))));
    return events;
  }

  @Override
  public void close() {
    isStopped = true;
    executor.shutdownNow();
  }
}
