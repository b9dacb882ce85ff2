package io.ottla.service.consumer.stream;

import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.consumer.poll.TopicTailer;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import java.time.Duration;
import java.util.OptionalLong;

/** A stream of the events of all partitions of a topic, without a consumer. */
final class TopicStream implements EventStream {
  private final TopicTailer tailer;
  private final StreamLinger linger;
  private long lastChunkNanos;

  /** Whether the last chunk had events, and contained all that were available. */
  private boolean shouldLinger;

  TopicStream(TopicTailer tailer, StreamLinger linger) {
    this.tailer = tailer;
    this.linger = linger;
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
    // A topic stream commits no offsets, so it does not need the read progress.
  }

  @Override
  public Chunk next(Duration maxWait) throws InterruptedException {
    if (shouldLinger) {
      linger.await(lastChunkNanos);
    }
    TopicEvents events;
    try {
      events = tailer.next(maxWait);
    } catch (ServiceException e) {
      if (!e.code().retriable()) {
        throw e;
      }
      tailer.backOff();
      return Chunk.empty(new FixedIds(new byte[0]));
    }
    shouldLinger = !events.records().isEmpty() && !events.isFull();
    if (!events.records().isEmpty()) {
      lastChunkNanos = System.nanoTime();
      linger.recordChunk(lastChunkNanos);
    }
    return new Chunk(events.records(), events.ids(), events.skipped(), events.scan().errors());
  }

  @Override
  public boolean isComplete() {
    return tailer.isComplete();
  }

  @Override
  public void cancel() {
    tailer.cancel();
  }

  @Override
  public void close() {
    tailer.close();
  }
}
