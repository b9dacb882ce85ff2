package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.FailoverScenario.Fault;
import io.ottla.benchmarks.race.JobDelayScenario.Sender;
import io.ottla.benchmarks.race.JobScenario.Kind;
import io.ottla.benchmarks.race.ProducerLoad.Client;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** All scenarios, and named sets of them. Iterates over the names, for the help. Immutable. */
final class Scenarios implements Iterable<String> {
  static final String FIRST_MINUTE = "first-minute";
  static final String FULL_SPEED = "produce-200";
  static final String MEDIUM_RATE = "rate-2000";
  static final String LOW_RATE = "rate-100";
  static final String IDLE = "idle";
  static final String DELAYED_FULL_SPEED = "delay-produce-200";
  static final String DELAYED_MEDIUM_RATE = "delay-rate-2000";
  static final String HTTP = "http";
  static final String JOBS = "jobs-16";
  static final String PREFETCHED_JOBS = "jobs-16-prefetch";
  static final String MANY_WORKERS = "jobs-256";
  static final String JOB_DELAY = "job-delay";
  static final String JOB_DELAY_2000 = "job-delay-2000";
  static final String FIRST_WRITE = "first-write";
  static final String FIRST_MINUTE_JOBS = "first-minute-jobs";
  static final String CATCH_UP = "catch-up";
  static final String TAIL_1 = "tail-1";
  static final String TAIL_16 = "tail-16";
  static final String MANY_PARTITIONS = "many-partitions";

  /** The scenarios that need new servers. Only {@link #FIRST_WRITE} may precede the others. */
  private static final Set<String> ON_NEW_SERVERS =
      Set.of(FIRST_WRITE, FIRST_MINUTE, FIRST_MINUTE_JOBS);

  private final Map<String, ComparisonScenario> scenarios = new LinkedHashMap<>();
  private final Map<String, List<String>> sets = new LinkedHashMap<>();

  Scenarios() {
    ProducerScenario fullSpeed = new ProducerScenario(ProducerLoad.unthrottled(200), 3);
    ProducerScenario mediumRate = new ProducerScenario(ProducerLoad.atRate(2_000), 3);
    scenarios.put(FIRST_MINUTE, mediumRate.duringFirstMinute());
    scenarios.put(DELAYED_FULL_SPEED, new DelayedScenario(fullSpeed));
    scenarios.put(DELAYED_MEDIUM_RATE, new DelayedScenario(mediumRate));
    scenarios.put(FULL_SPEED, fullSpeed);
    scenarios.put(MEDIUM_RATE, mediumRate);
    scenarios.put(LOW_RATE, new ProducerScenario(ProducerLoad.atRate(100), 3));
    scenarios.put(IDLE, new IdleScenario());
    // HTTP comes last, because it would otherwise give Ottla more warm-up than Kafka.
    scenarios.put(HTTP, new HttpScenario());
    sets.put("standard", List.copyOf(scenarios.keySet()));

    scenarios.put("partition-loaded", new FailoverScenario(Fault.PARTITION, true));
    scenarios.put("partition-idle", new FailoverScenario(Fault.PARTITION, false));
    scenarios.put("kill-loaded", new FailoverScenario(Fault.KILL, true));
    scenarios.put("kill-idle", new FailoverScenario(Fault.KILL, false));
    sets.put("failover", List.of("partition-loaded", "partition-idle", "kill-loaded", "kill-idle"));

    scenarios.put("restart", new RestartScenario());
    scenarios.put("delay-http", new DelayedScenario(new HttpScenario()));
    scenarios.put("produce-100", new ProducerScenario(ProducerLoad.unthrottled(100), 3));
    scenarios.put("produce-1000", new ProducerScenario(ProducerLoad.unthrottled(1_000), 3));
    scenarios.put(
        "produce-json", new ProducerScenario(ProducerLoad.unthrottled(ProducerLoad.JSON_LINES), 3));
    scenarios.put("partitions-30", new ProducerScenario(fullSpeed.load(), 30));
    scenarios.put("partitions-300", new ProducerScenario(fullSpeed.load(), 300));
    scenarios.put("rate-20000", new ProducerScenario(ProducerLoad.atRate(20_000), 3));
    scenarios.put(
        "transactions", new ProducerScenario(fullSpeed.load().with(Client.KAFKA_TRANSACTIONAL), 3));
    scenarios.put("ottla-client", new ProducerScenario(fullSpeed.load().with(Client.OTTLA), 3));
    scenarios.put(
        "ottla-client-100", new ProducerScenario(ProducerLoad.atRate(100).with(Client.OTTLA), 3));
    scenarios.put("end-to-end", new EndToEndScenario());
    scenarios.put("share", new ShareGroupScenario());
    addReadingScenarios();
    addJobScenarios();
    addWaitingScenarios();
    scenarios.put(MANY_PARTITIONS, new ManyPartitionsScenario());
    scenarios.put(FIRST_WRITE, new FirstWriteScenario());
    sets.put(
        "queues",
        List.of(
            FIRST_WRITE,
            FIRST_MINUTE_JOBS,
            JOBS,
            PREFETCHED_JOBS,
            MANY_WORKERS,
            JOB_DELAY,
            JOB_DELAY_2000));
  }

