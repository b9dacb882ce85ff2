package io.ottla.state.group.classic;

import io.ottla.state.group.model.TopicLists;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The bytes that a classic member sends to the group leader for one protocol. A consumer's bytes
 * begin with its topics, which are kept apart so that members can share them:
 *
 * <pre>{@code
 * short version | int count | count × (short nameBytes, name) | user data, owned partitions, …
 * }</pre>
 *
 * <p>Invariant: {@link #toBytes} returns exactly the bytes that were given to {@link #of}.
 * Immutable; the contents and positions of its buffers must not be modified.
 *
 * @param topics the subscribed topics, sorted and distinct; empty if the member is not a consumer
 * @param rest the bytes without the count and the names, or all bytes if {@code order} is absent
 * @param order for each name that was cut out, its index in {@code topics} as an unsigned short.
 *     Has no bytes if the names were in that order, as most clients send them
 * @param sizeBytes the size of the original bytes
 */
public record ProtocolMetadata(
    List<String> topics, ByteBuffer rest, Optional<ByteBuffer> order, int sizeBytes) {
  /** No bytes and no topics. */
  static final ProtocolMetadata NONE = of(ByteBuffer.allocate(0), List.of());

  private static final int VERSION_BYTES = Short.BYTES;

  /**
   * Cuts the topics out of the bytes, if they are where a consumer puts them.
   *
   * @param topics the subscribed topics, in the order of the bytes
   */
  public static ProtocolMetadata of(ByteBuffer bytes, List<String> topics) {
    List<String> sorted = TopicLists.sorted(topics);
    ByteBuffer names = encodeNames(topics);
    int restBytes = bytes.remaining() - names.remaining();
    if (topics.isEmpty()
        || sorted.size() > Character.MAX_VALUE
        || restBytes < VERSION_BYTES
        || !bytes.slice(bytes.position() + VERSION_BYTES, names.remaining()).equals(names)) {
      return new ProtocolMetadata(sorted, bytes, Optional.empty(), bytes.remaining());
    }
    ByteBuffer rest = ByteBuffer.allocate(restBytes);
    rest.put(bytes.slice(bytes.position(), VERSION_BYTES));
    rest.put(bytes.slice(bytes.limit() - rest.remaining(), rest.remaining()));
    ByteBuffer order = ByteBuffer.allocate(topics.equals(sorted) ? 0 : Short.BYTES * topics.size());
    for (int i = 0; order.hasRemaining(); i++) {
      order.putChar((char) Collections.binarySearch(sorted, topics.get(i)));
    }
    return new ProtocolMetadata(sorted, rest.flip(), Optional.of(order.flip()), bytes.remaining());
  }

  private static ByteBuffer encodeNames(List<String> topics) {
    List<byte[]> names =
        topics.stream().map(name -> name.getBytes(StandardCharsets.UTF_8)).toList();
    int sizeBytes =
        Integer.BYTES + names.stream().mapToInt(name -> Short.BYTES + name.length).sum();
    ByteBuffer out = ByteBuffer.allocate(sizeBytes).putInt(names.size());
    names.forEach(name -> out.putShort((short) name.length).put(name));
    return out.flip();
  }

  /** Returns a new array with the original bytes. */
  public byte[] toBytes() {
    ByteBuffer out = ByteBuffer.allocate(sizeBytes);
    ByteBuffer in = rest.duplicate();
    order.ifPresent(indexes -> out.putShort(in.getShort()).put(encodeNames(topicsIn(indexes))));
    return out.put(in).array();
  }

  private List<String> topicsIn(ByteBuffer indexes) {
    return indexes.hasRemaining()
        ? indexes.asCharBuffer().chars().mapToObj(topics::get).toList()
        : topics;
  }

  /** Returns a copy that uses the set's instance of its list of topics. */
  ProtocolMetadata sharedThrough(TopicLists lists) {
    return new ProtocolMetadata(lists.share(topics), rest, order, sizeBytes);
  }

  /** Returns a copy whose bytes do not depend on its list of topics. */
  ProtocolMetadata uncut() {
    return new ProtocolMetadata(topics, ByteBuffer.wrap(toBytes()), Optional.empty(), sizeBytes);
  }

  /** Returns the size of the bytes that members cannot share. */
  int unsharedBytes() {
    return rest.remaining() + order.map(ByteBuffer::remaining).orElse(0);
  }
}
