package io.ottla.benchmarks.race;

import static io.ottla.benchmarks.race.Metric.AGE;
import static io.ottla.benchmarks.race.Metric.CPU;
import static io.ottla.benchmarks.race.Metric.CPU_PER_RECORD;
import static io.ottla.benchmarks.race.Metric.DEVICE_PER_RECORD;
import static io.ottla.benchmarks.race.Metric.MEMORY;
import static io.ottla.benchmarks.race.Metric.P50;
import static io.ottla.benchmarks.race.Metric.P99;
import static io.ottla.benchmarks.race.Metric.RATE;
import static io.ottla.benchmarks.race.Metric.SWITCHES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the tables and the chart of the performance guide. Stateless. */
final class PerformancePage {
  static final String END = "<!-- End of the generated part. -->\n";

  /** The rows of one scenario. */
  private record Section(String scenario, String title, List<Metric> metrics) {}

  /**
   * A generated part of the guide, which shows one run.
   *
   * @param set the value of {@code --scenario} for the scenarios that the run must include
   * @param savedResults the path of the run's results, relative to the guide
   */
  private record Table(
      String set, List<Entrant> columns, List<Section> sections, String savedResults) {
    boolean showsAnyOf(Results results) {
      List<String> scenarios = sections.stream().map(Section::scenario).toList();
      return results.samples().stream().map(Results.Sample::scenario).anyMatch(scenarios::contains);
    }
  }

  private static final List<Section> KAFKA_SECTIONS =
      List.of(
          new Section(
              Scenarios.FULL_SPEED,
              "Full speed",
              List.of(RATE, CPU_PER_RECORD, MEMORY, DEVICE_PER_RECORD)),
          new Section(
              Scenarios.MEDIUM_RATE,
              "2,000 records/s",
              List.of(P50, P99, CPU, SWITCHES, DEVICE_PER_RECORD)),
          new Section(
              Scenarios.LOW_RATE,
              "100 records/s",
              List.of(P50, P99, CPU, SWITCHES, DEVICE_PER_RECORD)),
          new Section(Scenarios.IDLE, "Idle", List.of(CPU, SWITCHES, MEMORY)),
          new Section(
              Scenarios.FIRST_MINUTE, "First minute, 2,000 records/s", List.of(P99, CPU, MEMORY)),
          new Section(Scenarios.DELAYED_FULL_SPEED, "1 ms of delay, full speed", List.of(RATE)),
          new Section(
              Scenarios.DELAYED_MEDIUM_RATE, "1 ms of delay, 2,000 records/s", List.of(P50, P99)),
          new Section(Scenarios.HTTP, "Single HTTP events, 64 connections", List.of(RATE)));

  private static final List<Section> QUEUE_SECTIONS =
      List.of(
          new Section(Scenarios.JOBS, "Jobs, 16 workers", List.of(RATE, CPU_PER_RECORD, MEMORY)),
          new Section(Scenarios.FIRST_MINUTE_JOBS, "The same, after one minute", List.of(RATE)),
          new Section(
              Scenarios.PREFETCHED_JOBS,
              "Jobs, 16 workers with prefetch",
              List.of(RATE, CPU_PER_RECORD)),
          new Section(Scenarios.MANY_WORKERS, "Jobs, 256 workers", List.of(RATE, CPU_PER_RECORD)),
          new Section(
              Scenarios.FULL_SPEED, "Publishing at full speed", List.of(RATE, CPU_PER_RECORD)),
          new Section(Scenarios.CLIENT_FULL_SPEED, "The same, over HTTP", List.of(RATE)),
          new Section(Scenarios.LOW_RATE, "Publishing 100 records/s", List.of(P50, P99, CPU)),
          new Section(Scenarios.CLIENT_LOW_RATE, "The same, over HTTP", List.of(P50, CPU)),
          new Section(Scenarios.FIRST_WRITE, "Empty directories", List.of(Metric.FIRST_WRITE)));

  private static final Table KAFKA =
      new Table(
          "standard",
          List.of(Entrant.OTTLA, Entrant.KAFKA_FSYNC, Entrant.KAFKA, Entrant.OTTLA_SINGLE),
          KAFKA_SECTIONS,
          "internals/race-results.tsv");

  private static final Table QUEUES =
      new Table(
          "queues",
          List.of(Entrant.OTTLA, Entrant.RABBITMQ, Entrant.POSTGRES, Entrant.NATS),
          QUEUE_SECTIONS,
          "internals/queue-race-results.tsv");

  private static final Table IDLE_WORKERS =
      new Table(
          "idle-workers",
          List.of(Entrant.OTTLA, Entrant.OTTLA_SMALL, Entrant.RABBITMQ),
          List.of(
              new Section(
                  Scenarios.JOB_DELAY, "16 idle workers", List.of(P50, P99, CPU, MEMORY, AGE)),
              new Section(Scenarios.JOB_DELAY_256, "256 idle workers", List.of(P50, P99, CPU, AGE)),
              new Section(
                  Scenarios.JOB_DELAY_2000, "2,000 idle workers", List.of(P50, P99, CPU, AGE)),
              new Section(Scenarios.JOBS, "16 busy workers", List.of(RATE, MEMORY, AGE)),
              new Section(
                  Scenarios.FIRST_MINUTE_JOBS, "The same, after one minute", List.of(RATE, AGE)),
              new Section(Scenarios.FIRST_WRITE, "Empty directories", List.of(Metric.FIRST_WRITE))),
          "internals/idle-race-results.tsv");

