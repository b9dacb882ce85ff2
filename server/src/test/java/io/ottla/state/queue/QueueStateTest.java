package io.ottla.state.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.Verdict;
import io.ottla.state.queue.QueueCommand.Work;
import io.ottla.state.queue.QueueState.QueueCounts;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.state.queue.QueueTable.QueueKey;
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
  private QueueRules rules = new QueueRules(1000, 5, false, 10_000);
  private long nowMs;

  /**
   * The model runs in a Java of its own, which has the optimizing compiler that tests do without.
   */
  @Test
  @Timeout(600)
  void theInvariantsHoldInTenMillionRandomSteps() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath =
        Path.of(home(DeliveryRange.class).toURI())
            + File.pathSeparator
            + Path.of(home(QueueModel.class).toURI());
    String seed = Long.getLong("ottla.seed", System.nanoTime()).toString();
    Process model =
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
      assertThat(model.waitFor()).as(model.inputReader(UTF_8).readAllAsString()).isZero();
    } finally {
      model.destroyForcibly();
    }
  }

  /** Compiles the state with one wrong piece of code, and runs the model against that. */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          completeness ~ case UNDO -> rest(run, run.deliveries() - 1, 0); ~ case UNDO -> {}
          exclusion    ~ nowMs + rules.leaseMs() ~ nowMs + rules.leaseMs() / 2
          finality     ~ accepted += run.count(); ~ rest(run, run.deliveries(), 0);
          ownership    ~ if (run.lease() == ack.lease()) ~ if (true)
          deliveries   ~ case REDRIVE -> rest(run, 0, ~ case REDRIVE -> rest(run, 1,
          repetition   ~ if (work.again() && ~ if (false &&
          progress     ~ next < endOffset && ~ next + 1 < endOffset &&
          bounds       ~ leased.events() + waiting.events()) ~ leased.events())
          replicas     ~ state.failuresInARow = in.readLong(); ~ in.readLong();
          order        ~ waiting.from(0), ~ leased.from(0),
          """)
  void theModelConvictsASeededBug(
      String invariant, String right, String wrong, @TempDir Path directory) throws Exception {
    String source = Files.readString(Path.of("src/main/java/io/ottla/state/queue/QueueState.java"));
    assertThat(source).containsOnlyOnce(right);
    Path file =
        Files.writeString(
            directory.resolve("QueueState.java"),
            source.replace(right, wrong).replaceAll("import .*Nullable;|@Nullable", ""));
    String classPath = Path.of(home(DeliveryRange.class).toURI()).toString();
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

    List<String> breaches = new ArrayList<>();
    URL[] homes = {directory.toUri().toURL(), home(DeliveryRange.class), home(QueueModel.class)};
    try (URLClassLoader loader = new URLClassLoader(homes, null)) {
      var model = loader.loadClass(QueueModel.class.getName()).getConstructor(long.class);
      for (long seed = 0; seed < 20; seed++) {
        breaches.add(String.valueOf(catchThrowable(((Runnable) model.newInstance(seed))::run)));
      }
    }
    assertThat(breaches).anyMatch(breach -> breach.contains("AssertionError: " + invariant));
  }

  private static URL home(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  /** Workers either release, or say nothing. No event may die when they are well again, either. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLongOutageMakesNoDeadLetters(boolean releases) {
    for (int day = 0; day < 20; day++) {
      workOff(_ -> releases ? Verdict.RELEASE : Verdict.RENEW);
    }
    assertThat(counts().failing()).isTrue();

    workOff(_ -> Verdict.ACCEPT);

    assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 0, 0, 200, 20 * 200, 0, false));
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 5", "false, 80", "true, 80"})
  void aPoisonEventDiesAloneThoughItsWholeBatchFails(boolean ordered, int maxDeliveries) {
    rules = new QueueRules(1000, maxDeliveries, ordered, 10_000);

    for (int day = 0; day < maxDeliveries + 2; day++) {
      workOff(run -> run.first() == 0 ? Verdict.RELEASE : Verdict.ACCEPT);
    }

    assertThat(List.of(counts().accepted(), counts().dead())).containsExactly(199L, 1L);
  }

  /** The leader sees full memory only between entries, so no entry may take much of it. */
  @Test
  void aTakeCopiesOnlyAFewDelaysAndLaterOnesGetPastTheRest() {
    for (int offset = 0; offset < 10_000; offset++) {
      table.delay(KEY.topicId(), 0, offset, new Delay(0, 1, 1000L + offset % 2));
    }
    table.apply(KEY, new QueueCommand.Open(0, false), 0, 10_001);
    List<DeliveryRange> given = new ArrayList<>();

    for (int take = 0; take < 100; take++) {
      long beforeBytes = table.heapBytes();
      given.addAll(
          table
              .apply(KEY, new Work(rules, 1, 1, false, List.of()), 0, 10_001)
              .orElseThrow()
              .given());
      assertThat(table.heapBytes() - beforeBytes).isLessThan(50_000);
    }

    assertThat(given).extracting(DeliveryRange::first).containsExactly(10_000L);
  }

  /** A day later, gives each run that is due a verdict. The partition has 200 events. */
  private void workOff(Function<DeliveryRange, Verdict> verdict) {
    nowMs += 86_400_000;
    table.advanceTo(nowMs);
    table.apply(KEY, new QueueCommand.Open(0, false), 0, 200);
    List<Ack> acks = List.of();
    do {
      acks =
          table
              .apply(KEY, new Work(rules, nowMs, 100, false, acks), 0, 200)
              .orElseThrow()
              .given()
              .stream()
              .map(
                  run ->
                      new Ack(verdict.apply(run), nowMs, run.first(), run.end(), Ack.BACK_OFF, ""))
              .toList();
    } while (!acks.isEmpty());
  }

  private QueueCounts counts() {
    return table.look(KEY, rules, nowMs, 200, QueueState.Moment::counts).orElseThrow();
  }
}
