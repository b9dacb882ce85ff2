package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollResolver.ResolvedPoll;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.reader.BatchReader;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Returns a consumer's next events, creating the consumer if necessary. Supports long polling. A
 * poll is safe to repeat, because it starts only where the client has confirmed. Thread-safe.
 */
public final class PollEvents {
  /** The session timeout of a consumer whose request does not specify one. */
  public static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(45);

  private final PollResolver pollResolver;
  private final GroupCoordinators coordinators;
  private final BatchReader batchReader;
  private final Histogram latencyNanos;

  public PollEvents(
      TopicResolver resolver, GroupCoordinators coordinators, BatchReader batchReader) {
    this(resolver, coordinators, batchReader, Histogram.ofNanos());
  }

  private PollEvents(
      TopicResolver resolver,
      GroupCoordinators coordinators,
      BatchReader batchReader,
      Histogram latencyNanos) {
    this.latencyNanos = latencyNanos;
    this.pollResolver = new PollResolver(resolver, coordinators);
    this.coordinators = coordinators;
    this.batchReader = batchReader;
  }

  /**
   * Returns a view of this service that resolves and authorizes topics through another resolver.
   * All other state is shared.
   */
  public PollEvents withResolver(TopicResolver resolver) {
    return new PollEvents(resolver, coordinators, batchReader, latencyNanos);
  }

  /**
   * Returns the histogram of poll latency in nanoseconds, excluding time spent waiting for events.
   */
  public Histogram latencyNanos() {
    return latencyNanos;
  }

  /**
   * Polls for events, blocking up to the request's maximum wait if there are none. If the client
   * disconnects, the wait ends, the consumer's position is unchanged, and its session timeout runs
   * from that moment.
   */
  public PollResult poll(PollRequest request, WaitingClient client) {
    return pollResolver.withConsumer(request, resolved -> poll(resolved, request, client));
  }

  /**
   * Polls, and retries if the coordinator changes before delivery. A poll that has already waited
   * for events fails instead, because a retry could supersede a newer poll of the same consumer.
   */
  private PollResult poll(ResolvedPoll resolved, PollRequest request, WaitingClient client) {
    AtomicBoolean hasWaited = new AtomicBoolean();
    WaitingClient trackingClient =
        callback -> {
          hasWaited.set(true);
          client.onDisconnect(callback);
        };
    return LeaderRetry.callAcrossCoordinators(
        resolved.consumerRef().cluster(),
        () -> pollOnce(resolved, request, trackingClient),
        () -> !hasWaited.get());
  }

  private PollResult pollOnce(ResolvedPoll resolved, PollRequest request, WaitingClient client) {
    long startNanos = System.nanoTime();
    ConsumerRef consumerRef = resolved.consumerRef();
    CoordinatorRuntime runtime =
        coordinators.runtimeFor(consumerRef.cluster(), consumerRef.consumer().group());
    MemberPoll poll =
        MemberPoll.begin(consumerRef, runtime, batchReader, resolved.poll(), request.limits());
    Duration maxWait = request.limits().maxWait();
    long waitedNanos = 0;
    try (poll) {
      poll.excludePaused(request.paused());
      if (!poll.fetchPaced() && !maxWait.isZero()) {
        client.onDisconnect(poll::abandon);
        long waitStartNanos = System.nanoTime();
        poll.await(maxWait);
        waitedNanos = System.nanoTime() - waitStartNanos;
      }
      if (!poll.hasResult()) {
        poll.checkAllTopicsDeleted();
      }
      return poll.deliver().result();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    } finally {
      latencyNanos.addSince(startNanos + waitedNanos);
    }
  }
}
