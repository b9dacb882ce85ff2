package io.ottla.state.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JacksonInject;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that no event is redelivered while it is leased or after it was accepted, and that none is
 * lost without being counted. Failed and scheduled events, and other queues, never block a due
 * event of an unordered queue.
 */
class QueueModelTest {
  @Test
  @Tag("merge")
  void invariantsHoldForRandomSteps() {
    long firstSeed = Seeds.current();
    for (int i = 0; i < TestScale.of(40, 64); i++) {
      new QueueModel(firstSeed + i).run();
    }
  }

  /**
   * Runs the model in a separate JVM, because the test JVM has the optimizing JIT compiler
   * disabled.
   */
  @Tag("soak")
  @Test
  void invariantsHoldForTenMillionRandomSteps() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath =
        Path.of(codeLocation(DeliveryRange.class).toURI())
            + File.pathSeparator
            + Path.of(codeLocation(QueueModel.class).toURI());
    String seed = Long.toString(Seeds.current());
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
   * Mutation test: compiles one class with one seeded bug, and expects the model to report the
   * given invariant.
   */
  @Tag("soak")
  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          completeness ~ QueueUpdate ~ range -> undoDelivery(range, 0) ~ range -> {}
          exclusion    ~ QueueView ~ nowMs + rules.leaseMs() ~ nowMs + rules.leaseMs() / 2
          finality     ~ QueueUpdate ~ state.accepted += range.count() ~ undoDelivery(range, 0)
          ownership    ~ QueueUpdate ~ else if (range.lease() == ack.lease() ~ else if (true
          deliveries   ~ FailedDeliveries ~ range.deliveries() >= rules ~ range.deliveries() > rules
          repetition   ~ Take ~ repeatTake(); ~ ;
          progress     ~ DeliveryCursor ~ return nextDue(index, endOffset, nowMs, maxEvents) ~ return null
          fairness     ~ Take ~ !state.lastTakeBeganWithRetry ~ true
          fairness     ~ Take ~ !state.lastTakeBeganWithRetry ~ false
          isolation    ~ QueueView ~ hasSuspectInFlight() ? null ~ false ? null
          bounds       ~ QueueMemory ~ void enforceLimit() { ~ void enforceLimit() { if (true) return;
          replicas     ~ QueueState ~ state.failed = in.getLong(); ~ in.getLong();
          outcomes     ~ QueueUpdate ~ if (!command.isWithdrawal()) { ~ if (false) {
          order        ~ Take ~ = deliverLowest() ~ = delivered.isEmpty() ? deliverLowest() : deliverUntried()
          """)
  void modelDetectsSeededBug(
      String invariant, String type, String original, String mutation, @TempDir Path directory)
      throws Exception {
    String source = Files.readString(Path.of("src/main/java/io/ottla/state/queue", type + ".java"));
    assertThat(source).containsOnlyOnce(original);
    Path file =
        Files.writeString(
            directory.resolve(type + ".java"),
            source.replace(original, mutation).replaceAll("import .*Nullable;|@Nullable", ""));
    String classPath =
        Path.of(codeLocation(DeliveryRange.class).toURI())
            + File.pathSeparator
            + Path.of(codeLocation(JacksonInject.class).toURI());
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
      for (long seed = 0; seed < 40; seed++) {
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
}
