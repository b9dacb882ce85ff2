package io.ottla.kafka.handler.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionalId;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.ListTransactionsResponse;

/**
 * Lists and describes the transactional ids that a broker coordinates, for {@code
 * kafka-transactions.sh} and Flink. Stateless.
 */
final class TransactionLists {
  private TransactionLists() {}

  static Response list(Call<ListTransactionsRequestData> call) {
    var asked = call.body();
    ServingCluster cluster = call.seat().cluster();
    DescribeTransactions describe = call.useCases().describeTransactions(call.rights());
    var states =
        cluster.dataGroups().stream()
            .flatMap(group -> table(call, group).stream())
            .flatMap(table -> table.all().stream())
            .filter(id -> describe.canDescribe(cluster, id.name()))
            .filter(
                id -> asked.stateFilters().isEmpty() || asked.stateFilters().contains(state(id)))
            .filter(
                id ->
                    asked.producerIdFilters().isEmpty()
                        || asked.producerIdFilters().contains(id.producer().producerId()))
            .filter(
                id ->
                    asked.durationFilter() < 0
                        || (id.hasOpenTransaction()
                            && cluster.clock().millis() - id.phaseStartMs()
                                > asked.durationFilter()))
            .map(
                id ->
                    new ListTransactionsResponseData.TransactionState()
                        .setTransactionalId(id.name())
                        .setProducerId(id.producer().producerId())
                        .setTransactionState(state(id)))
            .toList();
    return new Response.Ready(
        new ListTransactionsResponse(
            new ListTransactionsResponseData().setTransactionStates(states)));
  }

  static Response describe(Call<DescribeTransactionsRequestData> call) {
    ServingCluster cluster = call.seat().cluster();
    DescribeTransactions describe = call.useCases().describeTransactions(call.rights());
    Map<String, List<BlockedPartition>> partitions = new HashMap<>();
    describe.listOpen(cluster).forEach(one -> partitions.put(one.id().name(), one.partitions()));
    var answer = new DescribeTransactionsResponseData();
    for (String name : new LinkedHashSet<>(call.body().transactionalIds())) {
      var state = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(name);
      answer.transactionStates().add(state);
      Optional<TransactionTable> table = table(call, GroupCoordinators.dataGroupOf(cluster, name));
      TransactionalId id = table.flatMap(known -> known.find(name)).orElse(null);
      if (!describe.canDescribe(cluster, name)) {
        state.setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code());
      } else if (id == null) {
        state.setErrorCode(
            (table.isEmpty() ? Errors.NOT_COORDINATOR : Errors.TRANSACTIONAL_ID_NOT_FOUND).code());
      } else {
        state
            .setTransactionState(state(id))
            .setTransactionTimeoutMs(id.timeoutMs())
            .setTransactionStartTimeMs(id.hasOpenTransaction() ? id.phaseStartMs() : -1)
            .setProducerId(id.producer().producerId())
            .setProducerEpoch(id.producer().epoch());
        partitions.getOrDefault(name, List.of()).stream()
            .collect(
                Collectors.groupingBy(
                    BlockedPartition::topic,
                    Collectors.mapping(BlockedPartition::partition, Collectors.toList())))
            .forEach(
                (topic, numbers) ->
                    state
                        .topics()
                        .add(
                            new DescribeTransactionsResponseData.TopicData()
                                .setTopic(topic)
                                .setPartitions(numbers)));
      }
    }
    return new Response.Ready(new DescribeTransactionsResponse(answer));
  }

  private static Optional<TransactionTable> table(Call<?> call, DataGroup group) {
    return group
        .localLeader()
        .filter(_ -> call.seat().leads(group.number()))
        .map(led -> led.transactions().table());
  }

  private static String state(TransactionalId id) {
    return switch (id.phase()) {
      case EMPTY -> "Empty";
      case OPEN -> "Ongoing";
      case COMMITTED -> "CompleteCommit";
      case ABORTED -> "CompleteAbort";
    };
  }
}
