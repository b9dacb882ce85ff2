package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.compatibility.ComparedCase.Outcome;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same raw requests to Kafka and to Ottla, in each state of a transactional id and of a
 * group. The differences must be exactly those that the manual lists.
 */
class StateMachinesIT {
  private static final Path PAGE = Path.of("../../docs/kafka/state-machines.md");

  /** A row with the state machine, the request, both errors and the number of cases. */
  private static final Pattern DOCUMENTED_DIFFERENCE =
      Pattern.compile("(?m)^\\| ([a-z]+ \\| [^|]+ \\| `\\w+` \\| `\\w+`) \\| (\\d+) \\|");

  /** Ottla delays the first rebalance of each classic group, so several cases run at once. */
  private static final int THREADS = 16;

  private final List<ComparedCase> cases = new ArrayList<>();

  @Test
  void differencesFromKafkaAreThoseInTheManual(@TempDir Path kafkaData, @TempDir Path ottlaData)
      throws Exception {
    cases.addAll(TransactionCases.all());
    cases.addAll(GroupCases.all());
    List<Outcome> kafka;
    // These settings remove Kafka's delays, during which an outcome would depend on timing.
    try (var reference =
        ReferenceBroker.start(
            kafkaData,
            "transaction.abort.timed.out.transaction.cleanup.interval.ms=200",
            "group.consumer.assignment.interval.ms=0",
            "group.consumer.assignor.offload.enable=false")) {
      kafka = runCases(reference.bootstrapServers());
    }
    List<Outcome> ottla;
    try (var cluster = KafkaCluster.start(ottlaData)) {
      ottla = runCases(cluster.bootstrapServers());
    }

    Map<String, Integer> differences = new TreeMap<>();
    for (int i = 0; i < cases.size(); i++) {
      if (!kafka.get(i).equals(ottla.get(i))) {
        ComparedCase differing = cases.get(i);
        System.out.printf("%s: Kafka %s; Ottla %s%n", differing, kafka.get(i), ottla.get(i));
        String row =
            "%s | %s | `%s` | `%s`"
                .formatted(
                    differing.machine(),
                    differing.request(),
                    kafka.get(i).error(),
                    ottla.get(i).error());
        differences.merge(row, 1, Integer::sum);
      }
    }
    String page = Files.readString(PAGE);
    Map<String, Integer> documented =
        DOCUMENTED_DIFFERENCE
            .matcher(page)
            .results()
            .collect(Collectors.toMap(row -> row.group(1), row -> Integer.valueOf(row.group(2))));
    assertThat(differences).containsExactlyInAnyOrderEntriesOf(documented);
    assertThat(page).contains(cases.size() + " cases");
  }

  private List<Outcome> runCases(String bootstrapServers)
      throws IOException, ExecutionException, InterruptedException {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (var cluster = ComparedCluster.open(bootstrapServers)) {
      List<Future<Outcome>> running = new ArrayList<>();
      for (ComparedCase next : cases) {
        String id = "case-" + running.size();
        running.add(threads.submit(() -> next.scenario().apply(cluster, id)));
      }
      List<Outcome> outcomes = new ArrayList<>();
      for (Future<Outcome> outcome : running) {
        try {
          outcomes.add(outcome.get());
        } catch (ExecutionException e) {
          throw new AssertionError("could not run " + cases.get(outcomes.size()), e.getCause());
        }
      }
      return outcomes;
    } finally {
      threads.shutdownNow();
    }
  }
}
