package io.ottla.torture.run;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The seed, the findings and the settings that every attack needs. One owner.
 *
 * @param random the source of every choice, made from the seed
 * @param directory the directory below which the run makes its own
 * @param keep whether the run's own directory stays at the end
 * @param brokers the number of brokers of the attacked cluster
 */
public record Run(
    long seed,
    SplittableRandom random,
    Findings findings,
    Path directory,
    boolean keep,
    int brokers) {
  /** Returns a run whose choices follow from the seed, with three brokers. */
  public static Run of(long seed, Path directory, boolean keep) {
    return new Run(seed, new SplittableRandom(seed), new Findings(), directory, keep, 3);
  }

  /** Returns the same run with another number of brokers. */
  public Run with(int number) {
    return new Run(seed, random, findings, directory, keep, number);
  }

  public Workspace workspace() throws IOException {
    return Workspace.create(directory, keep);
  }

  /** Prints a line of the report. */
  @SuppressWarnings("AnnotateFormatMethod") // the annotation would be a dependency of its own
  public static void say(String format, Object... arguments) {
    System.out.println(String.format(Locale.ROOT, format, arguments));
  }

  public static double seconds(Duration time) {
    return time.toMillis() / 1e3;
  }

  /** Returns a random time from {@code minMillis} to {@code maxMillis}. */
  public Duration time(int minMillis, int maxMillis) {
    return Duration.ofMillis(random.nextInt(minMillis, maxMillis + 1));
  }
}
