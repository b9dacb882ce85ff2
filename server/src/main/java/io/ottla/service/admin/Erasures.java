package io.ottla.service.admin;

import io.ottla.cluster.api.EndOffsets;
import io.ottla.cluster.api.ErasureStatus;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TextKeys;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.ResolvedTopic;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.queue.ErasedJobs;
import io.ottla.service.transaction.Outboxes;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.ErasureBound;
import io.ottla.state.metadata.ErasureBound.End;
import io.ottla.state.metadata.MetadataCommand.StartErasure;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueResult.CancelErasedResult;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.storage.record.KeyDigests;
import io.ottla.storage.segment.LeaderEpochCache.EpochEndOffset;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Starts erasures by key, and reports their status. The leaders of the partitions carry them out in
 * the background. Runs on the controller. Thread-safe.
 */
public final class Erasures {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Deployment deployment;
  private final TopicResolver resolver;

  /** Creates a service that is restricted to the topics that the resolver permits. */
  public Erasures(Deployment deployment, TopicResolver resolver) {
    this.deployment = deployment;
    this.resolver = resolver;
  }

  /**
   * A request to erase the events of some keys.
   *
   * @param keys from 1 to {@link Erasure#MAX_KEYS} keys, as they are stored
   * @param hasPlainTextKey whether a key was given as text that no schema can have encoded
   * @param consent must allow the cancellation of the keys' unfinished jobs, if there are any
   */
  public record ErasureRequest(
      Optional<String> cluster,
      String topic,
      List<byte[]> keys,
      boolean hasPlainTextKey,
      Consent consent) {
    boolean mayCancelJobs() {
      return !(consent instanceof Consent.Default);
    }
  }

  /**
   * Starts an erasure, which covers every event of the keys that was acknowledged before this call.
   * Blocks until it is durable.
   *
   * <p>Errors include {@code DATA_LOSS_NOT_ALLOWED} and {@code TOO_MANY_ERASURES}. After {@code
   * NOT_COMMITTED} it may have started. After any error of a forced request, jobs may have been
   * cancelled. A retry is harmless.
   */
  public ErasureStatus start(ErasureRequest request) {
    var audit =
        AuditedOperation.begin(OperationType.TOPIC_ERASE, request.topic())
            .in(request.cluster())
            .with("keys", request.keys().size())
            .with("force", Optional.of(true).filter(_ -> request.mayCancelJobs()));
    return audit.call(() -> start(request, audit));
  }

  private ResolvedTopic resolve(Optional<String> cluster, String topic) {
    TopicRules.validateName(topic);
    return deployment.resolveTopic(
        Optional.of(resolver.topic(cluster, topic).cluster().name()), topic);
  }

  private ErasureStatus start(ErasureRequest request, AuditedOperation audit) {
    ResolvedTopic found = resolve(request.cluster(), request.topic());
    Cluster cluster = found.cluster();
    Topic topic = found.topic();
    audit.in(cluster.name());
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    if (request.hasPlainTextKey()) {
      TextKeys.validate(cluster, topic, "keys");
    }
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    if (!Outboxes.of(cluster).awaitDelivery(cluster.clock().millis(), deadlineNanos)) {
      throw ServiceError.of(
              ErrorCode.NO_LEADER,
              "nothing was erased, because committed transactions may not have reached their"
                  + " partitions: every data group needs a leader")
          .retrySoon()
          .exception();
    }
    ErasureBound bound = LeaderRetry.call(cluster, () -> findBound(cluster, topic));
    StartErasure command = removeJobs(cluster, topic, request, bound, audit);
    audit.with("id", command.id());
    if (cluster.submit(command, TIMEOUT) instanceof MetadataResult.TopicUnknown) {
      throw Topics.deletedConcurrently(topic);
    }
    return describe(cluster, topic, command.id().toString());
  }

  private static ErasureBound findBound(Cluster cluster, Topic topic) {
    Map<Integer, PartSequence> lastParts = Outboxes.of(cluster).lastParts();
    List<EpochEndOffset> partitions = EndOffsets.withEpochs(cluster, topic);
    SortedMap<Integer, End> outboxEnds = new TreeMap<>();
    lastParts.forEach((group, last) ->
        outboxEnds.put(group, new End(last.index() + 1, Math.toIntExact(last.term()))));
    return new ErasureBound(
        partitions.stream().map(end -> new End(end.endOffset(), end.epoch())).toList(), outboxEnds);
  }

