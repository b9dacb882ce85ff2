package io.ottla.system.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.state.limit.StateKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Fills every kind of replicated state in every Raft group of a server with the default heap, kills
 * the server while all kinds are full, and then frees each kind. The tests build on each other.
 *
 * <p>An outbox drains by itself, so it is full only while concurrent transactions keep arriving.
 *
 * <p>To fill only some kinds, set {@code ottla.kinds} to a regular expression.
 */
@Tag("soak")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class StateLimitsIT {
  private static final int CONNECTIONS = 128;
  private static final int MAX_ROUNDS = 100;
  private static final int ABORTED_TRANSACTIONS =
      Integer.getInteger("ottla.abortedTransactions", 200);

  /** Leaves 150 MiB for connections, requests and responses, and the rest for checkpoints. */
  private static final long MAX_LIVE_HEAP_BYTES = 300L << 20;

  /** Only feature level 1 keeps ids and keys in memory. */
  private static final List<StateKind> ON_DISK =
      List.of(StateKind.EVENT_IDS, StateKind.IDEMPOTENCY_KEYS);

  /** Filling these kinds needs space in the later ones, or in those that are not listed. */
  private static final List<StateKind> FILLED_FIRST =
      List.of(
          StateKind.WEBHOOK_ATTEMPTS,
          StateKind.TRANSACTION_FENCES,
          StateKind.PENDING_OFFSETS,
          StateKind.CONSUMERS,
          StateKind.QUEUES);

  /** Six minutes after these are full, idle producers expire to make way for new ones. */
  private static final List<StateKind> FILLED_LAST =
      List.of(StateKind.HTTP_PRODUCER_STATE, StateKind.PRODUCERS);

  private final Map<StateKind, AtomicInteger> stepCounts = new EnumMap<>(StateKind.class);

  @AutoClose("shutdownNow")
  private final ExecutorService executor =
      Executors.newFixedThreadPool(CONNECTIONS, Thread.ofVirtual().factory());

  @AutoClose private SecuredServer server;
  @AutoClose private Attacker attacker;
  @AutoClose private Bystander bystander;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    server = SecuredServer.start(directory, Attacker.DATA_GROUPS);
    attacker = Attacker.create(server);
    bystander = Bystander.create(server, Attacker.DATA_GROUPS);
  }

  @AfterEach
  void disconnect() throws IOException {
    attacker.disconnect();
  }

  List<StateKind> kinds() {
    return Stream.concat(FILLED_FIRST.stream(), List.of(StateKind.values()).reversed().stream())
        .distinct()
        .filter(kind -> !ON_DISK.contains(kind))
        .sorted(Comparator.comparingInt(FILLED_LAST::indexOf))
        .filter(kind -> kind.name().matches(System.getProperty("ottla.kinds", ".*")))
        .toList();
  }

  List<StateKind> kindsThatStayFull() {
    return kinds().stream().filter(kind -> kind != StateKind.TRANSACTION_OUTBOX).toList();
  }

  List<StateKind> kindsWithRemedy() {
    return kinds().reversed().stream()
        .filter(kind -> attacker.attackOn(kind).remedy().isPresent())
        .toList();
  }

  @Test
  @Order(1)
  void abortedTransactionsReachNoLimit() throws Exception {
    var count = new AtomicInteger();
    while (count.get() < ABORTED_TRANSACTIONS) {
      assertThat(run(attacker.abortWideTransaction(), 20, count))
          .allMatch(RejectedException::isTemporary);
    }

    assertThat(server.logLinesWith("state limit reached")).isEmpty();
    bystander.assertUnaffected();
  }

  @ParameterizedTest
  @FieldSource("ON_DISK")
  @Order(1)
  void idsAndKeysUseNoMemory(StateKind kind) throws Exception {
    Attacker.Attack attack = attacker.attackOn(kind);

    for (int round = 0; round < 20; round++) {
      assertThat(run(attack.step(), attack.stepsPerRound(), stepCount(kind)))
          .allMatch(RejectedException::isTemporary);
    }

    assertThat(totalUsage(kind)).isZero();
    bystander.assertUnaffected();
  }

  @Test
  @Order(1)
  void cancellationsAtTheirLimitDoNotAffectAnotherToken() throws Exception {
    attacker.publishReminders();
    var count = new AtomicInteger();
    List<RejectedException> errors = List.of();
    while (errors.stream().allMatch(RejectedException::isTemporary)) {
      errors = run(attacker::cancelReminder, 4 * CONNECTIONS, count);
    }

    assertThat(errors).extracting(RejectedException::code).contains("too_many_queues");
    bystander.assertUnaffected();
  }

  @ParameterizedTest
  @MethodSource("kinds")
  @Order(2)
  void aFullKindDoesNotAffectAnotherToken(StateKind kind) throws Exception {
    fill(kind);

    if (attacker.attackOn(kind).error().isPresent()) {
      assertThat(server.rejectionCount(kind)).as("rejections of %s", kind).isPositive();
      assertThat(server.logLinesWith("state limit reached"))
          .anyMatch(line -> line.contains("kind=" + kind.publicName()));
    }
    bystander.assertUnaffected();
  }

  @Test
  @Order(3)
  void theServerRestartsWithAllKindsFull() throws Exception {
    assertAllKindsAreFull();
    long scheduledReminders = attacker.scheduledReminders();

    killWhileAnOutboxIsFull();
    server.restart();

    bystander.assertUnaffected();
    assertAllKindsAreFull();
    assertThat(attacker.scheduledReminders()).isEqualTo(scheduledReminders);
    await()
        .atMost(SecuredServer.TIMEOUT)
        .until(() -> distinctEndOffsets(Attacker.LARGE_TOPIC) == 1);
    JsonNode aborted =
        server
            .admin()
            .get("/events?partition=0&from=earliest&topic=" + Attacker.ABORTED_TOPIC)
            .expect(200);
    assertThat(aborted.get("next_offset").asLong()).isPositive();
    assertThat(aborted.get("events")).isEmpty();
  }

  @Test
  @Order(4)
  void theAttacksAreStillRejectedAfterTheRestart() throws Exception {
    for (StateKind kind : kindsThatStayFull()) {
      Attacker.Attack attack = attacker.attackOn(kind);
      if (attack.error().isPresent()) {
        assertThat(run(attack.step(), attack.stepsPerRound(), stepCount(kind)))
            .as("%s", kind)
            .extracting(RejectedException::code)
            .contains(attack.error().get());
      }
    }
  }

  @ParameterizedTest
  @MethodSource("kindsWithRemedy")
  @Order(5)
  void anOperatorCanFreeSpace(StateKind kind) throws Throwable {
    Attacker.Attack attack = attacker.attackOn(kind);
    long usedBefore = totalUsage(kind);

    attack.remedy().orElseThrow().execute();

    await()
        .atMost(SecuredServer.TIMEOUT)
        .until(() -> totalUsage(kind) < usedBefore || !isNearLimit(kind));
    attack.step().run(stepCount(kind).getAndIncrement());
  }

  @Test
  @Order(6)
  void theServerHasLoggedNoError() throws IOException {
    // Whether the watchdog reports a slow task depends on the machine.
    assertThat(server.logLinesWith(" ERROR ")).allMatch(line -> line.contains("task stalled"));
  }

  /**
   * Attacks a kind until it has stopped growing near the limit in every group. If a round had no
   * errors, that proves an eviction.
   */
  private void fill(StateKind kind) throws Exception {
    Attacker.Attack attack = attacker.attackOn(kind);
    Map<Integer, SecuredServer.Usage> previous = server.usage(kind);
    Set<Integer> growing =
        new HashSet<>(kindsThatStayFull().contains(kind) ? previous.keySet() : Set.of());
    Set<String> expectedCodes = attack.error().map(Set::of).orElse(Set.of());
    Set<String> codes = new HashSet<>();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      codes.clear();
      for (RejectedException error : run(attack.step(), attack.stepsPerRound(), stepCount(kind))) {
        if (!expectedCodes.contains(error.code()) && !error.isTemporary()) {
          throw error;
        }
        codes.add(error.code());
      }
      for (var entry : server.usage(kind).entrySet()) {
        SecuredServer.Usage usage = entry.getValue();
        SecuredServer.Usage before = previous.put(entry.getKey(), usage);
        assertThat(usage.used()).as("%s", kind).isLessThanOrEqualTo(usage.limit());
        if (codes.equals(expectedCodes) && usage.isNearLimit() && usage.used() <= before.used()) {
          growing.remove(entry.getKey());
        }
      }
      if (growing.isEmpty() && codes.containsAll(expectedCodes)) {
        return;
      }
    }
    throw new AssertionError(
        "%s did not fill: usage=%s errors=%s".formatted(kind, previous, codes));
  }

  /** Runs steps concurrently, and returns the errors. */
  private List<RejectedException> run(Attacker.Step step, int count, AtomicInteger numbers)
      throws Exception {
    Callable<Optional<RejectedException>> task =
        () -> {
          try {
            step.run(numbers.getAndIncrement());
            return Optional.empty();
          } catch (RejectedException e) {
            return Optional.of(e);
          }
        };
    List<RejectedException> errors = new ArrayList<>();
    for (var result : executor.invokeAll(Collections.nCopies(count, task))) {
      result.get().ifPresent(errors::add);
    }
    return errors;
  }

  /** Also checks that the bystander can commit a transaction during the attack. */
  private void killWhileAnOutboxIsFull() throws Exception {
    Attacker.Attack attack = attacker.attackOn(StateKind.TRANSACTION_OUTBOX);
    var rejections = new Semaphore(0);
    Callable<Void> attackUntilDisconnected =
        () -> {
          for (int number = 0; ; number++) {
            try {
              attack.step().run(number);
            } catch (RejectedException e) {
              if (attack.error().orElseThrow().equals(e.code())) {
                rejections.release();
              }
            }
          }
        };
    var tasks =
        Stream.generate(() -> executor.submit(attackUntilDisconnected))
            .limit(attack.stepsPerRound())
            .toList();
    try {
      awaitRejection(rejections);
      bystander.assertCanCommit();
      rejections.drainPermits();
      awaitRejection(rejections);
      server.kill();
    } finally {
      tasks.forEach(task -> task.cancel(true));
    }
  }

  private static void awaitRejection(Semaphore rejections) throws InterruptedException {
    assertThat(rejections.tryAcquire(SecuredServer.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .as("the outbox has reached its limit")
        .isTrue();
  }

  private long distinctEndOffsets(String topic) throws Exception {
    return server
        .admin()
        .get("/topic/" + topic)
        .expect(200)
        .get("partition_details")
        .valueStream()
        .map(partition -> partition.get("end_offset"))
        .distinct()
        .count();
  }

  private void assertAllKindsAreFull() throws Exception {
    for (StateKind kind : kindsThatStayFull()) {
      int groupCount = kind.scope() == StateKind.Scope.DATA_GROUP ? Attacker.DATA_GROUPS : 1;
      assertThat(server.gauges(kind, groupCount))
          .as("%s", kind)
          .allMatch(usage -> usage.isNearLimit() && usage.used() <= usage.limit());
    }
    assertThat(server.liveHeapBytes()).as("live heap").isLessThan(MAX_LIVE_HEAP_BYTES);
  }

  private AtomicInteger stepCount(StateKind kind) {
    return stepCounts.computeIfAbsent(kind, _ -> new AtomicInteger());
  }

  private long totalUsage(StateKind kind) throws Exception {
    return server.usage(kind).values().stream().mapToLong(SecuredServer.Usage::used).sum();
  }

  private boolean isNearLimit(StateKind kind) throws Exception {
    return server.usage(kind).values().stream().anyMatch(SecuredServer.Usage::isNearLimit);
  }
}
