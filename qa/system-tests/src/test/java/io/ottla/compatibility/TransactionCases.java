package io.ottla.compatibility;

import static io.ottla.compatibility.ComparedCluster.TOPIC;
import static io.ottla.compatibility.ComparedCluster.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.compatibility.ComparedCase.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Each request of a transactional producer in each state of its transactional id, under both
 * transaction protocols. An instance runs one case.
 */
final class TransactionCases {
  private static final int LONG_TIMEOUT_MS = 600_000;

  /** A producer id that neither server allocates during a test. */
  private static final long UNUSED_PRODUCER_ID = 1L << 40;

  private static final Producer NO_PRODUCER = new Producer(-1, -1);

  private final ComparedCluster cluster;
  private final String id;

  /** Whether the producer uses version 2 of the protocol (KIP-890). */
  private final boolean isVersion2;

  private final Map<Producer, Integer> nextSequences = new HashMap<>();

  /** The producer id and epoch from the last successful response that had them. */
  private Producer received = new Producer(UNUSED_PRODUCER_ID, 1);

  private record Producer(long id, int epoch) {
    Producer withEpoch(int newEpoch) {
      return new Producer(id, newEpoch);
    }
  }

  private TransactionCases(ComparedCluster cluster, String id, boolean isVersion2) {
    this.cluster = cluster;
    this.id = id;
    this.isVersion2 = isVersion2;
  }

  static List<ComparedCase> all() {
    List<ComparedCase> cases = new ArrayList<>();
    for (int version = 1; version <= 2; version++) {
      boolean isVersion2 = version == 2;
      for (var state : states().entrySet()) {
        for (var request : requests(isVersion2).entrySet()) {
          for (var sender : senders().entrySet()) {
            // In this state, the next epoch would begin a transaction that times out at once.
            if (state.getKey().equals("timed out") && sender.getKey().equals("next epoch")) {
              continue;
            }
            cases.add(
                new ComparedCase(
                    "transaction",
                    state.getKey() + " in version " + version,
                    request.getKey(),
                    sender.getKey(),
                    (cluster, id) ->
                        new TransactionCases(cluster, id, isVersion2)
                            .run(state.getValue(), request.getValue(), sender.getValue())));
          }
        }
      }
    }
    return cases;
  }

  private static Map<String, Consumer<TransactionCases>> states() {
    Map<String, Consumer<TransactionCases>> states = new LinkedHashMap<>();
    states.put("unknown", _ -> {});
    states.put("empty", test -> test.initTwice(LONG_TIMEOUT_MS));
    states.put("ongoing", TransactionCases::begin);
    states.put("committed", test -> test.beginAndEnd(true));
    states.put("aborted", test -> test.beginAndEnd(false));
    states.put("bumped", TransactionCases::bumpEpoch);
    states.put("timed out", TransactionCases::timeOut);
    return states;
  }

  private static Map<String, BiFunction<TransactionCases, Producer, AbstractResponse>> requests(
      boolean isVersion2) {
    Map<String, BiFunction<TransactionCases, Producer, AbstractResponse>> requests =
        new LinkedHashMap<>();
    requests.put("InitProducerId", (test, producer) -> test.init(producer, LONG_TIMEOUT_MS));
    if (!isVersion2) {
      requests.put("AddPartitionsToTxn", TransactionCases::addPartition);
      requests.put("AddOffsetsToTxn", TransactionCases::addOffsets);
    }
    requests.put("Produce", TransactionCases::produce);
    requests.put("TxnOffsetCommit", TransactionCases::commitOffset);
    requests.put("EndTxn commit", (test, producer) -> test.end(producer, true));
    requests.put("EndTxn abort", (test, producer) -> test.end(producer, false));
    return requests;
  }

  private static Map<String, UnaryOperator<Producer>> senders() {
    Map<String, UnaryOperator<Producer>> senders = new LinkedHashMap<>();
    senders.put("producer", producer -> producer);
    senders.put("previous epoch", producer -> producer.withEpoch(producer.epoch() - 1));
    senders.put("next epoch", producer -> producer.withEpoch(producer.epoch() + 1));
    senders.put("other id", producer -> new Producer(UNUSED_PRODUCER_ID + 1, producer.epoch()));
    return senders;
  }

