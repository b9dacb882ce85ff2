package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.topic.Administration.toJavaUuid;
import static io.ottla.kafka.handler.topic.Administration.toKafkaUuid;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.Records;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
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
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareAcknowledgeResponse;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Executes one ShareFetch or ShareAcknowledge request. The latter is treated as a fetch that
 * acquires no records. Batches are rebuilt for the response, so that they contain exactly the
 * acquired records. Not thread-safe.
 */
final class ShareFetch {
  /** Slows a client's retries while the bucket is unavailable, because each writes two entries. */
  private static final long BUCKET_BACKOFF_MS = 500;

  /** How many more partitions than its queue a session may have. Each fetch reports them all. */
  private static final int MAX_EXCESS_PARTITIONS = 10_000;

  /** Acknowledgement types, indexed by their Kafka protocol code. Code 0 denotes a gap. */
  private static final List<AckType> ACK_TYPES =
      List.of(AckType.SKIP, AckType.ACCEPT, AckType.RELEASE, AckType.REJECT, AckType.RENEW);

  private final Call<?> call;
  private final ShareSessions sessions;
  private final Map<PartitionId, PartitionData> responses = new LinkedHashMap<>();
  private final Map<PartitionId, List<Ack>> acks = new HashMap<>();
  private @Nullable ServedQueue queue;
  private @Nullable ShareSession session;

  /** The partitions to acquire records from: those of the session, or none for ShareAcknowledge. */
  private Set<PartitionId> subscribed = new HashSet<>();

  private Errors error = Errors.NONE;
  private int epoch;
  private long leaseId;

  private ShareFetch(Call<?> call, ShareSessions sessions) {
    this.call = call;
    this.sessions = sessions;
  }

  static Response fetch(
      Call<ShareFetchRequestData> call, ShareSessions sessions, MemoryPool responseMemory) {
    ShareFetchRequestData request = call.body();
    ShareFetch fetch = new ShareFetch(call, sessions);
    fetch.findSession(request.groupId(), request.memberId(), request.shareSessionEpoch());
    fetch.updateSession(request);
    boolean acquires =
        !request.isRenewAck() && request.shareSessionEpoch() != ShareSession.FINAL_EPOCH;
    var limits =
        new ReadLimits(
            acquires ? Math.clamp(request.maxRecords(), 0, ServedQueue.MAX_EVENTS_PER_REQUEST) : 0,
            Math.clamp(request.maxBytes(), 1, FetchBatches.MAX_PARTITION_BYTES),
            Duration.ofMillis(Math.clamp(request.maxWaitMs(), 0, FetchBatches.MAX_WAIT.toMillis())),
            new MemoryReservation(responseMemory.shareOf(call.permissions().claimant())));
    CompletableFuture<Boolean> waitEnded =
        fetch.session == null ? new CompletableFuture<>() : fetch.session.beginWait();
    return new Response.Pending(
        () -> {
          try {
            fetch.run(
                limits,
                sessions.beginFetch(waitEnded),
                endWait -> {
                  var _ = waitEnded.thenRun(endWait);
                });
            return new Response.Ready(fetch.fetchResponse(), limits.memory()::close);
          } catch (InterruptedException | RuntimeException | Error e) {
            limits.memory().close();
            throw e;
          } finally {
            sessions.endFetch(waitEnded);
          }
        },
        () -> waitEnded.complete(true));
  }