  /**
   * Checks or cancels the jobs of the keys, and returns the command that starts the erasure. This
   * precedes it, because the jobs could no longer be counted once their events are gone.
   */
  private static StartErasure removeJobs(
      Cluster cluster,
      Topic topic,
      ErasureRequest request,
      ErasureBound bound,
      AuditedOperation audit) {
    KeyDigests keys = KeyDigests.of(topic.id(), request.keys());
    // Among many binary keys, such as UUIDs, some are text by chance.
    List<Integer> schemaIds =
        request.keys().stream()
            .map(key -> ValueDecoder.encodingOf(cluster.schemas(), ByteBuffer.wrap(key)))
            .flatMap(
                id -> Stream.of(id, id == ValueDecoder.BINARY_KEY ? ValueDecoder.TEXT_KEY : id))
            .distinct()
            .toList();
    Optional<List<Integer>> positions =
        Optional.of(keys.positionsIn(request.keys()))
            .filter(_ -> cluster.featureLevel() >= FeatureLevel.V2_0);
    LongFunction<StartErasure> command =
        cancelled ->
            new StartErasure(
                UUID.randomUUID(), topic.id(), keys, schemaIds, bound, cancelled, positions);
    var jobs = new ErasedJobs(cluster, topic, keys, bound.offsets());
    cluster.checkLimits(command.apply(0));
    new Preflight(
            cluster.name(),
            "erase the events of %s from topic %s"
                .formatted(new Consequence.Count(keys.size(), "key"), topic.name()))
        .guard(jobs::find)
        .note(() -> KeyMatches.find(cluster, topic, request.keys()))
        .require(request.consent());
    CancelErasedResult result = request.mayCancelJobs() ? jobs.cancel() : CancelErasedResult.NONE;
    // No take delivers the remaining jobs once the erasure has started.
    long cancelled = result.cancelled() + result.remaining();
    audit.with("cancelled_jobs", cancelled);
    return command.apply(cancelled);
  }

  /** Returns one erasure of a topic, or fails with {@code ERASURE_NOT_FOUND}. Blocks. */
  public ErasureStatus describe(Optional<String> cluster, String topic, String id) {
    ResolvedTopic found = resolve(cluster, topic);
    return describe(found.cluster(), found.topic(), id);
  }

  private static ErasureStatus describe(Cluster cluster, Topic topic, String id) {
    return erasuresOf(cluster, topic)
        .filter(erasure -> erasure.id().toString().equals(id))
        .findAny()
        .map(erasure -> statusOf(cluster, erasure))
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.ERASURE_NOT_FOUND,
                "topic %s has no erasure %s: it may have expired after its completion"
                    .formatted(topic.name(), ServiceError.abbreviate(id))));
  }

  /** Returns the erasures of all topics that have had this topic's name, newest first. Blocks. */
  public Page<ErasureStatus> list(Optional<String> cluster, String topic, PageRequest page) {
    ResolvedTopic found = resolve(cluster, topic);
    return page.select(erasuresOf(found.cluster(), found.topic()), Erasures::pageKeyOf)
        .map(erasure -> statusOf(found.cluster(), erasure));
  }

  private static String pageKeyOf(Erasure erasure) {
    return PageRequest.keyOf(
        PageRequest.descending(erasure.requestedAtMs()), erasure.id().toString());
  }

  private static Stream<Erasure> erasuresOf(Cluster cluster, Topic topic) {
    return cluster.view().erasures().all().stream()
        .filter(erasure -> erasure.topic().equals(topic.name()));
  }

  /** The leaders drop their progress when an erasure is completed, which may happen meanwhile. */
  private static ErasureStatus statusOf(Cluster cluster, Erasure erasure) {
    if (erasure.mayBeUndone(cluster.rollbacks())) { // The controller is about to reopen it.
      return ErasureStatus.of(cluster, erasure.reopened(cluster.clock().millis()));
    }
    ErasureStatus status = ErasureStatus.of(cluster, erasure);
    Erasure latest = cluster.view().erasures().find(erasure.id()).orElse(erasure);
    return latest.isRunning() ? status : ErasureStatus.of(cluster, latest);
  }
}
