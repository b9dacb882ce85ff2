package io.ottla.service.queue;

import static io.ottla.state.queue.QueueCommand.AckAndTake.WORKER_TAG_MASK;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.security.authorization.Owner;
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
 * The lease token that HTTP workers use to acknowledge events. It lists the offsets delivered in
 * one response, so it cannot acknowledge an event that the worker never received. Immutable.
 *
 * <pre>{@code
 * long partitionHash | long id | ranges × (long firstOffset | short count)
 * }</pre>
 *
 * <p>The fields are big-endian, and the token is encoded as base64url.
 *
 * @param partitionHash identifies the queue and the partition
 * @param ranges maps the first offset of each range to its exclusive end; must not be modified
 */
public record Lease(long partitionHash, long id, NavigableMap<Long, Long> ranges) {
  /** Maximum number of events in one response. */
  public static final int MAX_EVENTS = 1000;

  private static final int HEADER_BYTES = 2 * Long.BYTES;
  private static final int RANGE_BYTES = Long.BYTES + Short.BYTES;

  /** Returns a random, non-zero lease id. */
  public static long randomId() {
    return ThreadLocalRandom.current().nextLong() | 1;
  }

  /**
   * Derives a lease id from the identity of a request, so that every retry gets the same lease.
   * Requests of different owners get different leases.
   */
  public static long idForRequest(Owner owner, String requestIdentity) {
    return UUID.nameUUIDFromBytes((owner.id() + "\n" + requestIdentity).getBytes(UTF_8))
        .getLeastSignificantBits();
  }

  /** Replaces some bits of a lease id with a hash of the worker's name. The result is not zero. */
  public static long taggedId(long id, Owner owner, String worker) {
    long tag = 1 + Long.remainderUnsigned(idForRequest(owner, worker), WORKER_TAG_MASK);
    return (id & ~WORKER_TAG_MASK) | tag;
  }

  /** Returns the hash that identifies a queue partition in a lease token. */
  public static long partitionHashOf(QueueKey key) {
    return key.sourceId() + key.topicId().getLeastSignificantBits() + key.partition();
  }

  /**
   * Encodes a lease token.
   *
   * @param events at least one event, all from the same partition and in offset order
   */
  public static String encode(long id, List<QueueEvent> events) {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + events.size() * RANGE_BYTES);
    out.putLong(partitionHashOf(events.getFirst().partition().key())).putLong(id);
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

  /** Parses a lease token. Returns empty if it is malformed. */
  public static Optional<Lease> parse(String token) {
    try {
      ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(token));
      Lease lease = new Lease(in.getLong(), in.getLong(), new TreeMap<>());
      do {
        long firstOffset = in.getLong();
        int count = in.getShort();
        if (firstOffset < 0 || firstOffset + count <= firstOffset || count > MAX_EVENTS) {
          return Optional.empty();
        }
        lease.ranges.put(firstOffset, firstOffset + count);
      } while (in.hasRemaining());
      return Optional.of(lease);
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }
}