  static Response acknowledge(Call<ShareAcknowledgeRequestData> call, ShareSessions sessions)
      throws InterruptedException {
    ShareFetch fetch = new ShareFetch(call, sessions);
    fetch.findSession(
        call.body().groupId(), call.body().memberId(), call.body().shareSessionEpoch());
    for (var topic : call.body().topics()) {
      for (var partition : topic.partitions()) {
        PartitionId id = new PartitionId(toJavaUuid(topic.topicId()), partition.partitionIndex());
        fetch.responseFor(id);
        for (var batch : partition.acknowledgementBatches()) {
          fetch.addAcks(id, batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
        }
      }
    }
    fetch.run(
        new ReadLimits(0, 0, Duration.ZERO),
        /* mayAcquire= */ false,
        WaitingClient.ALWAYS_CONNECTED);
    return new Response.Ready(fetch.acknowledgeResponse());
  }

  /** Resolves the queue and the share session, and advances its epoch, or sets {@code error}. */
  private void findSession(@Nullable String group, @Nullable String member, int requestEpoch) {
    epoch = requestEpoch;
    try {
      queue =
          ShareGroups.findQueue(call, group == null ? "" : group, Action.CONSUME)
              .requireNotWebhook();
    } catch (ServiceException e) {
      error =
          e.code() == ErrorCode.FORBIDDEN
              ? Errors.GROUP_AUTHORIZATION_FAILED
              : Errors.SHARE_SESSION_NOT_FOUND;
      return;
    }
    leaseId =
        Lease.idForRequest(
            call.permissions().owner(),
            queue.queue().id() + "/" + call.broker().brokerId() + "/" + member);
    ShareSession found =
        epoch == ShareSession.INITIAL_EPOCH && call.body() instanceof ShareFetchRequestData
            ? ShareSession.open(queue, leaseId, sessions.open, call.client().sessions())
            : sessions.open.get(leaseId);
    error = found == null ? Errors.SHARE_SESSION_NOT_FOUND : found.advanceEpoch(epoch);
    session = error == Errors.NONE ? found : null;
  }

  /** Collects the acknowledgements of a ShareFetch, and applies its changes to the session. */
  private void updateSession(ShareFetchRequestData request) {
    List<PartitionId> added = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        PartitionId id = new PartitionId(toJavaUuid(topic.topicId()), partition.partitionIndex());
        added.add(id);
        for (var batch : partition.acknowledgementBatches()) {
          addAcks(id, batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
        }
      }
    }
    List<PartitionId> forgotten = new ArrayList<>();
    for (var topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        forgotten.add(new PartitionId(toJavaUuid(topic.topicId()), partition));
      }
    }
    if (queue != null && session != null) {
      subscribed = session.update(call.client().sessions(), added, forgotten);
      if (subscribed.size() > queue.partitions().size() + MAX_EXCESS_PARTITIONS) {
        error = Errors.SHARE_SESSION_LIMIT_REACHED;
        endSession();
      }
    }
  }

  private void endSession() {
    if (session != null) {
      session.end();
      session = null;
    }
  }

  /**
   * Adds acknowledgements for offsets {@code [first, last]}. Ranges must be in ascending order.
   * {@code types} has either one element for the entire range, or one per offset.
   */
  private void addAcks(PartitionId id, long first, long last, List<Byte> types) {
    List<Ack> partitionAcks = acks.computeIfAbsent(id, _ -> new ArrayList<>());
    boolean isValid =
        first >= (partitionAcks.isEmpty() ? 0 : partitionAcks.getLast().end())
            && first <= last
            && last < Long.MAX_VALUE
            && (types.size() == 1 || types.size() == last - first + 1)
            && partitionAcks.size() + types.size() <= 2 * ServedQueue.MAX_EVENTS_PER_REQUEST
            && types.stream().allMatch(type -> type >= 0 && type < ACK_TYPES.size());
    if (!isValid) {
      error = Errors.INVALID_REQUEST;
      endSession();
    }
    int from = 0;
    for (int to = 1; isValid && to <= types.size(); to++) {
      if (to == types.size() || !types.get(to).equals(types.get(from))) {
        long end = to == types.size() ? last + 1 : first + to;
        AckType type = ACK_TYPES.get(types.get(from));
        long delayMs = type == AckType.RELEASE ? Ack.BACK_OFF : 0;
        partitionAcks.add(new Ack(type, leaseId, first + from, end, delayMs, ""));
        from = to;
      }
    }
  }

  private void run(ReadLimits limits, boolean mayAcquire, WaitingClient client)
      throws InterruptedException {
    if (error == Errors.SHARE_SESSION_NOT_FOUND && queue != null) {
      acknowledgeWithoutSession(queue);
    }
    if (queue == null || session == null) {
      responses.clear(); // the request has failed as a whole
      return;
    }
    // Only the leader acquires records, but any broker accepts acks, and forwards them to it.
    ServedQueue fetched =
        queue.filtered(partition ->
            mayAcquire
                && subscribed.contains(partition.id())
                && call.broker().isLeaderOf(partition.group().number()));
    Set<PartitionId> fetchedIds =
        fetched.partitions().stream().map(QueuePartition::id).collect(Collectors.toSet());
    Set<PartitionId> unavailable = new HashSet<>(limits.maxEvents() == 0 ? Set.of() : subscribed);
    unavailable.removeAll(fetchedIds);
    call.budget().reserveElements(unavailable.size());
    unavailable.forEach(id -> responseFor(id).setErrorCode(unavailableError(id).code()));
    acks.keySet()
        .forEach(id -> responseFor(id).setAcknowledgeErrorCode(unavailableError(id).code()));
    forgetDeletedTopics(session);
    // Respond early if a partition has moved, or if the client acknowledges records of a partition
    // that it no longer fetches.
    boolean acquires = fetchedIds.containsAll(acks.keySet());
    ServedQueue served =
        acquires ? fetched : queue.filtered(partition -> acks.containsKey(partition.id()));
    Map<QueueKey, List<Ack>> acksByKey = new HashMap<>();
    for (QueuePartition partition : served.partitions()) {
      acksByKey.put(partition.key(), acks.getOrDefault(partition.id(), List.of()));
    }
    Duration wait = unavailable.isEmpty() ? limits.maxWait() : limits.maxWait().dividedBy(10);
    var readLimits =
        new ReadLimits(acquires ? limits.maxEvents() : 0, limits.maxBytes(), wait, limits.memory())
            .withRaw(true);
    TakeResult result =
        call.services()
            .takeEvents()
            .take(served, new TakeRequest(leaseId, TakeMode.NEW, acksByKey, readLimits, client));
    result.ackResults().forEach(this::putAckResult);
    if (result.events().isEmpty() || !session.releaseEventsIfEnded()) {
      putOutcome(result, served, wait);
    }
    if (epoch == ShareSession.FINAL_EPOCH) {
      endSession();
    }
  }

  private void putAckResult(QueueKey key, AckAndTakeResult result) {
    PartitionId id = new PartitionId(key.topicId(), key.partition());
    long ackCount =
        acks.getOrDefault(id, List.of()).stream().mapToLong(a -> a.end() - a.first()).sum();
    Errors ackError =
        ackCount == result.settledEvents() ? Errors.NONE : Errors.INVALID_RECORD_STATE;
    responseFor(id).setAcknowledgeErrorCode(ackError.code());
  }

  private void forgetDeletedTopics(ShareSession current) {
    List<PartitionId> deleted =
        subscribed.stream().filter(id -> unavailableError(id) == Errors.UNKNOWN_TOPIC_ID).toList();
    deleted.forEach(subscribed::remove);
    current.forget(deleted);
  }

  /**
   * Applies the acknowledgements of a member whose connection has closed since its fetch. The
   * client does not repeat them in its next session.
   */
  private void acknowledgeWithoutSession(ServedQueue served) {
    for (QueuePartition partition : served.partitions()) {
      List<Ack> partitionAcks = acks.getOrDefault(partition.id(), List.of());
      if (!partitionAcks.isEmpty()) {
        partition.tryAck(partitionAcks);
      }
    }
  }

  private void putOutcome(TakeResult result, ServedQueue served, Duration maxWait)
      throws InterruptedException {
    ErrorCode cause = result.error().map(ServiceError::code).orElse(null);
    if (!result.events().isEmpty()) {
      putRecords(result.events(), responseFor(result.events().getFirst().partition().id()));
    } else if (cause == ErrorCode.NOT_READY) {
      for (QueuePartition partition : served.partitions()) {
        responseFor(partition.id()).setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
      }
    } else if (cause == ErrorCode.BUCKET_UNAVAILABLE) {
      for (QueuePartition partition : served.partitions()) {
        responseFor(partition.id()).setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
      }
      Thread.sleep(Math.min(maxWait.toMillis(), BUCKET_BACKOFF_MS));
    }
  }

  private Errors unavailableError(PartitionId id) {
    ServingCluster cluster = call.broker().cluster();
    return cluster.canResolve(view -> view.topic(id.topicId()).isPresent())
            && cluster.view().topic(id.topicId()).isEmpty()
        ? Errors.UNKNOWN_TOPIC_ID
        : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** Writes one batch for each run of consecutive offsets with the same delivery count. */
  private void putRecords(List<QueueEvent> events, PartitionData response) {
    List<ByteBuffer> batches = new ArrayList<>();
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (int i = 0; i < events.size(); i++) {
      StoredRecord record = events.get(i).record();
      int deliveries = events.get(i).range().deliveries();
      long baseOffset =
          record.offset()
              - builder.append(
                  record.timestampMs(), record.key(), record.value(), record.headers());
      QueueEvent next = i + 1 < events.size() ? events.get(i + 1) : null;
      if (next == null
          || next.offset() != record.offset() + 1
          || next.range().deliveries() != deliveries) {
        // the CRC does not cover the base offset
        batches.add(builder.build().putLong(0, baseOffset));
        response
            .acquiredRecords()
            .add(
                new AcquiredRecords()
                    .setFirstOffset(baseOffset)
                    .setLastOffset(record.offset())
                    .setDeliveryCount((short) Math.min(deliveries, Short.MAX_VALUE)));
      }
    }
    ByteBuffer records =
        ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
    batches.forEach(records::put);
    call.budget().addLeasedBytes(records.capacity());
    Records.put(records.flip(), response);
  }

  private PartitionData responseFor(PartitionId id) {
    return responses.computeIfAbsent(
        id,
        _ -> {
          PartitionData response = new PartitionData().setPartitionIndex(id.partition());
          response.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
          Records.put(ByteBuffer.allocate(0), response);
          return response;
        });
  }

  private int leaseMs() {
    return queue == null ? 0 : queue.queue().settings().effectiveLeaseMs();
  }

  /** Kafka's own grouping of the partitions takes quadratic time. */
  private Map<UUID, List<PartitionData>> responsesByTopic() {
    Map<UUID, List<PartitionData>> byTopic = new LinkedHashMap<>();
    responses.forEach(
        (id, data) -> byTopic.computeIfAbsent(id.topicId(), _ -> new ArrayList<>()).add(data));
    return byTopic;
  }

  private ShareFetchResponse fetchResponse() {
    var response = ShareFetchResponse.of(error, 0, new LinkedHashMap<>(), List.of(), leaseMs());
    for (var topic : responsesByTopic().entrySet()) {
      var result = new ShareFetchableTopicResponse().setTopicId(toKafkaUuid(topic.getKey()));
      response.data().responses().add(result.setPartitions(topic.getValue()));
    }
    return response;
  }

  private ShareAcknowledgeResponse acknowledgeResponse() {
    var response =
        new ShareAcknowledgeResponseData()
            .setErrorCode(error.code())
            .setAcquisitionLockTimeoutMs(leaseMs());
    for (var topic : responsesByTopic().entrySet()) {
      var result = new ShareAcknowledgeTopicResponse().setTopicId(toKafkaUuid(topic.getKey()));
      for (PartitionData data : topic.getValue()) {
        var partition =
            new ShareAcknowledgeResponseData.PartitionData()
                .setPartitionIndex(data.partitionIndex())
                .setErrorCode(data.acknowledgeErrorCode());
        partition.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
        result.partitions().add(partition);
      }
      response.responses().add(result);
    }
    return new ShareAcknowledgeResponse(response);
  }
}
