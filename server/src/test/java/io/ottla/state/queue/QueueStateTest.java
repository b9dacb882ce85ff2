package io.ottla.state.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState.QueueCounts;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.Delay;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueStateTest {
  private static final QueueKey KEY = new QueueKey(new UUID(1, 2), 0, 7);

  private final QueueTable table = new QueueTable();
  private QueueRules rules =
      new QueueRules(1000, new RetryPolicy(5, 1000, 3_600_000), false, 10_000);
  private long nowMs;

  /**
   * Runs the model in a separate JVM, because the test JVM has the optimizing JIT compiler
   * disabled.
   */
  @Test
  @Timeout(600)
  void invariantsHoldForTenMillionRandomSteps() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath =
        Path.of(codeLocation(DeliveryRange.class).toURI())
            + File.pathSeparator
            + Path.of(codeLocation(QueueModel.class).toURI());
    String seed = Long.getLong("ottla.seed", System.nanoTime()).toString();
    Process process =
        new ProcessBuilder(
                java,
                "-XX:+UseSerialGC",
                "-cp",
                classPath,
                QueueModel.class.getName(),
                seed,
                "10000000")
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(process.waitFor()).as(process.inputReader(UTF_8).readAllAsString()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Mutation test: compiles {@code QueueState} with one seeded bug, and expects the model to report
   * the given invariant.
   */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          completeness ~ case RETURN -> requeue(range, range.deliveries() - 1, 0); ~ case RETURN -> {}
          exclusion    ~ nowMs + rules.leaseMs() ~ nowMs + rules.leaseMs() / 2
          finality     ~ accepted += range.count(); ~ requeue(range, range.deliveries(), 0);
          ownership    ~ if (range.lease() == ack.lease()) ~ if (true)
          deliveries   ~ case REDRIVE -> requeue(range, 0, ~ case REDRIVE -> requeue(range, 1,
          repetition   ~ if (command.isRetry() && ~ if (false &&
          progress     ~ nextOffset < endOffset && ~ nextOffset + 1 < endOffset &&
          bounds       ~ leased.eventCount() + waiting.eventCount()) ~ leased.eventCount())
          replicas     ~ state.consecutiveFailures = in.readLong(); ~ in.readLong();
          order        ~ waiting.ceiling(0), ~ leased.ceiling(0),
          """)
  void modelDetectsSeededBug(
      String invariant, String original, String mutation, @TempDir Path directory)
      throws Exception {
    String source = Files.readString(Path.of("src/main/java/io/ottla/state/queue/QueueState.java"));
    assertThat(source).containsOnlyOnce(original);
    Path file =
        Files.writeString(
            directory.resolve("QueueState.java"),
            source.replace(original, mutation).replaceAll("import .*Nullable;|@Nullable", ""));
    String classPath = Path.of(codeLocation(DeliveryRange.class).toURI()).toString();
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-cp",
                    classPath,
                    "-d",
                    directory.toString(),
                    file.toString()))
        .isZero();

    List<String> violations = new ArrayList<>();
    URL[] classPathUrls = {
      directory.toUri().toURL(), codeLocation(DeliveryRange.class), codeLocation(QueueModel.class)
    };
    try (URLClassLoader loader = new URLClassLoader(classPathUrls, null)) {
      var constructor = loader.loadClass(QueueModel.class.getName()).getConstructor(long.class);
      for (long seed = 0; seed < 20; seed++) {
        violations.add(
            String.valueOf(catchThrowable(((Runnable) constructor.newInstance(seed))::run)));
      }
    }
    assertThat(violations)
        .anyMatch(violation -> violation.contains("AssertionError: " + invariant));
  }

  private static URL codeLocation(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  /**
   * During the outage, workers either release their events or let the leases expire. No event may
   * be dead-lettered, even after the workers recover.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void longOutageDoesNotDeadLetterEvents(boolean releases) {
    for (int day = 0; day < 20; day++) {
      processNextDay(_ -> releases ? AckType.RELEASE : AckType.RENEW);
    }
    assertThat(counts().failing()).isTrue();

    processNextDay(_ -> AckType.ACCEPT);

    assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 0, 0, 200, 20 * 200, 0, false));
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 5", "false, 80", "true, 80"})
  void deadLettersOnlyThePoisonEventOfFailingBatch(boolean ordered, int maxDeliveries) {
    rules = new QueueRules(1000, new RetryPolicy(maxDeliveries, 1000, 3_600_000), ordered, 10_000);

    for (int day = 0; day < maxDeliveries + 2; day++) {
      processNextDay(range -> range.first() == 0 ? AckType.RELEASE : AckType.ACCEPT);
    }

    assertThat(List.of(counts().accepted(), counts().dead())).containsExactly(199L, 1L);
  }

  /**
   * The leader checks the memory limit only between entries, so a single entry must not allocate
   * much.
   */
  @Test
  void takesSkipDelayedEventsIncrementallyWithBoundedAllocation() {
    for (int offset = 0; offset < 10_000; offset++) {
      table.addDelay(KEY.topicId(), 0, offset, new Delay(0, 1, 1000L + offset % 2));
    }
    table.apply(KEY, new QueueCommand.Open(0, false), 0, 10_001);
    List<DeliveryRange> delivered = new ArrayList<>();

    for (int take = 0; take < 100; take++) {
      long beforeBytes = table.heapBytes();
      delivered.addAll(
          table
              .apply(KEY, new AckAndTake(rules, 1, 1, false, List.of()), 0, 10_001)
              .orElseThrow()
              .delivered());
      assertThat(table.heapBytes() - beforeBytes).isLessThan(50_000);
    }

    assertThat(delivered).extracting(DeliveryRange::first).containsExactly(10_000L);
  }

  /**
   * Advances the clock by one day, then takes and acknowledges every range that is due. The
   * partition has 200 events.
   */
  private void processNextDay(Function<DeliveryRange, AckType> ackTypeOf) {
    nowMs += 86_400_000;
    table.advanceTo(nowMs);
    table.apply(KEY, new QueueCommand.Open(0, false), 0, 200);
    List<Ack> acks = List.of();
    do {
      acks =
          table
              .apply(KEY, new AckAndTake(rules, nowMs, 100, false, acks), 0, 200)
              .orElseThrow()
              .delivered()
              .stream()
              .map(
                  range ->
                      new Ack(
                          ackTypeOf.apply(range),
                          nowMs,
                          range.first(),
                          range.end(),
                          Ack.BACK_OFF,
                          ""))
              .toList();
    } while (!acks.isEmpty());
  }

  private QueueCounts counts() {
    return table.query(KEY, rules, nowMs, 200, QueueState.View::counts).orElseThrow();
  }
}
