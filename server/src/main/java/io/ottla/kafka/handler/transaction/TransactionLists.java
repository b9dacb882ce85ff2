package io.ottla.kafka.handler.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.TopicPatterns;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionalId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.ListTransactionsResponse;

/**
 * Handles ListTransactions and DescribeTransactions for the transactional ids that a broker
 * coordinates. Used by {@code kafka-transactions.sh} and Flink. Stateless.
 */
final class TransactionLists {
  private TransactionLists() {}

  static Response list(Call<ListTransactionsRequestData> call) {
    String pattern = call.body().transactionalIdPattern();
    Predicate<String> matcher;
    try {
      matcher = pattern == null || pattern.isEmpty() ? _ -> true : TopicPatterns.matcher(pattern);
    } catch (ServiceException invalidPattern) {
      var response =
          new ListTransactionsResponseData().setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code());
      return new Response.Ready(new ListTransactionsResponse(response));
    }
    var request = call.body();
    ServingCluster cluster = call.broker().cluster();
    DescribeTransactions service = call.services().describeTransactions(call.permissions());
    Set<String> stateFilters = new HashSet<>(request.stateFilters());
    Set<Long> producerIdFilters = new HashSet<>(request.producerIdFilters());
    var states =
        call.broker().coordinatedDataGroups().stream()
            .map(number ->
                tableIfLeader(call, cluster.dataGroup(number))
                    .orElseThrow(() -> DataGroup.noLeader(number)))
            .flatMap(table -> table.all().stream())
            .filter(id -> service.canDescribe(cluster, id.name(), Optional.of(id.owner())))
            .filter(id -> {
              call.budget().step();
              return matcher.test(id.name());
            })
            .filter(id -> stateFilters.isEmpty() || stateFilters.contains(stateName(id)))
            .filter(id ->
                producerIdFilters.isEmpty()
                    || producerIdFilters.contains(id.producer().producerId()))
            .filter(id ->
                request.durationFilter() < 0
                    || (id.hasOpenTransaction()
                        && cluster.clock().millis() - id.phaseStartMs() > request.durationFilter()))
            .map(id -> toListing(id, call.budget()))
            .toList();
    return new Response.Ready(
        new ListTransactionsResponse(
            new ListTransactionsResponseData().setTransactionStates(states)));
  }

  private static ListTransactionsResponseData.TransactionState toListing(
      TransactionalId id, RequestBudget budget) {
    budget.reserveElements(1);
    return new ListTransactionsResponseData.TransactionState()
        .setTransactionalId(id.name())
        .setProducerId(id.producer().producerId())
        .setTransactionState(stateName(id));
  }

  static Response describe(Call<DescribeTransactionsRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    DescribeTransactions service = call.services().describeTransactions(call.permissions());
    Map<String, List<BlockedPartition>> partitions = new HashMap<>();
    service
        .listAvailable(cluster)
        .forEach(open -> open.id().ifPresent(id -> partitions.put(id.name(), open.partitions())));
    var response = new DescribeTransactionsResponseData();
    for (String name : new LinkedHashSet<>(call.body().transactionalIds())) {
      var state = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(name);
      response.transactionStates().add(state);
      Optional<TransactionTable> table =
          tableIfLeader(call, GroupCoordinators.dataGroupOf(cluster, name));
      TransactionalId id = table.flatMap(transactions -> transactions.find(name)).orElse(null);
      if (!service.canDescribe(
          cluster, name, Optional.ofNullable(id).map(TransactionalId::owner))) {
        state.setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code());
      } else if (id == null) {
        state.setErrorCode(
            (table.isEmpty() ? Errors.NOT_COORDINATOR : Errors.TRANSACTIONAL_ID_NOT_FOUND).code());
      } else {
        state
            .setTransactionState(stateName(id))
            .setTransactionTimeoutMs(id.timeoutMs())
            .setTransactionStartTimeMs(
                id.hasOpenTransaction() ? cluster.clock().now().toWallMs(id.phaseStartMs()) : -1)
            .setProducerId(id.producer().producerId())
            .setProducerEpoch(id.producer().epoch());
        List<BlockedPartition> blocked = partitions.getOrDefault(name, List.of());
        call.budget().reserveElements(blocked.size());
        blocked.stream()
            .collect(
                Collectors.groupingBy(
                    BlockedPartition::topic,
                    Collectors.mapping(BlockedPartition::partition, Collectors.toList())))
            .forEach((topic, indexes) ->
                state
                    .topics()
                    .add(
                        new DescribeTransactionsResponseData.TopicData()
                            .setTopic(topic)
                            .setPartitions(indexes)));
      }
    }
    return new Response.Ready(new DescribeTransactionsResponse(response));
  }

  private static Optional<TransactionTable> tableIfLeader(Call<?> call, DataGroup group) {
    return group
        .localLeader()
        .filter(_ -> call.broker().isLeaderOf(group.number()))
        .map(leader -> leader.transactions().table());
  }

  private static String stateName(TransactionalId id) {
    return switch (id.phase()) {
      case EMPTY -> "Empty";
      case OPEN -> "Ongoing";
      case COMMITTED -> "CompleteCommit";
      case ABORTED -> "CompleteAbort";
    };
  }
}
