package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.BackupStatus.State;
import io.ottla.service.monitoring.DescribeProblems.ProblemList;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.service.transaction.DescribeTransactions.TransactionDescription;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HealthProblemTest {
  @Test
  void listKeepsTheMostUrgentProblemsInAnyOrderOfDiscovery() {
    List<HealthProblem> found = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      found.add(ofQueue(ProblemKind.DEAD_LETTERS, "q" + i));
    }
    found.add(ofQueue(ProblemKind.FAILING, "z"));
    found.add(HealthProblem.notChecked("c", "topics"));
    ProblemList list = ProblemList.of(DescribeProblems.select(found, ProblemScope.ALL));

    Collections.shuffle(found, new Random(1));

    assertThat(ProblemList.of(DescribeProblems.select(found, ProblemScope.ALL))).isEqualTo(list);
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
    assertKind(ProblemKind.ERASURE_OVERDUE, reports.stream().findFirst());
    assertThat(DescribeProblems.select(reports, ProblemScope.ALL))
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
    assertKind(ProblemKind.BACKUP_DAMAGED, ClusterChecks.backupProblem("c", current, 1));
    assertKind(ProblemKind.BACKUP_LAGGING, ClusterChecks.backupProblem("c", late, 0));
    assertKind(ProblemKind.BACKUP_FAILING, Optional.of(failing));
  }

  @Test
  void limitIsNearAboveThreeQuartersUnlessItsKindIsRoutinelyFull() {
    for (StateKind kind : StateKind.values()) {
      assertThat(limitProblem(kind, 75)).isEmpty();
      if (kind.evicts()) {
        assertThat(limitProblem(kind, 100)).isEmpty();
      } else {
        assertKind(ProblemKind.LIMIT_NEAR, limitProblem(kind, 76));
      }
    }
  }

  private static Optional<HealthProblem> limitProblem(StateKind kind, long percent) {
    var usage = new StateUsage(kind, percent, 100, List.of());
    return NodeChecks.limitProblems("c", Stream.of(usage)).stream().findFirst();
  }

  @Test
  void transactionIsAProblemAfterAMinute() {
    var partitions = List.of(new BlockedPartition("t", 0, 0));
    var open = List.of(new TransactionDescription(Optional.empty(), Instant.EPOCH, partitions));

    assertThat(TopicChecks.longTransactions("c", open, Instant.ofEpochSecond(60))).isEmpty();
    assertKind(
        ProblemKind.OPEN_TRANSACTION,
        TopicChecks.longTransactions("c", open, Instant.ofEpochSecond(61)).stream().findFirst());
  }

  @Test
  void replicaIsAProblemIfItIsStalledOrFarBehind() {
    assertThat(replicaProblem(10_000, false)).isEmpty();
    assertKind(ProblemKind.REPLICA_LAGGING, replicaProblem(10_001, false));
    assertKind(ProblemKind.REPLICA_STALLED, replicaProblem(0, true));
  }

  private static Optional<HealthProblem> replicaProblem(long lag, boolean isStalled) {
    var replica =
        new ClusterStats.ReplicaStats(1, 3, true, false, 1, 0, 0, lag, isStalled, Duration.ZERO);
    return NodeChecks.replicaProblem("c", replica);
  }

  @Test
  void guideListsEveryKindWithItsSeverity() throws IOException {
    List<String> guide = Files.readAllLines(Path.of("../docs/operations/troubleshooting.md"));

    for (ProblemKind kind : ProblemKind.values()) {
      String code = "`" + kind.name().toLowerCase(Locale.ROOT) + "`";
      String row = "| " + kind.severity().name().toLowerCase(Locale.ROOT) + " |";
      assertThat(guide).as(code).anyMatch(line -> line.startsWith(row) && line.contains(code));
    }
  }

  private static void assertKind(ProblemKind kind, Optional<HealthProblem> found) {
    assertThat(found.map(HealthProblem::kind)).contains(kind);
  }

  private static HealthProblem ofQueue(ProblemKind kind, String name) {
    return HealthProblem.of(kind, Resource.of(ResourceType.QUEUE, "c", name), name);
  }
}
