package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Write.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import tools.jackson.databind.node.ObjectNode;

/** The state and the operations that all kinds of client need. Confined to one client's thread. */
final class ClientContext {
  private static final int MAX_DELAY_MS = 6000;
  private static final int JOBS_PER_POISON = 12;

  final String name;
  final FailoverClient http;
  final Ledger ledger;
  final Coverage coverage;
  private final SplittableRandom random;
  private long nameCount;

  ClientContext(
      String name, FailoverClient http, Ledger ledger, Coverage coverage, SplittableRandom random) {
    this.name = name;
    this.http = http;
    this.ledger = ledger;
    this.coverage = coverage;
    this.random = random;
  }

  /** Returns true with probability {@code 1 / oneIn}. */
  boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  /** Waits for a random time with the given mean. */
  void think(Duration mean) throws InterruptedException {
    LoadPause.pause(Duration.ofMillis(random.nextLong(2 * mean.toMillis())));
  }

  /** Returns a random number from 0 up to, but excluding, a bound. */
  int pick(int bound) {
    return random.nextInt(bound);
  }

  /** Returns a name that is unique within the run. */
  String newName() {
    return name + "." + nameCount++;
  }

  Event newJob() {
    long dueAtMs = chance(4) ? System.currentTimeMillis() + random.nextInt(MAX_DELAY_MS) : 0;
    return new Event(
        newName(), Event.JOBS, random.nextInt(Event.PARTITIONS), dueAtMs, chance(JOBS_PER_POISON));
  }

  private Event newResult() {
    return new Event(newName(), Event.RESULTS, random.nextInt(Event.PARTITIONS), 0, false);
  }

  /** Returns a transaction without input that writes to both topics. */
  Write newTransaction() {
    return Write.of(List.of(newJob(), newJob(), newResult()));
  }

  /** Returns a transaction whose results show that it, and no other, has processed the jobs. */
  Write newTransaction(Subscriber processor, List<Observation> jobs) {
    return new Write(
        List.of(newResult(), newResult()),
        processor,
        jobs.stream().map(Observation::name).toList());
  }

  /**
   * Sends an HTTP transaction with a lease or cursor, and sometimes repeats it after its commit.
   *
   * @param input the request's fields for the lease or cursor
   * @return whether the transaction is known to have committed
   */
  boolean commit(Write write, ObjectNode input) throws IOException, InterruptedException {
    ObjectNode request = write.toJson().setAll(input);
    ledger.recordWrite(write, Outcome.UNKNOWN);
    boolean isCommitted = recordOutcome(write, http.post("/transaction", request));
    if (isCommitted && chance(6)) {
      recordOutcome(write, http.post("/transaction", request));
    }
    return isCommitted;
  }

  private boolean recordOutcome(Write write, Api.Reply reply) throws IOException {
    Outcome outcome =
        switch (reply.body().path("code").asString(Integer.toString(reply.status()))) {
          case "201", "202" -> {
            if (reply.body().has("repeated")) {
              coverage.add(Feature.REPEATED_TRANSACTION);
            }
            yield Outcome.COMMITTED;
          }
          case "lease_lost" -> {
            coverage.add(Feature.LEASE_LOST);
            yield Outcome.NOT_COMMITTED;
          }
          case "stale_cursor" -> Outcome.NOT_COMMITTED;
          // An earlier attempt may have committed before the consumer lost its partitions.
          case "not_assigned" -> Outcome.UNKNOWN;
          default -> throw new IOException("POST /transaction: " + reply);
        };
    if (outcome != Outcome.UNKNOWN) {
      ledger.recordWrite(write, outcome);
    }
    return outcome == Outcome.COMMITTED;
  }
}