  private static final Table READING =
      new Table(
          "reading," + Scenarios.MANY_PARTITIONS,
          List.of(Entrant.OTTLA, Entrant.KAFKA),
          List.of(
              new Section(
                  Scenarios.CATCH_UP,
                  "Catch-up",
                  List.of(RATE, Metric.CPU_PER_RECORD_WITHOUT_COMPILER)),
              new Section(Scenarios.TAIL_1, "Tailing, 1 consumer", List.of(P50, P99, CPU)),
              new Section(Scenarios.TAIL_16, "Tailing, 16 consumers", List.of(P50, P99, CPU)),
              new Section(
                  Scenarios.MANY_PARTITIONS,
                  "Many partitions",
                  List.of(Metric.CREATION, Metric.RECOVERY)),
              new Section(Scenarios.MANY_PARTITIONS, "The same, idle", List.of(CPU, MEMORY))),
          "internals/reading-race-results.tsv");

  private PerformancePage() {}

  /** Returns the line that precedes the generated part for a set of scenarios. */
  static String start(String set) {
    return "<!-- Generated by qa/benchmarks/race --scenario " + set + ". -->\n";
  }

  /**
   * Replaces a generated part of the guide, and the saved copy of its results. The entrants and
   * scenarios of the run select the part.
   *
   * @throws IOException if a result or a marker is missing, in which case nothing is changed
   */
  static void update(Path docs, Path resultsFile) throws IOException {
    Results results = Results.read(resultsFile);
    List<Entrant> entrants =
        results.samples().stream().map(Results.Sample::entrant).distinct().toList();
    Table table =
        Stream.of(KAFKA, QUEUES, IDLE_WORKERS, READING)
            .filter(candidate -> candidate.columns.containsAll(entrants))
            .filter(candidate -> candidate.showsAnyOf(results))
            .findFirst()
            .orElseThrow(() -> new IOException("no table has these scenarios for " + entrants));
    boolean isKafka = table.equals(KAFKA);
    checkComplete(table, results);
    Path page = docs.resolve("performance.md");
    String text = Files.readString(page);
    int start = text.indexOf(start(table.set));
    int end = text.indexOf(END, start);
    if (start < 0 || end < 0) {
      throw new IOException(page + " has no markers for the generated part");
    }
    String chart = "\n![Throughput, latency, CPU and memory of Ottla and Kafka](performance.svg)\n";
    String generated =
        "%s%s\n%s\n%s [All results](%s).\n\n"
            .formatted(
                start(table.set),
                isKafka ? chart : "",
                format(table, results),
                results.description(),
                table.savedResults);
    Files.writeString(page, text.substring(0, start) + generated + text.substring(end));
    if (isKafka) {
      Files.writeString(docs.resolve("performance.svg"), Chart.render(results));
    }
    Files.copy(resultsFile, docs.resolve(table.savedResults), StandardCopyOption.REPLACE_EXISTING);
  }

  private static void checkComplete(Table table, Results results) throws IOException {
    Map<String, ComparisonScenario> scenarios =
        new Scenarios().select(List.of(table.set.split(",")), table.columns);
    for (Section section : table.sections) {
      ComparisonScenario scenario = Objects.requireNonNull(scenarios.get(section.scenario));
      for (Entrant entrant : table.columns) {
        if (scenario.appliesTo(entrant)
            && section.metrics.stream()
                .anyMatch(
                    metric -> results.rounds(section.scenario, entrant, metric).getCount() == 0)) {
          throw new IOException("the results lack " + section.scenario + " for " + entrant);
        }
      }
    }
  }

  private static String format(Table table, Results results) {
    StringBuilder out =
        new StringBuilder(row("Load", "Metric", table.columns.stream().map(Entrant::title)));
    out.append("|---|---|").append("--:|".repeat(table.columns.size())).append('\n');
    for (Section section : table.sections) {
      for (Metric metric : section.metrics) {
        String load = metric == section.metrics.getFirst() ? section.title : "";
        out.append(
            row(
                load,
                metric.title(),
                table.columns.stream()
                    .map(entrant -> cell(results, section.scenario, entrant, metric))));
      }
    }
    return out.toString();
  }

  private static String row(String load, String metric, Stream<String> cells) {
    return Stream.concat(Stream.of(load, metric), cells)
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  /** Formats a value, in bold if another system does better than three Ottla nodes. */
  private static String cell(Results results, String scenario, Entrant entrant, Metric metric) {
    String value = Report.format(results.mean(scenario, entrant, metric));
    double ratio = results.ratio(scenario, entrant, metric);
    boolean ottlaLoses = !entrant.isOttla() && (metric.isHigherBetter() ? ratio < 1 : ratio > 1);
    return ottlaLoses && metric != AGE ? "**" + value + "**" : value;
  }
}
