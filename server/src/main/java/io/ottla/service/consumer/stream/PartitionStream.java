package io.ottla.service.consumer.stream;

import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.PartitionCursor;
import io.ottla.service.fetch.PartitionTailer;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * A stream of one partition's events, without a consumer. If its position no longer exists, it
 * reports that and continues, because a browser cannot change the id with which it reconnects.
 */
final class PartitionStream implements EventStream {
  private final PartitionTailer tailer;
  private final NamedPartition partition;
  private final boolean isResumed;
  private final StreamLinger linger;
  private long lastChunkNanos = System.nanoTime();

  /**
   * Whether the last non-empty chunk contained all available events. A lagging client gains nothing
   * from lingering.
   */
  private boolean shouldLinger;

  private Chunk emptyChunk = Chunk.empty(new FixedIds(new byte[0]));

  /** A position in a deleted topic that is yet to be reported as skipped. */
  private OptionalLong lostOffset = OptionalLong.empty();

  private volatile boolean cancelled;

  PartitionStream(PartitionTailer tailer, FetchRequest request, StreamLinger linger) {
    this.tailer = tailer;
    this.partition = new NamedPartition(request.topic(), request.partition());
    this.isResumed = request.cursor().isPresent();
    this.linger = linger;
    if (isResumed && !request.cursor().get().topicId().equals(tailer.topicId())) {
      lostOffset = tailer.restart();
    }
  }

  /** Uses a {@link PartitionCursor} as the id of each position. */
  private record CursorIds(PartitionCursor first) implements EventIds {
    @Override
    public byte[] start() {
      return first.encode();
    }

    @Override
    public byte[] after(int index, long nextOffset) {
      return first.at(nextOffset).encode();
    }
  }

  @Override
  public String cluster() {
    return tailer.cluster();
  }

  @Override
  public OptionalLong consumerId() {
    return OptionalLong.empty();
  }

  @Override
  public void attachReader(StreamReader reader) {
    // A partition stream commits no offsets, so it does not need the read progress.
  }

  @Override
  public Chunk next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    if (shouldLinger) {
      linger.await(lastChunkNanos);
    }
    while (true) {
      Duration remaining = maxWait.minusNanos(System.nanoTime() - startNanos);
      try {
        if (lostOffset.isPresent()) {
          // The result only tells where the stream starts again.
          return skipTo(tailer.next(Duration.ZERO).startOffset());
        }
        return toChunk(tailer.next(remaining));
      } catch (ServiceException e) {
        for (ErrorDetail detail : e.error().attributes()) {
          if (detail instanceof ErrorDetail.StartOffset(long startOffset)) {
            return skipTo(startOffset);
          }
          if (isResumed && detail instanceof ErrorDetail.EndOffset(long endOffset)) {
            return skipTo(endOffset);
          }
        }
        if (!e.code().retriable()) {
          throw e;
        }
        if (cancelled || !remaining.isPositive()) {
          return emptyChunk;
        }
        tailer.backOff();
      }
    }
  }

  private Chunk skipTo(long offset) {
    long previousOffset = tailer.seek(offset);
    var skipped = new PollResult.Skipped(partition, lostOffset.orElse(previousOffset), offset);
    lostOffset = OptionalLong.empty();
    emptyChunk = Chunk.empty(new FixedIds(tailer.cursorAt(offset).encode()));
    return new Chunk(List.of(), emptyChunk.ids(), List.of(skipped), 0);
  }

  private Chunk toChunk(FetchResult result) {
    long startOffset = result.runs().isEmpty() ? result.nextOffset() : result.startOffset();
    EventIds ids = new CursorIds(result.cursor().at(startOffset));
    emptyChunk = Chunk.empty(new FixedIds(ids.after(0, result.nextOffset())));
    if (result.runs().isEmpty()) {
      return new Chunk(List.of(), emptyChunk.ids(), List.of(), result.scan().errors());
    }
    shouldLinger = result.nextOffset() >= result.offsets().lastStableOffset();
    lastChunkNanos = System.nanoTime();
    linger.recordChunk(lastChunkNanos);
    return new Chunk(
        List.of(new PartitionRecords(result.topic(), result.partition(), result.runs())),
        ids,
        List.of(),
        result.scan().errors());
  }

  @Override
  public boolean isComplete() {
    return tailer.isComplete();
  }

  @Override
  public void cancel() {
    cancelled = true;
    tailer.cancel();
  }

  @Override
  public void close() {
    tailer.close();
  }
}
