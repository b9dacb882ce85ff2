package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Varint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * The order of the unfinished events of each key, in one partition of a queue. Keys are identified
 * by {@link Scan#hashKey}. Not thread-safe.
 *
 * <p>The <em>head</em> of a key is its only deliverable event. Its <em>chain</em> lists the later
 * ones. An event that is cancelled or deleted while it waits stays in its chain, and is passed over
 * because it is no longer in {@link QueueScan#blocked}.
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * int keys | keys × (long headOffset | long keyHash | int n | n × long offset)
 * }</pre>
 */
final class KeyChains {
  private static final int KEY_BYTES = 2 * PackedLongMap.ENTRY_BYTES;
  private static final int CHAIN_BYTES = 130;
  private static final int CHAINED_EVENT_BYTES = 3;

  /** The most that {@link #add} increases {@link #heapBytes}. */
  static final int MAX_EVENT_BYTES = CHAIN_BYTES + CHAINED_EVENT_BYTES;

  static final long NO_HEAD = -1;

  private final PackedLongMap headByKey = new PackedLongMap();
  private final PackedLongMap keyByHead = new PackedLongMap();

  /** The chains by key. None is empty. */
  private Map<Long, Chain> chains = new HashMap<>();

  private long chainedEvents;

  /** The heads that have finished since {@link #advance}. Empty between commands. */
  private List<KeyedOffset> finished = new ArrayList<>();

  private record KeyedOffset(long offset, long keyHash) {}

  /** Adds an event after all others of its key, and returns whether it is deliverable. */
  boolean add(long offset, long keyHash) {
    if (keyHash == Scan.NO_KEY) {
      return true;
    }
    if (headOf(keyHash) == NO_HEAD) {
      setHead(offset, keyHash);
      return true;
    }
    chains.computeIfAbsent(keyHash, _ -> new Chain()).addLast(offset);
    chainedEvents++;
    return false;
  }

  private void setHead(long offset, long keyHash) {
    headByKey.put(keyHash, offset);
    keyByHead.put(offset, keyHash);
  }

  /** Returns the offset of a key's head, or {@link #NO_HEAD}. */
  long headOf(long keyHash) {
    return headByKey.getOrDefault(keyHash, NO_HEAD);
  }

  /** Records that the heads among the offsets {@code [first, end)} have finished. */
  void finish(long first, long end) {
    for (KeyedOffset head : headsWithin(first, end)) {
      keyByHead.remove(head.offset());
      finished.add(head);
    }
  }

  private List<KeyedOffset> headsWithin(long first, long end) {
    List<KeyedOffset> heads = new ArrayList<>();
    keyByHead.forEachWithin(first, end, (offset, key) -> heads.add(new KeyedOffset(offset, key)));
    return heads;
  }

  /** Replaces each finished head with its successor, which moves from one set to the other. */
  void advance(PackedRangeSet blocked, PackedRangeSet deliverable) {
    while (!finished.isEmpty()) {
      List<KeyedOffset> successors = takeSuccessors();
      List<DeliveryRange> unblocked =
          blocked.extract(successors.stream().mapToLong(KeyedOffset::offset).toArray());
      int next = 0;
      for (KeyedOffset successor : successors) {
        if (next < unblocked.size() && unblocked.get(next).first() == successor.offset()) {
          setHead(successor.offset(), successor.keyHash());
          next++;
        } else {
          finished.add(successor);
        }
      }
      deliverable.addAll(unblocked);
    }
  }

  /** Returns the successors of the finished heads in offset order, and forgets the other keys. */
  private List<KeyedOffset> takeSuccessors() {
    List<KeyedOffset> successors = new ArrayList<>();
    for (KeyedOffset head : finished) {
      Chain chain = chains.get(head.keyHash());
      if (chain == null) {
        headByKey.remove(head.keyHash());
        continue;
      }
      successors.add(new KeyedOffset(chain.removeFirst(), head.keyHash()));
      chainedEvents--;
      if (chain.size == 0) {
        removeChain(head.keyHash());
      }
    }
    finished = new ArrayList<>();
    successors.sort(Comparator.comparingLong(KeyedOffset::offset));
    return successors;
  }

  /** Returns the distinct offsets in a key's chain, in ascending order. */
  long[] sortedChain(long keyHash) {
    return LongStream.of(chainOf(keyHash)).sorted().distinct().toArray();
  }

  private long[] chainOf(long keyHash) {
    Chain chain = chains.get(keyHash);
    return chain == null ? new long[0] : chain.toArray();
  }

  void removeChain(long keyHash) {
    Chain chain = chains.remove(keyHash);
    chainedEvents -= chain == null ? 0 : chain.size;
    if (chains.isEmpty()) {
      chains = new HashMap<>(); // A hash table does not shrink.
    }
  }

  List<Long> keysWithLongestChains(int maxKeys) {
    return chains.entrySet().stream()
        .sorted(Comparator.comparingInt(entry -> -entry.getValue().size))
        .limit(maxKeys)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Depends only on the content, since the layout of the maps differs between replicas. */
  long heapBytes() {
    return (long) headByKey.size() * KEY_BYTES
        + (long) chains.size() * CHAIN_BYTES
        + chainedEvents * CHAINED_EVENT_BYTES;
  }

  void writeTo(BinaryWriter out) {
    out.putInt(keyByHead.size());
    for (KeyedOffset head : headsWithin(0, QueueState.NEVER)) {
      long[] chain = chainOf(head.keyHash());
      out.putLong(head.offset());
      out.putLong(head.keyHash());
      out.putInt(chain.length);
      for (long offset : chain) {
        out.putLong(offset);
      }
    }
  }

  void readFrom(ByteBuffer in) throws IOException {
    for (int keys = StandardCodecs.readCount(in, KEY_BYTES); keys > 0; keys--) {
      long headOffset = in.getLong();
      long keyHash = in.getLong();
      setHead(headOffset, keyHash);
      int chained = in.getInt();
      HeapLimit.charge(chained > 0 ? CHAIN_BYTES : 0);
      for (int remaining = chained; remaining > 0; remaining--) {
        add(in.getLong(), keyHash);
      }
    }
  }

  /** A FIFO queue of offsets, stored as signed varint deltas in {@code bytes[start, end)}. */
  private static final class Chain {
    private static final int MAX_VARINT_BYTES = 10;

    private byte[] bytes = new byte[MAX_VARINT_BYTES];
    private int start;
    private int end;
    private long lastRemoved;
    private long lastAdded;
    int size;

    void addLast(long offset) {
      if (end + MAX_VARINT_BYTES > bytes.length) {
        reallocate();
      }
      end = Varint.put(bytes, end, offset - lastAdded);
      lastAdded = offset;
      size++;
    }

    long removeFirst() {
      ByteBuffer in = ByteBuffer.wrap(bytes, start, end - start);
      lastRemoved += readDelta(in);
      start = in.position();
      size--;
      if (start > bytes.length / 2) {
        reallocate();
      }
      return lastRemoved;
    }

    long[] toArray() {
      ByteBuffer in = ByteBuffer.wrap(bytes, start, end - start);
      long[] offsets = new long[size];
      long offset = lastRemoved;
      for (int i = 0; i < size; i++) {
        offset += readDelta(in);
        offsets[i] = offset;
      }
      return offsets;
    }

    private void reallocate() {
      bytes = Arrays.copyOfRange(bytes, start, end + (end - start) / 4 + MAX_VARINT_BYTES);
      end -= start;
      start = 0;
    }

    private static long readDelta(ByteBuffer in) {
      try {
        return Varint.read(in);
      } catch (CorruptBatchException e) {
        throw new IllegalStateException("cannot decode a key's chain", e);
      }
    }
  }
}
