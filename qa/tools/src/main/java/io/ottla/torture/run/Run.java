package io.ottla.torture.run;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The seed, findings and settings of one torture run. Not thread-safe.
 *
 * @param random the source of all random choices, created from the seed
 * @param directory the parent of the run's working directory
 * @param keep whether to keep the working directory after the run
 * @param brokers the number of brokers in the cluster under test
 */
public record Run(
    long seed,
    SplittableRandom random,
    Findings findings,
    Path directory,
    boolean keep,
    int brokers) {
  /** Creates a run with the given seed and three brokers. */
  public static Run of(long seed, Path directory, boolean keep) {
    return new Run(seed, new SplittableRandom(seed), new Findings(), directory, keep, 3);
  }

  /** Returns a copy with a different broker count, and the same random generator and findings. */
  public Run withBrokers(int brokerCount) {
    return new Run(seed, random, findings, directory, keep, brokerCount);
  }

  /** Creates the working directory. It is always kept if the run has findings. */
  public Workspace createWorkspace() throws IOException {
    return Workspace.create(directory, () -> keep || !findings.isEmpty());
  }

  /** Prints a line of the report. */
  @SuppressWarnings("AnnotateFormatMethod") // the annotation would add a dependency
  public static void print(String format, Object... arguments) {
    System.out.println(String.format(Locale.ROOT, format, arguments));
  }

  public static double seconds(Duration duration) {
    return duration.toMillis() / 1e3;
  }

  /** Returns a random duration from {@code minMillis} to {@code maxMillis}, inclusive. */
  public Duration randomDuration(int minMillis, int maxMillis) {
    return Duration.ofMillis(random.nextInt(minMillis, maxMillis + 1));
  }
}
