package io.ottla.service.consumer.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.stream.EventStream.StreamPart;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.PartitionTail;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A stream of one partition's events, without a consumer. */
final class PartitionStream implements EventStream {
  private final PartitionTail tail;
  private final StreamLinger pace;
  private long givenNanos = System.nanoTime();

  /**
   * Says whether the last part with events had all available events. A reader that lags behind need
   * not wait for more.
   */
  private boolean mayGather;

  private StreamPart before = new StreamPart(List.of(), new FixedIds(new byte[0]), List.of());
  private boolean hasSaidBeyondEnd;
  private volatile boolean ended;

  PartitionStream(PartitionTail tail, StreamLinger pace) {
    this.tail = tail;
    this.pace = pace;
  }

  /** Names each place by the next offset, in decimal. */
  private record OffsetIds(long startOffset) implements EventIds {
    @Override
    public byte[] start() {
      return after(0, startOffset);
    }

    @Override
    public byte[] after(int index, long nextOffset) {
      return Long.toString(nextOffset).getBytes(US_ASCII);
    }
  }

  @Override
  public OptionalLong consumerId() {
    return OptionalLong.empty();
  }

  @Override
  public void readBy(StreamReader reader) {
    // Nothing is committed.
  }

  @Override
  public ServiceResult<StreamPart> next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    if (mayGather) {
      pace.await(givenNanos);
    }
    while (true) {
      Duration left = maxWait.minusNanos(System.nanoTime() - startNanos);
      switch (tail.next(left)) {
        case ServiceResult.Ok<FetchResult>(FetchResult result) -> {
          return ServiceResult.ok(part(result));
        }
        case ServiceResult.Rejected<FetchResult>(ServiceError refusal) -> {
          if (!refusal.code().retriable()) {
            return ServiceResult.rejected(refusal);
          }
          if (ended || !left.isPositive()) {
            return ServiceResult.ok(before);
          }
          tail.pause();
        }
      }
    }
  }

  private StreamPart part(FetchResult result) {
    long at = result.runs().isEmpty() ? result.nextOffset() : result.startOffset();
    OffsetIds ids = new OffsetIds(at);
    before = new StreamPart(List.of(), new FixedIds(ids.after(0, result.nextOffset())), List.of());
    var partition = new PollResult.NamedPartition(result.topic(), result.partition());
    if (result.runs().isEmpty()) {
      boolean isNews = result.isBeyondEnd() && !hasSaidBeyondEnd;
      hasSaidBeyondEnd = result.isBeyondEnd();
      return isNews
          ? new StreamPart(
              List.of(),
              before.ids(),
              List.of(),
              Optional.of(new BeyondEnd(partition, result.startOffset(), result.endOffset())))
          : before;
    }
    mayGather = result.nextOffset() >= result.endOffset();
    givenNanos = System.nanoTime();
    pace.given(givenNanos);
    return new StreamPart(List.of(new PartitionRecords(partition, result.runs())), ids, List.of());
  }

  @Override
  public boolean isWhole() {
    return tail.isWhole();
  }

  @Override
  public void end() {
    ended = true;
    tail.end();
  }

  @Override
  public void close() {
    tail.close();
  }
}
