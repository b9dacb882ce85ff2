package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.topic.Administration.kafkaId;
import static io.ottla.kafka.handler.topic.Administration.ourId;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.Records;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.LeaseScope;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareAcknowledgeResponse;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One ShareFetch, or one ShareAcknowledge, which is a fetch that takes nothing. The answer has new
 * batches with exactly the acquired records. One owner at a time.
 */
final class ShareFetch {
  /** Kafka's types of acknowledgements, by their numbers. The first is a gap. */
  private static final List<AckType> TYPES =
      List.of(AckType.SKIP, AckType.ACCEPT, AckType.RELEASE, AckType.REJECT, AckType.RENEW);

  private final Call<?> call;
  private final Map<PartitionId, PartitionData> answers = new LinkedHashMap<>();
  private final Map<PartitionId, List<Ack>> acks = new HashMap<>();
  private @Nullable ServedQueue queue;
  private @Nullable ShareSession session;
  private Errors error = Errors.NONE;
  private int epoch;

  private ShareFetch(Call<?> call) {
    this.call = call;
  }

  static Response fetch(Call<ShareFetchRequestData> call, MemoryPool answerMemory) {
    ShareFetchRequestData asked = call.body();
    ShareFetch fetch = new ShareFetch(call);
    Set<PartitionId> wanted = fetch.open(asked.groupId(), asked.shareSessionEpoch());
    for (var topic : asked.topics()) {
      for (var partition : topic.partitions()) {
        PartitionId id = new PartitionId(ourId(topic.topicId()), partition.partitionIndex());
        wanted.add(id);
        for (var batch : partition.acknowledgementBatches()) {
          fetch.add(id, batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
        }
      }
    }
    for (var topic : asked.forgottenTopicsData()) {
      topic.partitions().forEach(p -> wanted.remove(new PartitionId(ourId(topic.topicId()), p)));
    }
    boolean takes = !asked.isRenewAck() && asked.shareSessionEpoch() != ShareSession.LAST_EPOCH;
    var limits =
        new ReadLimits(
            takes ? Math.clamp(asked.maxRecords(), 0, ServedQueue.PARTITION_CAPACITY) : 0,
            Math.clamp(asked.maxBytes(), 1, FetchBatches.MAX_PARTITION_BYTES),
            Duration.ofMillis(Math.clamp(asked.maxWaitMs(), 0, FetchBatches.MAX_WAIT.toMillis())),
            new MemoryReservation(answerMemory));
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    return new Response.Pending(
        () -> {
          try {
            fetch.run(
                limits,
                end -> {
                  var _ = ended.thenRun(end);
                });
            return new Response.Ready(fetch.fetched(), limits.memory()::close);
          } catch (InterruptedException | RuntimeException | Error e) {
            limits.memory().close();
            throw e;
          }
        },
        () -> ended.complete(true));
  }

  static Response acknowledge(Call<ShareAcknowledgeRequestData> call) throws InterruptedException {
    ShareFetch fetch = new ShareFetch(call);
    fetch.open(call.body().groupId(), call.body().shareSessionEpoch());
    for (var topic : call.body().topics()) {
      for (var partition : topic.partitions()) {
        PartitionId id = new PartitionId(ourId(topic.topicId()), partition.partitionIndex());
        fetch.answerOf(id);
        for (var batch : partition.acknowledgementBatches()) {
          fetch.add(id, batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
        }
      }
    }
    fetch.run(new ReadLimits(0, 0, Duration.ZERO), WaitingClient.ALWAYS_CONNECTED);
    return new Response.Ready(fetch.acknowledged());
  }

  /** Finds the queue and the session, or notes an error. Returns the session's partitions. */
  private Set<PartitionId> open(@Nullable String group, int askedEpoch) {
    epoch = askedEpoch;
    switch (ShareGroups.find(call, group == null ? "" : group, Action.CONSUME)
        .then(ServedQueue::requireNotWebhook)) {
      case ServiceResult.Rejected<ServedQueue>(ServiceError refusal) ->
          error =
              refusal.code() == ErrorCode.FORBIDDEN
                  ? Errors.GROUP_AUTHORIZATION_FAILED
                  : Errors.SHARE_SESSION_NOT_FOUND;
      case ServiceResult.Ok<ServedQueue>(ServedQueue found) -> {
        queue = found;
        if (epoch == ShareSession.FIRST_EPOCH) {
          replaceSession(Optional.of(new ShareSession(found)));
        }
        session = (ShareSession) call.client().session().get().orElse(null);
        error = session == null ? Errors.SHARE_SESSION_NOT_FOUND : session.advance(found, epoch);
      }
    }
    return session == null || error != Errors.NONE ? new HashSet<>() : session.partitions;
  }

  private void replaceSession(Optional<Client.ConnectionSession> next) {
    call.client().session().getAndSet(next).ifPresent(Client.ConnectionSession::end);
  }

  /**
   * Adds acks for {@code [first, last]}. They must ascend. There is one type for all, or one for
   * each offset.
   */
  private void add(PartitionId id, long first, long last, List<Byte> types) {
    List<Ack> list = acks.computeIfAbsent(id, _ -> new ArrayList<>());
    boolean isValid =
        first >= (list.isEmpty() ? 0 : list.getLast().end())
            && first <= last
            && last < Long.MAX_VALUE
            && (types.size() == 1 || types.size() == last - first + 1)
            && list.size() + types.size() <= 2 * ServedQueue.PARTITION_CAPACITY
            && types.stream().allMatch(type -> type >= 0 && type < TYPES.size());
    if (!isValid) {
      error = Errors.INVALID_REQUEST;
      replaceSession(Optional.empty());
    }
    int from = 0;
    for (int to = 1; isValid && session != null && to <= types.size(); to++) {
      if (to == types.size() || !types.get(to).equals(types.get(from))) {
        long end = to == types.size() ? last + 1 : first + to;
        list.add(new Ack(TYPES.get(types.get(from)), session.lease, first + from, end));
        from = to;
      }
    }
  }

  private void run(ReadLimits limits, WaitingClient client) throws InterruptedException {
    if (error != Errors.NONE || queue == null || session == null) {
      return;
    }
    Set<PartitionId> wanted = session.partitions;
    // Acks count at any broker of this node, also if the lead has moved since their fetch.
    ServedQueue here =
        queue.filtered(
            one ->
                (wanted.contains(one.id()) && call.seat().leads(one.group().number()))
                    || (acks.containsKey(one.id()) && one.group().localLeader().isPresent()));
    Map<QueueKey, List<Ack>> byKey = new HashMap<>();
    Set<PartitionId> absent = new HashSet<>(limits.maxEvents() == 0 ? Set.of() : wanted);
    for (QueuePartition partition : here.partitions()) {
      byKey.put(partition.key(), acks.getOrDefault(partition.id(), List.of()));
      absent.remove(partition.id());
    }
    absent.forEach(id -> answerOf(id).setErrorCode(absence(id).code()));
    acks.keySet().forEach(id -> answerOf(id).setAcknowledgeErrorCode(absence(id).code()));
    wanted.removeIf(id -> absence(id) == Errors.UNKNOWN_TOPIC_ID);
    // The client hears of a partition that has moved, or of its acks for one that it leaves, soon.
    boolean takes = wanted.containsAll(acks.keySet());
    Duration wait = absent.isEmpty() ? limits.maxWait() : limits.maxWait().dividedBy(10);
    var allowed =
        new ReadLimits(takes ? limits.maxEvents() : 0, limits.maxBytes(), wait, limits.memory());
    TakeResult result =
        call.useCases()
            .takeEvents()
            .take(here, new TakeRequest(session.lease, LeaseScope.SESSION, byKey, allowed, client));
    result
        .ackResults()
        .forEach(
            (key, done) -> {
              PartitionId id = new PartitionId(key.topicId(), key.partition());
              long named =
                  acks.getOrDefault(id, List.of()).stream()
                      .mapToLong(a -> a.end() - a.first())
                      .sum();
              boolean hadAll = named == done.settledCounts().stream().reduce(0L, Long::sum);
              answerOf(id)
                  .setAcknowledgeErrorCode(
                      (hadAll ? Errors.NONE : Errors.INVALID_RECORD_STATE).code());
            });
    if (!result.events().isEmpty()) {
      put(result.events(), answerOf(result.events().getFirst().partition().id()));
    }
    if (epoch == ShareSession.LAST_EPOCH || wanted.size() > ServedQueue.PARTITION_CAPACITY) {
      replaceSession(Optional.empty());
    }
  }

  private Errors absence(PartitionId id) {
    ServingCluster cluster = call.seat().cluster();
    return cluster.canResolve(view -> view.topic(id.topicId()).isPresent())
            && cluster.view().topic(id.topicId()).isEmpty()
        ? Errors.UNKNOWN_TOPIC_ID
        : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** Writes one batch for each stretch of neighbours with the same number of deliveries. */
  private static void put(List<QueueEvent> events, PartitionData answer) {
    List<ByteBuffer> batches = new ArrayList<>();
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (int i = 0; i < events.size(); i++) {
      StoredRecord one = events.get(i).record();
      int deliveries = events.get(i).range().deliveries();
      long first =
          one.offset() - builder.append(one.timestampMs(), one.key(), one.value(), one.headers());
      QueueEvent next = i + 1 < events.size() ? events.get(i + 1) : null;
      if (next == null
          || next.offset() != one.offset() + 1
          || next.range().deliveries() != deliveries) {
        batches.add(builder.build().putLong(0, first)); // no checksum covers the base offset
        answer
            .acquiredRecords()
            .add(
                new AcquiredRecords()
                    .setFirstOffset(first)
                    .setLastOffset(one.offset())
                    .setDeliveryCount((short) Math.min(deliveries, Short.MAX_VALUE)));
      }
    }
    ByteBuffer all = ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
    batches.forEach(all::put);
    Records.put(all.flip(), answer);
  }

  private PartitionData answerOf(PartitionId id) {
    return answers.computeIfAbsent(
        id,
        _ -> {
          PartitionData answer = new PartitionData().setPartitionIndex(id.partition());
          answer.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
          Records.put(ByteBuffer.allocate(0), answer);
          return answer;
        });
  }

  private int leaseMs() {
    return queue == null ? 0 : queue.queue().settings().leaseMs();
  }

  private ShareFetchResponse fetched() {
    var partitions = new LinkedHashMap<TopicIdPartition, PartitionData>();
    answers.forEach(
        (id, one) ->
            partitions.put(new TopicIdPartition(kafkaId(id.topicId()), id.partition(), ""), one));
    return ShareFetchResponse.of(error, 0, partitions, List.of(), leaseMs());
  }

  private ShareAcknowledgeResponse acknowledged() {
    var partitions =
        new LinkedHashMap<TopicIdPartition, ShareAcknowledgeResponseData.PartitionData>();
    answers.forEach(
        (id, one) -> {
          var answer =
              new ShareAcknowledgeResponseData.PartitionData()
                  .setErrorCode(one.acknowledgeErrorCode());
          answer
              .setPartitionIndex(id.partition())
              .currentLeader()
              .setLeaderId(-1)
              .setLeaderEpoch(-1);
          partitions.put(new TopicIdPartition(kafkaId(id.topicId()), id.partition(), ""), answer);
        });
    return ShareAcknowledgeResponse.of(error, 0, partitions, List.of(), leaseMs());
  }
}
