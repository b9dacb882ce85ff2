package io.ottla.benchmarks.race;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
  private static final String PAGE =
      "before\n"
          + PerformancePage.start("queues")
          + "old jobs\n"
          + PerformancePage.END
          + PerformancePage.start("reading,many-partitions")
          + PerformancePage.END
          + PerformancePage.start("standard")
          + "stale\n"
          + PerformancePage.END
          + "after\n";

  @TempDir private Path docs;
  private Path file;
  private Path page;

  @BeforeEach
  void createFiles() throws IOException {
    Files.createDirectory(docs.resolve("internals"));
    page = Files.writeString(docs.resolve("performance.md"), PAGE);
    file = docs.resolve("results.tsv");
    Results.create(file, "A run.");
  }

  private void saveRound(Entrant entrant, double value) throws IOException {
    saveRound("standard", entrant, value);
  }

  /** Saves one round of a set of scenarios, with the same value for every metric. */
  private void saveRound(String set, Entrant entrant, double value) throws IOException {
    Map<Metric, Double> metrics =
        Stream.of(Metric.values()).collect(Collectors.toMap(metric -> metric, _ -> value));
    for (var scenario : new Scenarios().select(List.of(set), List.of(entrant)).entrySet()) {
      if (scenario.getValue().appliesTo(entrant)) {
        Results.append(file, scenario.getKey(), entrant, metrics);
      }
    }
  }

  private void saveRun() throws IOException {
    saveRound(Entrant.OTTLA, 900);
    saveRound(Entrant.OTTLA, 1_100);
    saveRound(Entrant.KAFKA_FSYNC, 200);
    saveRound(Entrant.KAFKA, 4_000);
    saveRound(Entrant.OTTLA_SINGLE, 2_000);
  }

  @Test
  void targetsAreLowerBoundsForRatesAndUpperBoundsForCosts() throws IOException {
    saveRun();

    assertThat(Report.targets(Results.read(file)).replaceAll(" +", " "))
        .contains(
            "produce-200 records/s 5.00 × kafka-fsync target 4.00: met",
            "produce-200 records/s 0.25 × kafka target 1.20: missed",
            "rate-100 CPU, % of a core 5.00 × kafka-fsync target 0.80: missed",
            "idle CPU, % of a core 0.25 × kafka target 0.50: met",
            "http records/s 0.50 × ottla-single target 0.75: missed");
  }

  @Test
  void pageMarksWhereOttlaLosesAndKeepsItsProse() throws IOException {
    saveRun();

    PerformancePage.update(docs, file);

    assertThat(Files.readString(page))
        .startsWith("before\n")
        .endsWith("after\n")
        .doesNotContain("stale")
        .contains(
            "| Full speed | records/s | 1,000 | 200 | **4,000** | 2,000 |",
            "| Idle | CPU, % of a core | 1,000 | **200** | 4,000 | 2,000 |",
            "64 connections | records/s | 1,000 | – | – | 2,000 |");
    assertThat(Files.readString(docs.resolve("performance.svg")))
        .containsSubsequence(
            ">Ottla<", "width=\"58\"", ">1,000<", ">Kafka<", "width=\"230\"", ">4,000<");
  }

  @Test
  void runWithOtherSystemsReplacesOnlyTheTableOfQueues() throws IOException {
    saveRound("queues", Entrant.OTTLA, 1_000);
    saveRound("queues", Entrant.RABBITMQ, 2_000);
    saveRound("queues", Entrant.POSTGRES, 500);
    saveRound("queues", Entrant.NATS, 300);

    PerformancePage.update(docs, file);

    assertThat(Files.readString(page))
        .doesNotContain("old jobs")
        .contains(
            "stale",
            "| 16 workers | records/s | 1,000 | **2,000** | 500 | 300 |",
            "| 2,000 idle workers | median latency, ms | 1,000 | 2,000 | – | – |");
    assertThat(docs.resolve("internals/queue-race-results.tsv")).hasSameTextualContentAs(file);
  }

  @Test
  void runThatReadsKeepsTheTableOfPublishing() throws IOException {
    for (String set : List.of("reading", "many-partitions")) {
      saveRound(set, Entrant.OTTLA, 300);
      saveRound(set, Entrant.KAFKA, 200);
    }

    PerformancePage.update(docs, file);

    assertThat(Files.readString(page))
        .contains("stale", "| Many partitions | time to create and write, s | 300 | **200** |");
  }

  @Test
  void savedResultsReproduceThePage() throws IOException {
    saveRun();
    PerformancePage.update(docs, file);
    String first = Files.readString(page);
    Files.writeString(page, PAGE);

    PerformancePage.update(docs, docs.resolve("internals/race-results.tsv"));

    assertThat(Files.readString(page)).isEqualTo(first);
  }

  @Test
  void incompleteRunIsReportedButNotPublished() throws IOException {
    saveRound(Entrant.OTTLA, 900);
    saveRound(Entrant.OTTLA, 1_100);
    Results.appendFailure(file, "kafka");

    Results results = Results.read(file);

    assertThat(results.failures()).containsExactly("kafka");
    assertThat(Report.details(results)).contains("1,000 (900–1,100)");
    assertThat(Report.targets(results)).isEmpty();
    assertThatThrownBy(() -> PerformancePage.update(docs, file))
        .hasMessage("the results lack produce-200 for kafka-fsync");
    assertThat(page).hasContent(PAGE);
  }
}
