package io.ottla.service.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A lease as workers know it over HTTP. It names the offsets that one answer had, so it can finish
 * no event that nobody has seen. Immutable.
 *
 * <pre>{@code
 * long place | long id | ranges × (long first | short count)        big-endian, as base64url
 * }</pre>
 *
 * @param place stands for the queue and the partition
 * @param ranges the first offset of each range, with the offset behind it; never changed
 */
public record Lease(long place, long id, NavigableMap<Long, Long> ranges) {
  /** The most events of one answer. */
  public static final int MOST_EVENTS = 1000;

  private static final int HEAD_BYTES = 2 * Long.BYTES;
  private static final int RANGE_BYTES = Long.BYTES + Short.BYTES;

  /** Returns the id of a new lease, which is never 0. */
  public static long random() {
    return ThreadLocalRandom.current().nextLong() | 1;
  }

  /** Returns the id of the lease that each repetition of a request gets. */
  public static long of(String request) {
    return UUID.nameUUIDFromBytes(request.getBytes(UTF_8)).getLeastSignificantBits();
  }

  public static long placeOf(QueueKey key) {
    return key.sourceId() + key.topicId().getLeastSignificantBits() + key.partition();
  }

  /** Returns the text of a lease for events of one partition, in the order of their offsets. */
  public static String text(long id, List<QueueEvent> events) {
    ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + events.size() * RANGE_BYTES);
    out.putLong(placeOf(events.getFirst().partition().key())).putLong(id);
    int from = 0;
    for (int to = 1; to <= events.size(); to++) {
      if (to == events.size() || events.get(to).offset() != events.get(to - 1).offset() + 1) {
        out.putLong(events.get(from).offset()).putShort((short) (to - from));
        from = to;
      }
    }
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Arrays.copyOf(out.array(), out.position()));
  }

  /** Reads a lease; empty if the text is none. */
  public static Optional<Lease> parse(String text) {
    try {
      ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
      Lease lease = new Lease(in.getLong(), in.getLong(), new TreeMap<>());
      do {
        long first = in.getLong();
        int count = in.getShort();
        if (first < 0 || first + count <= first || count > MOST_EVENTS) {
          return Optional.empty();
        }
        lease.ranges.put(first, first + count);
      } while (in.hasRemaining());
      return Optional.of(lease);
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }
}
