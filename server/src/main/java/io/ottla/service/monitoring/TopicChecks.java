package io.ottla.service.monitoring;

import io.ottla.cluster.api.ErasureStatus;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.service.transaction.DescribeTransactions.TransactionDescription;
import io.ottla.state.datagroup.ErasureDelay;
import io.ottla.state.metadata.Erasure;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds the topics that wait for a transaction, or whose erasures wait. Stateless. */
final class TopicChecks {
  private static final Duration MAX_TRANSACTION_AGE = Duration.ofMinutes(1);

  /** The maximum number of topics whose leaders one check asks about an erasure. */
  private static final int MAX_ERASING_TOPICS = 100;

  private TopicChecks() {}

  /** Checks the topics of one cluster that the resolver may describe. Blocks for their leaders. */
  static List<HealthProblem> check(Cluster cluster, ProblemScope scope, TopicResolver resolver) {
    if (!ClusterChecks.hasAllLeaders(cluster)) {
      return List.of(notChecked(cluster));
    }
    List<HealthProblem> problems = new ArrayList<>(transactionProblems(cluster, resolver));
    if (resolver.authorization().permissions().allowsEverywhere(Action.OPERATE)) {
      problems.addAll(erasureProblems(cluster, scope));
    }
    return problems;
  }

  private static HealthProblem notChecked(Cluster cluster) {
    return HealthProblem.notChecked(cluster.name(), "topics");
  }

  private static Resource resourceOf(Cluster cluster, String topic) {
    return Resource.of(ResourceType.TOPIC, cluster.name(), topic);
  }

  private static List<HealthProblem> transactionProblems(Cluster cluster, TopicResolver resolver) {
    Optional<List<TransactionDescription>> open =
        ServiceResult.of(() -> new DescribeTransactions(resolver).list(cluster)).toOptional();
    if (open.isEmpty()) {
      return List.of(notChecked(cluster));
    }
    return longTransactions(
        cluster.name(), open.get(), Instant.ofEpochMilli(cluster.clock().wallMs()));
  }

  static List<HealthProblem> longTransactions(
      String cluster, List<TransactionDescription> open, Instant now) {
    Instant latestStart = now.minus(MAX_TRANSACTION_AGE);
    return open.stream()
        .filter(transaction -> transaction.startedAt().isBefore(latestStart))
        .flatMap(transaction ->
            transaction.partitions().stream()
                .map(BlockedPartition::topic)
                .distinct()
                .map(topic -> openTransaction(cluster, topic, transaction.startedAt())))
        .toList();
  }

  private static HealthProblem openTransaction(String cluster, String topic, Instant since) {
    String summary = "The readers of topic \"%s\" wait for a transaction.".formatted(topic);
    return HealthProblem.of(
            ProblemKind.OPEN_TRANSACTION, Resource.of(ResourceType.TOPIC, cluster, topic), summary)
        .withSince(Optional.of(since))
        .withCommand("transaction list --cluster " + cluster);
  }

  /** Checks the oldest running erasure of each topic, which is the first to complete. */
  private static List<HealthProblem> erasureProblems(Cluster cluster, ProblemScope scope) {
    List<Erasure> oldest =
        cluster.view().erasures().runningByTopic().values().stream()
            .map(List::getFirst)
            .filter(erasure -> scope.includes(resourceOf(cluster, erasure.topic())))
            .sorted(Comparator.comparingLong(Erasure::requestedAtMs))
            .toList();
    List<HealthProblem> problems = new ArrayList<>();
    oldest.stream()
        .limit(MAX_ERASING_TOPICS)
        .filter(erasure -> isWaiting(ErasureStatus.of(cluster, erasure)))
        .forEach(erasure -> problems.add(waitingErasure(cluster, erasure)));
    if (oldest.size() > MAX_ERASING_TOPICS) {
      problems.add(notChecked(cluster));
    }
    return problems;
  }

  /** An interrupted attempt is repeated at once, and needs no attention. */
  private static boolean isWaiting(ErasureStatus status) {
    return status.delays().values().stream().anyMatch(delay -> delay != ErasureDelay.INTERRUPTED);
  }

  private static HealthProblem waitingErasure(Cluster cluster, Erasure erasure) {
    String topic = erasure.topic();
    String summary = "An erasure in topic \"%s\" is waiting.".formatted(topic);
    return HealthProblem.of(ProblemKind.ERASURE_WAITING, resourceOf(cluster, topic), summary)
        .withSince(Optional.of(Instant.ofEpochMilli(erasure.requestedAtMs())))
        .withCommandOnResource("topic erasures");
  }
}