  private void addReadingScenarios() {
    scenarios.put(CATCH_UP, new CatchUpScenario());
    scenarios.put(TAIL_1, new JobDelayScenario(Receiver.KAFKA_CONSUMER, 1, Sender.KAFKA));
    scenarios.put(TAIL_16, new JobDelayScenario(Receiver.KAFKA_CONSUMER, 16, Sender.KAFKA));
    sets.put("reading", List.of(CATCH_UP, TAIL_1, TAIL_16));
  }

  private void addJobScenarios() {
    scenarios.put(FIRST_MINUTE_JOBS, new JobScenario(16, Kind.FIRST_MINUTE));
    scenarios.put(JOBS, new JobScenario(16, Kind.WARM));
    scenarios.put(PREFETCHED_JOBS, new JobScenario(16, Kind.PREFETCH));
    scenarios.put(MANY_WORKERS, new JobScenario(256, Kind.WARM));
    scenarios.put(JOB_DELAY, new JobDelayScenario(Receiver.WORKER, 16, Sender.LIBRARY));
    scenarios.put("job-delay-256", new JobDelayScenario(Receiver.LIBRARY, 256, Sender.LIBRARY));
    scenarios.put(JOB_DELAY_2000, new JobDelayScenario(Receiver.LIBRARY, 2_000, Sender.LIBRARY));
    sets.put("jobs", List.of(FIRST_MINUTE_JOBS, JOBS, PREFETCHED_JOBS, MANY_WORKERS, JOB_DELAY));
  }

  /** Adds the scenarios that show what each kind of waiting client costs Ottla. */
  private void addWaitingScenarios() {
    addWaiting("wait-none", Receiver.PUBLISHER, 1);
    addWaiting("wait-http-workers", Receiver.WORKER, 16);
    addWaiting("wait-workers", Receiver.LIBRARY, 16);
    addWaiting("wait-one-node", Receiver.LIBRARY_ON_ONE_NODE, 16);
    addWaiting("wait-filter", Receiver.LIBRARY_WITH_FILTER, 16);
    addWaiting("wait-by-key", Receiver.LIBRARY_BY_KEY, 16);
    addWaiting("wait-workers-2000", Receiver.LIBRARY, 2_000);
    addWaiting("wait-webhook", Receiver.WEBHOOK, 1);
    addWaiting("wait-polls", Receiver.LONG_POLL, 16);
    addWaiting("wait-streams", Receiver.STREAM, 16);
    addWaiting("wait-fetches", Receiver.KAFKA_CONSUMER, 16);
  }

  private void addWaiting(String name, Receiver receiver, int count) {
    scenarios.put(name, new JobDelayScenario(receiver, count, Sender.PLAIN));
    sets.computeIfAbsent("waiting", _ -> new ArrayList<>()).add(name);
  }

  /**
   * Returns the named scenarios and the members of the named sets, in order.
   *
   * @throws IllegalArgumentException if a name is unknown or applies to none of the entrants, or if
   *     a scenario is repeated, precedes one that needs new servers, or follows {@link
   *     #MANY_PARTITIONS}, which leaves its partitions behind
   */
  Map<String, ComparisonScenario> select(List<String> names, List<Entrant> entrants) {
    Map<String, ComparisonScenario> selected = new LinkedHashMap<>();
    for (String name : names) {
      boolean applies = false;
      for (String member : sets.getOrDefault(name, List.of(name))) {
        ComparisonScenario scenario = scenarios.get(member);
        if (scenario == null) {
          throw new IllegalArgumentException(
              "unknown scenario " + name + "; expected one of " + String.join(", ", this));
        }
        if (ON_NEW_SERVERS.contains(member)
            && !Set.of(FIRST_WRITE).containsAll(selected.keySet())) {
          throw new IllegalArgumentException(name + " must come first");
        }
        if (selected.containsKey(MANY_PARTITIONS)) {
          throw new IllegalArgumentException(MANY_PARTITIONS + " must come last");
        }
        if (selected.put(member, scenario) != null) {
          throw new IllegalArgumentException(member + " is selected twice");
        }
        applies |= entrants.stream().anyMatch(scenario::appliesTo);
      }
      if (!applies) {
        throw new IllegalArgumentException(name + " does not apply to " + entrants);
      }
    }
    return selected;
  }

  @Override
  public Iterator<String> iterator() {
    return Stream.concat(sets.keySet().stream(), scenarios.keySet().stream()).iterator();
  }
}
