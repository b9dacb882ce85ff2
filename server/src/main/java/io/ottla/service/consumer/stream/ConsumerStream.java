package io.ottla.service.consumer.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.MemberPoll;
import io.ottla.service.consumer.poll.MemberPoll.PollDelivery;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollingConsumers.Polling;
import io.ottla.service.consumer.stream.EventStream.StreamPart;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.PollStatus;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A stream of a consumer's events. The stream is a member of the consumer's group that polls
 * repeatedly by itself.
 *
 * <p>Always true: the events of {@link #next} follow directly on those that it gave before, unless
 * a seek moved the positions. This also holds over a change of the coordinator, as each later poll
 * begins at the last cursor. The member lives while {@code next} is called. A caller that stalls
 * between two calls loses its partitions like any silent member. A newer poll of the same consumer
 * ends the stream, and so does the deletion of a topic that the stream reads.
 */
final class ConsumerStream implements EventStream {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

  /**
   * The time within which a member is expected back. A browser reconnects a second after its stream
   * has ended.
   */
  private static final Duration RETURN_WITHIN = Duration.ofSeconds(5);

  /** The number of signs of life that a member gives within its session time-out. */
  private static final int SIGNS_OF_LIFE_PER_SESSION = 3;

  private final FoundConsumer found;
  private final CoordinatorRuntime runner;
  private final BatchReader batches;
  private final ReadLimits limits;
  private final Duration signOfLife;
  private final StreamCommits commits;
  private final StreamLinger pace;

  /** The time at which the last part with content was given. */
  private long givenNanos;

  /**
   * Says whether the last part with content had all available events. A reader that lags behind
   * need not wait for more.
   */
  private boolean mayGather;

  /** The pending release of partitions, which the next poll carries out; null if there is none. */
  private @Nullable LettingGo lettingGo;

  /** The cursor after the last part. A reader that asks for the next part has the last one. */
  private Optional<Cursor> reached;

  /**
   * Says whether the reader was given anything, by this stream or before it came with its cursor.
   */
  private boolean hasGiven;

  private volatile MemberPoll poll;
  private volatile boolean ended;

  /**
   * A demand that the member release partitions.
   *
   * @param sentThen the last cursor that the reader had been sent at that time
   */
  private record LettingGo(long toldAtNanos, Optional<StreamCommits.SentCursor> sentThen) {}

  private ConsumerStream(
      Polling polling,
      CoordinatorRuntime runner,
      BatchReader batches,
      ReadLimits limits,
      StreamLinger pace,
      MemberPoll begun) {
    var settings = StreamCommits.CommitSettings.of(begun.subscription(), polling.poll());
    this.found = polling.found();
    this.runner = runner;
    this.batches = batches;
    this.limits = limits;
    this.pace = pace;
    this.givenNanos = System.nanoTime();
    this.signOfLife = settings.sessionTimeout().dividedBy(SIGNS_OF_LIFE_PER_SESSION);
    this.commits = new StreamCommits(found, runner, settings);
    this.reached = polling.poll().cursor();
    this.hasGiven = reached.isPresent();
    this.poll = begun;
  }

  /** Opens a stream by beginning its first poll. */
  static ServiceResult<ConsumerStream> open(
      Polling polling,
      CoordinatorRuntime runner,
      BatchReader batches,
      ReadLimits limits,
      StreamLinger pace) {
    GroupRequest.Poll asked = polling.poll();
    GroupRequest.Poll first =
        poll(polling.found(), asked.topics(), asked.initialSubscription(), asked.cursor());
    return MemberPoll.begin(polling.found(), runner, batches, first, limits)
        .then(
            begun -> {
              begun.register();
              return ServiceResult.ok(
                  new ConsumerStream(polling, runner, batches, limits, pace, begun));
            });
  }

  @Override
  public OptionalLong consumerId() {
    return OptionalLong.of(found.consumer().id());
  }

  @Override
  public void readBy(StreamReader reader) {
    commits.readBy(reader);
  }

  @Override
  public ServiceResult<StreamPart> next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    noteSent();
    if (mayGather) {
      pace.await(givenNanos);
    }
    while (true) {
      Duration left = maxWait.minusNanos(System.nanoTime() - startNanos);
      switch (step(left)) {
        case ServiceResult.Ok<PollDelivery>(PollDelivery given) -> {
          reached = Optional.of(given.delivered().cursor());
          PollResult result = given.result();
          StreamPart part = new StreamPart(result.records(), result.ids(), result.skipped());
          if (!part.isEmpty()) {
            hasGiven = true;
            mayGather = !given.isFull();
            givenNanos = System.nanoTime();
            pace.given(givenNanos);
          }
          if (!part.isEmpty() || ended || !left.isPositive()) {
            return ServiceResult.ok(part);
          }
          noteSent();
        }
        case ServiceResult.Rejected<PollDelivery>(ServiceError refusal) -> {
          if (!refusal.code().retriable() || refusal.requiresForwarding()) {
            return ServiceResult.rejected(refusal);
          }
          if (ended || !left.isPositive()) {
            return ServiceResult.ok(
                new StreamPart(List.of(), new FixedIds(reachedText()), List.of()));
          }
          poll.awaitOnce(RETRY_PAUSE);
        }
      }
    }
  }

  /**
   * Notes that the reader was sent everything up to the last cursor. As long as the reader was
   * given nothing, there is nothing to commit.
   */
  private void noteSent() {
    if (hasGiven) {
      reached.ifPresent(commits::sent);
    }
  }

  private byte[] reachedText() {
    return reached.map(cursor -> cursor.encode().getBytes(US_ASCII)).orElse(new byte[0]);
  }

  /** Looks for events once. If there are none, waits and looks again. */
  private ServiceResult<PollDelivery> step(Duration leftWait) throws InterruptedException {
    PollStatus standing = poll.standing();
    if (standing == PollStatus.SUPERSEDED) {
      return ServiceResult.rejected(
          ErrorCode.POLL_SUPERSEDED, "a newer request of the same consumer has begun");
    }
    if (standing == PollStatus.MEMBER_LEFT) {
      return poll.deliver(); // its refusal says why
    }
    Optional<ServiceError> deleted = poll.deletedUnderWay();
    if (deleted.isPresent()) {
      return ServiceResult.rejected(deleted.get());
    }
    boolean letsGo = lettingGo != null && untilLetGo().isZero();
    if (standing != PollStatus.CURRENT || letsGo || poll.hasUnstarted()) {
      Optional<ServiceError> refusal = pollAgain(standing == PollStatus.REPOSITIONED);
      if (refusal.isPresent()) {
        return ServiceResult.rejected(refusal.get());
      }
    }
    if (!poll.look() && !ended && leftWait.isPositive() && mayWait()) {
      poll.awaitOnce(
          shortest(shortest(leftWait, signOfLife), shortest(commits.untilDue(), untilLetGo())));
      poll.look();
    }
    ServiceResult<PollDelivery> answer = poll.deliver();
    if (answer instanceof ServiceResult.Ok<PollDelivery>(PollDelivery given)) {
      if (given.delivered().membership().revoking().isEmpty()) {
        lettingGo = null;
      } else if (lettingGo == null) {
        lettingGo = new LettingGo(System.nanoTime(), commits.sent());
      }
      commits.standsAt(given.delivered().membership());
      commits.commitIfDue();
      return answer;
    }
    // If the positions were moved meanwhile, the next step begins a new poll.
    return poll.standing() == PollStatus.REPOSITIONED ? step(leftWait) : answer;
  }

  /**
   * Returns whether there is nothing to do but wait. The standing is checked again, as a new poll
   * is not woken for changes before its registration. If partitions are to be released, the member
   * has to be told first.
   */
  private boolean mayWait() {
    boolean isToBeTold = poll.revokes() && lettingGo == null;
    return !isToBeTold && poll.standing() == PollStatus.CURRENT;
  }

  private Duration untilLetGo() {
    return lettingGo == null ? signOfLife : commits.untilLetGo(lettingGo.toldAtNanos());
  }

  /**
   * Begins another poll, for example after a change of the assignment, the coordinator or the
   * position. This poll also releases the partitions that the member has to give up.
   */
  private Optional<ServiceError> pollAgain(boolean wasMoved) {
    if (lettingGo != null) {
      commits.commitBeforeLettingGo(lettingGo.sentThen(), lettingGo.toldAtNanos());
      lettingGo = null;
    }
    Optional<Cursor> cursor = wasMoved ? Optional.empty() : reached;
    GroupRequest.Poll again = poll(found, List.of(), Optional.empty(), cursor);
    return switch (MemberPoll.begin(found, runner, batches, again, limits)) {
      case ServiceResult.Ok<MemberPoll>(MemberPoll begun) -> {
        MemberPoll before = poll;
        begun.register();
        poll = begun;
        before.close();
        yield Optional.empty();
      }
      case ServiceResult.Rejected<MemberPoll>(ServiceError refusal) -> Optional.of(refusal);
    };
  }

  /**
   * Creates a poll that commits nothing. {@link StreamCommits} makes the commits, and only for
   * events that the reader has.
   */
  private static GroupRequest.Poll poll(
      FoundConsumer found,
      List<String> topics,
      Optional<Subscription> ifNew,
      Optional<Cursor> cursor) {
    return new GroupRequest.Poll(
        found.consumer().group(),
        found.memberId(),
        topics,
        ifNew,
        Optional.of(false),
        0,
        cursor,
        0,
        MemberClient.UNKNOWN);
  }

  private static Duration shortest(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  @Override
  public void end() {
    ended = true;
    poll.wake();
  }

  /**
   * Closes the stream. The member is expected back soon. If it stays away, the others need not wait
   * for the end of its session time-out.
   */
  @Override
  public void close() {
    poll.close();
    poll.disconnected(RETURN_WITHIN);
  }
}
