package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32;

/**
 * A topic of three partitions that keeps what it is given, as copies. Commits are let through by a
 * gate, and may be refused.
 */
final class FakeStream implements ProduceStream {
  static final String TOO_LARGE_KEY = "too large";

  /** The values that were committed, in order; a tombstone is an empty string. */
  final List<String> values = new CopyOnWriteArrayList<>();

  final List<String> keys = new CopyOnWriteArrayList<>();
  final List<Long> lines = new CopyOnWriteArrayList<>();
  final List<Integer> pieces = new CopyOnWriteArrayList<>();
  final Semaphore gate = new Semaphore(1 << 20);
  final CRC32 checksum = new CRC32();
  boolean keeps = true;
  volatile long count;
  volatile boolean finished;
  volatile ServiceError refusal;
  volatile long refusesFrom = Long.MAX_VALUE;
  volatile StreamRequest request;
  private final SortedMap<Integer, CommittedRange> extents = new TreeMap<>();

  ServiceResult<ProduceStream> open(StreamRequest asked) {
    request = asked;
    return asked.topic().equals("none")
        ? ServiceResult.rejected(
            ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, "there is no topic none").notAppended())
        : ServiceResult.ok(this);
  }

  @Override
  public ServiceError validate(Event event) {
    return event.key() != null && text(event.key()).equals(TOO_LARGE_KEY)
        ? ServiceError.of(ErrorCode.RECORD_TOO_LARGE, "too large").notAppended()
        : null;
  }

  @Override
  public Optional<ServiceError> append(List<NumberedEvent> events) {
    gate.acquireUninterruptibly();
    long before = count;
    if (before + events.size() > refusesFrom) {
      return Optional.of(refusal);
    }
    pieces.add(events.size());
    List<String> newValues = new ArrayList<>();
    List<String> newKeys = new ArrayList<>();
    List<Long> newLines = new ArrayList<>();
    for (NumberedEvent event : events) {
      ByteBuffer value = event.event().value();
      if (keeps) {
        newValues.add(value == null ? "" : text(value));
        newKeys.add(event.event().key() == null ? "" : text(event.event().key()));
        newLines.add(event.line());
      }
      if (value != null) {
        checksum.update(value.duplicate());
      }
      int partition = (int) (event.line() % 3);
      long offset = extents.containsKey(partition) ? extents.get(partition).last() + 1 : 0;
      extents.merge(
          partition,
          new CommittedRange(offset, offset, 1),
          (extent, one) -> new CommittedRange(extent.first(), one.last(), extent.count() + 1));
    }
    values.addAll(newValues);
    keys.addAll(newKeys);
    lines.addAll(newLines);
    count = before + events.size();
    return Optional.empty();
  }

  @Override
  public Optional<ServiceError> finish() {
    finished = true;
    return Optional.empty();
  }

  @Override
  public Progress progress() {
    return new Progress(count, new TreeMap<>(extents));
  }

  private static String text(ByteBuffer bytes) {
    return UTF_8.decode(bytes.duplicate()).toString();
  }
}
