package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.BackupStatus.State;
import io.ottla.service.monitoring.DescribeProblems.ProblemList;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HealthProblemTest {
  private static final ProblemScope EVERYTHING =
      new ProblemScope(Optional.empty(), Optional.empty(), Optional.empty());

  @Test
  void listKeepsTheMostUrgentProblemsInAnyOrderOfDiscovery() {
    List<HealthProblem> found = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      found.add(ofQueue(ProblemKind.DEAD_LETTERS, "q" + i));
    }
    found.add(ofQueue(ProblemKind.FAILING, "z"));
    found.add(HealthProblem.notChecked("c", "topics"));
    ProblemList list = DescribeProblems.select(found, EVERYTHING);

    Collections.shuffle(found, new Random(1));

    assertThat(DescribeProblems.select(found, EVERYTHING)).isEqualTo(list);
    assertThat(list.total()).isEqualTo(502);
    assertThat(list.problems())
        .hasSize(DescribeProblems.MAX_LISTED)
        .map(HealthProblem::kind)
        .startsWith(ProblemKind.FAILING, ProblemKind.NOT_CHECKED, ProblemKind.DEAD_LETTERS);
  }

  @Test
  void overdueErasureIsOneProblemSinceTheEarliestDeadlineThatANodeMissed() {
    Instant now = Instant.ofEpochSecond(100);
    List<HealthProblem> reports =
        LongStream.of(5, 0, 30, 10)
            .mapToObj(seconds -> NodeChecks.overdueErasure("c", Duration.ofSeconds(seconds), now))
            .flatMap(Optional::stream)
            .toList();

    assertThat(reports).hasSize(3);
    assertThat(DescribeProblems.select(reports, EVERYTHING).problems())
        .map(HealthProblem::since)
        .containsExactly(Optional.of(Instant.ofEpochSecond(70)));
  }

  @Test
  void scopeOfAClusterIncludesNodesButNotSimilarNames() {
    var scope = new ProblemScope(Optional.of("c1"), Optional.empty(), Optional.empty());

    assertThat(scope.includes(Resource.ofCluster("c1"))).isTrue();
    assertThat(scope.includes(Resource.ofNode(2))).isTrue();
    assertThat(scope.includes(Resource.ofCluster("c10"))).isFalse();
  }

  @Test
  void commandQuotesANameThatAShellWouldInterpret() {
    assertThat(ofQueue(ProblemKind.PAUSED, "-a'; $(b)").withCommandOnResource("x").commands())
        .contains("ottla x --cluster c -- '-a'\\''; $(b)'");
  }

  @Test
  void backupIsLateSinceItsNewestRestorePointIfItHasOne() {
    var late = new BackupStatus(State.ACTIVE, 7, 5_000, 300_001, Optional.empty());
    var neverWritten = new BackupStatus(State.FAILING, 0, 0, 1, Optional.of("s3://private"));
    var current = new BackupStatus(State.ACTIVE, 7, 5_000, 300_000, Optional.empty());

    assertThat(ClusterChecks.backupProblem("c", late, 0).orElseThrow().since())
        .contains(Instant.ofEpochSecond(5));
    HealthProblem failing = ClusterChecks.backupProblem("c", neverWritten, 0).orElseThrow();
    assertThat(failing.since()).isEmpty();
    assertThat(failing.toString()).doesNotContain("private");
    assertThat(ClusterChecks.backupProblem("c", current, 0)).isEmpty();
    assertThat(ClusterChecks.backupProblem("c", current, 1).map(HealthProblem::kind))
        .contains(ProblemKind.BACKUP_DAMAGED);
  }

  @Test
  void replicaIsAProblemIfItIsStalledOrFarBehind() {
    assertThat(replicaProblem(10_000, false)).isEmpty();
    assertThat(replicaProblem(10_001, false)).contains(ProblemKind.REPLICA_LAGGING);
    assertThat(replicaProblem(0, true)).contains(ProblemKind.REPLICA_STALLED);
  }

  private static Optional<ProblemKind> replicaProblem(long lag, boolean isStalled) {
    var replica =
        new ClusterStats.ReplicaStats(1, 3, true, false, 1, 0, 0, lag, isStalled, Duration.ZERO);
    return NodeChecks.replicaProblem("c", replica).map(HealthProblem::kind);
  }

  @Test
  void guideListsEveryKindWithItsSeverity() throws IOException {
    List<String> guide = Files.readAllLines(Path.of("../docs/troubleshooting.md"));

    for (ProblemKind kind : ProblemKind.values()) {
      String code = "`" + kind.name().toLowerCase(Locale.ROOT) + "`";
      String row = "| " + kind.severity().name().toLowerCase(Locale.ROOT) + " |";
      assertThat(guide).as(code).anyMatch(line -> line.startsWith(row) && line.contains(code));
    }
  }

  private static HealthProblem ofQueue(ProblemKind kind, String name) {
    return HealthProblem.of(kind, Resource.of(ResourceType.QUEUE, "c", name), name);
  }
}
