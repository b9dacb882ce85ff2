package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The contents of the topics and queues after the publishers have stopped. It is not read
 * atomically, so it may show violations until the subscribers have finished too. Immutable.
 *
 * @param log the events of all topics
 */
record FinalState(List<Observation> log, Map<Subscriber, QueueState> queues) {
  /**
   * The state of a queue or webhook.
   *
   * @param unfinished the number of events that are neither finished nor dead
   * @param lost the number of expired and dropped events
   */
  record QueueState(long accepted, long unfinished, long lost, List<Observation> deadLetters) {}

  static FinalState read(FailoverClient client) throws IOException, InterruptedException {
    Map<Subscriber, QueueState> queues = new EnumMap<>(Subscriber.class);
    for (Subscriber subscriber : Subscriber.values()) {
      if (subscriber.isQueue()) {
        queues.put(subscriber, readQueue(client, "/queue/" + subscriber.id()));
      }
    }
    return new FinalState(readLog(client), queues);
  }

  /** Reads the committed events of all topics. */
  static List<Observation> readLog(FailoverClient client) throws IOException, InterruptedException {
    List<Observation> log = new ArrayList<>();
    for (String topic : Event.TOPICS) {
      for (int partition = 0; partition < Event.PARTITIONS; partition++) {
        log.addAll(readPartition(client, topic, partition));
      }
    }
    return log;
  }

  private static List<Observation> readPartition(FailoverClient client, String topic, int partition)
      throws IOException, InterruptedException {
    String path =
        "/events?max_events=1000&topic=%s&partition=%d&offset=".formatted(topic, partition);
    List<Observation> events = new ArrayList<>();
    long offset = 0;
    while (true) {
      JsonNode page = client.get(path + offset).expect(200);
      events.addAll(Observation.allOf(page));
      long nextOffset = page.required("next_offset").asLong();
      if (nextOffset == offset) {
        return events;
      }
      offset = nextOffset;
    }
  }

  private static QueueState readQueue(FailoverClient client, String path)
      throws IOException, InterruptedException {
    JsonNode status = client.get(path).expect(200);
    List<Observation> deadLetters = new ArrayList<>();
    JsonNode page = client.get(path + "/jobs?state=dead").expect(200);
    deadLetters.addAll(Observation.allOf(page));
    while (page.hasNonNull("next_cursor")) {
      String cursor = Api.urlEncode(page.required("next_cursor").asString());
      page = client.get(path + "/jobs?state=dead&cursor=" + cursor).expect(200);
      deadLetters.addAll(Observation.allOf(page));
    }
    return new QueueState(
        sum(status, "accepted"),
        sum(status, "ready", "in_flight", "scheduled", "retrying", "blocked", "unscanned"),
        sum(status, "expired", "dropped"),
        deadLetters);
  }

  private static long sum(JsonNode status, String... counters) {
    return Stream.of(counters).mapToLong(counter -> status.required(counter).asLong()).sum();
  }

  /** Records the stored events in the ledger, and returns what is missing or unfinished. */
  List<Violation> verify(Ledger ledger) {
    log.forEach(ledger::recordStored);
    queues.values().forEach(queue -> queue.deadLetters().forEach(ledger::recordStored));
    List<Violation> violations = new ArrayList<>();
    checkWrites(ledger, violations);
    List<Event> jobs = ledger.committedJobs();
    ledger.undelivered(jobs).forEach(line -> violations.add(new Violation(Anomaly.STALL, line)));
    queues.forEach((queue, state) -> {
      checkCounts(queue, state, jobs.size(), violations);
      checkDeadLetters(queue, state, ledger, violations);
    });
    for (Subscriber subscriber : Subscriber.values()) {
      if (subscriber.isTransactional()) {
        checkExactlyOnce(subscriber, ledger, violations);
      }
    }
    return violations;
  }

  private void checkWrites(Ledger ledger, List<Violation> violations) {
    Set<String> stored = names(log);
    for (Write write : ledger.committedWrites()) {
      List<Event> missing =
          write.events().stream().filter(event -> !stored.contains(event.name())).toList();
      if (missing.size() == write.events().size()) {
        violations.add(new Violation(Anomaly.LOST_WRITE, write.toString()));
      } else if (!missing.isEmpty()) {
        violations.add(new Violation(Anomaly.PARTIAL_TRANSACTION, write + " lacks " + missing));
      }
    }
  }

  private static void checkCounts(
      Subscriber queue, QueueState state, int jobs, List<Violation> violations) {
    int dead = state.deadLetters().size();
    String counts =
        "%s: jobs=%d accepted=%d dead=%d unfinished=%d lost=%d"
            .formatted(queue.id(), jobs, state.accepted(), dead, state.unfinished(), state.lost());
    boolean isConsistent;
    if (queue == Subscriber.DEAD_WEBHOOK) {
      // Aborted records count as unfinished until the webhook reaches them.
      isConsistent = state.accepted() == 0 && state.unfinished() + dead >= jobs;
    } else if (state.unfinished() > 0) {
      violations.add(new Violation(Anomaly.STALL, counts));
      return;
    } else {
      isConsistent = state.accepted() + dead == jobs;
    }
    if (!isConsistent || state.lost() > 0) {
      violations.add(new Violation(Anomaly.WRONG_QUEUE_STATE, counts));
    }
  }

  /** A good job may be dead too, if faults and late workers have used up its deliveries. */
  private static void checkDeadLetters(
      Subscriber queue, QueueState state, Ledger ledger, List<Violation> violations) {
    for (Observation letter : state.deadLetters()) {
      if (letter.delivery() != Subscriber.MAX_DELIVERIES) {
        violations.add(
            new Violation(Anomaly.WRONG_DELIVERY_COUNT, queue.id() + " dead-lettered " + letter));
      }
    }
    Set<String> dead = names(state.deadLetters());
    for (Event job : ledger.committedJobs()) {
      boolean isDead = dead.contains(job.name());
      if (isDead && ledger.isAccepted(queue, job.name())) {
        violations.add(
            new Violation(
                Anomaly.WRONG_QUEUE_STATE, queue.id() + " accepted and dead-lettered " + job));
      } else if (!isDead && job.isPoison() && state.unfinished() == 0) {
        violations.add(
            new Violation(
                Anomaly.WRONG_QUEUE_STATE, queue.id() + " has no dead letter for " + job));
      }
    }
  }

  private void checkExactlyOnce(Subscriber processor, Ledger ledger, List<Violation> violations) {
    QueueState queue = queues.get(processor);
    Set<String> dead = queue == null ? Set.of() : names(queue.deadLetters());
    for (Event job : ledger.committedJobs()) {
      boolean isDead = dead.contains(job.name());
      if (ledger.isProcessed(processor, job.name()) == isDead) {
        String problem = isDead ? " committed the dead letter " : " never committed ";
        violations.add(new Violation(Anomaly.NOT_EXACTLY_ONCE, processor.id() + problem + job));
      }
    }
  }

  private static Set<String> names(List<Observation> events) {
    return events.stream().map(Observation::name).collect(Collectors.toSet());
  }
}