  private Outcome run(
      Consumer<TransactionCases> state,
      BiFunction<TransactionCases, Producer, AbstractResponse> request,
      UnaryOperator<Producer> sender) {
    state.accept(this);
    Producer receivedBefore = received;
    Producer before = producerOf(describe());
    String error = errorOf(request.apply(this, sender.apply(received)));
    TransactionState after = describe();

    List<String> effect = new ArrayList<>();
    effect.add(after.errorCode() == 0 ? after.transactionState() : "unknown");
    if (!producerOf(after).equals(before)) {
      effect.add("new epoch");
    }
    if (!received.equals(receivedBefore)) {
      effect.add(received.equals(producerOf(after)) ? "returns it" : "returns a wrong epoch");
    }
    return new Outcome(error, String.join(", ", effect));
  }

  /** The second producer has epoch 1, so that there is a previous epoch. */
  private void initTwice(int timeoutMs) {
    expectSuccess(init(NO_PRODUCER, timeoutMs));
    expectSuccess(init(NO_PRODUCER, timeoutMs));
  }

  private void begin() {
    initTwice(LONG_TIMEOUT_MS);
    if (!isVersion2) {
      expectSuccess(addPartition(received));
      expectSuccess(addOffsets(received));
    }
    expectSuccess(produce(received));
  }

  private void beginAndEnd(boolean commit) {
    begin();
    expectSuccess(end(received, commit));
  }

  private void bumpEpoch() {
    initTwice(LONG_TIMEOUT_MS);
    expectSuccess(init(received, LONG_TIMEOUT_MS));
  }

  private void timeOut() {
    initTwice(1);
    if (isVersion2) {
      // The transaction may time out before the batch is written.
      produce(received);
    } else {
      expectSuccess(addPartition(received));
    }
    ComparedCluster.await(
        this::describe, state -> state.transactionState().equals("CompleteAbort"));
  }

  private static void expectSuccess(AbstractResponse response) {
    assertThat(errorOf(response)).as("%s", response).isEqualTo(Errors.NONE.name());
  }

  private AbstractResponse init(Producer producer, int timeoutMs) {
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(id)
            .setTransactionTimeoutMs(timeoutMs)
            .setProducerId(producer.id())
            .setProducerEpoch((short) producer.epoch());
    AbstractResponse response = cluster.sendToTransaction(id, 4, request);
    var data = (InitProducerIdResponseData) response.data();
    if (data.errorCode() == 0) {
      received = new Producer(data.producerId(), data.producerEpoch());
    }
    return response;
  }

  private AbstractResponse addPartition(Producer producer) {
    var request =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producer.id())
            .setV3AndBelowProducerEpoch((short) producer.epoch());
    request
        .v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(TOPIC).setPartitions(List.of(0)));
    return cluster.sendToTransaction(id, 3, request);
  }

  private AbstractResponse addOffsets(Producer producer) {
    var request =
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producer.id())
            .setProducerEpoch((short) producer.epoch())
            .setGroupId(id);
    return cluster.sendToTransaction(id, 3, request);
  }

  private AbstractResponse produce(Producer producer) {
    int sequence = nextSequences.merge(producer, 1, Integer::sum) - 1;
    MemoryRecords batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            producer.id(),
            (short) producer.epoch(),
            sequence,
            new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    var request =
        new ProduceRequestData()
            .setTransactionalId(id)
            .setAcks((short) -1)
            .setTimeoutMs(LONG_TIMEOUT_MS);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(TOPIC)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    return cluster.sendToLeader(isVersion2 ? 12 : 11, request);
  }

  private AbstractResponse commitOffset(Producer producer) {
    var request =
        GroupCases.transactionalCommit(id, producer.id(), (short) producer.epoch())
            .setGenerationIdOrMemberEpoch(-1);
    return cluster.sendToGroup(id, isVersion2 ? 5 : 4, request);
  }

  private AbstractResponse end(Producer producer, boolean commit) {
    var request =
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producer.id())
            .setProducerEpoch((short) producer.epoch())
            .setCommitted(commit);
    AbstractResponse response = cluster.sendToTransaction(id, isVersion2 ? 5 : 4, request);
    var data = (EndTxnResponseData) response.data();
    if (isVersion2 && data.errorCode() == 0) {
      received = new Producer(data.producerId(), data.producerEpoch());
    }
    return response;
  }

  /** Kafka answers EndTxn before it has written the markers, so this waits until it has. */
  private TransactionState describe() {
    var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
    return ComparedCluster.await(
        () ->
            ((DescribeTransactionsResponseData) cluster.sendToTransaction(id, 0, request).data())
                .transactionStates()
                .getFirst(),
        state -> !state.transactionState().startsWith("Prepare"));
  }

  private static Producer producerOf(TransactionState state) {
    return state.errorCode() == 0
        ? new Producer(state.producerId(), state.producerEpoch())
        : NO_PRODUCER;
  }
}
