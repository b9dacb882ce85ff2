package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that stores a broker's ack watermarks. Two slots are written alternately and fsynced, so
 * a torn write leaves the previous watermarks intact. A third slot takes the writes in between
 * without an fsync. It survives a process crash but may be torn by a power failure. Not
 * thread-safe.
 *
 * <h2>Format of {@code <broker>/acked}</h2>
 *
 * The slot size S is 65,536 or a larger power of two. The fsynced slots start at positions 0 and S,
 * and the third slot at 2 × S. The intact slot with the highest sequence is the current one.
 *
 * <pre>{@code
 * slot: magic "OTAK" i32 | version i32 | sequence i64 | body length i32
 *       | S i32 | body | crc32c of all preceding slot bytes i32
 * body: group count i32, then per group:
 *   id 2 × i64 | last durable | committed | term i64 | has vote checksum u8 | vote checksum i64
 *   member count i32, then per member: broker i32 | last durable
 * last durable, committed: term i64 | index i64
 * }</pre>
 *
 * Numbers are big-endian. The minimum slot size holds about 500 groups of three members. If the
 * watermarks outgrow a slot, the file is durably replaced by one with three larger slots. Otherwise
 * the file stops growing once every slot has been written, so writes succeed on a full disk.
 *
 * <h2>Failure</h2>
 *
 * After a failed write, the file's contents are unknown and all further writes are rejected.
 */
final class AckWatermarkFile {
  private static final Logger LOG = LoggerFactory.getLogger(AckWatermarkFile.class);
  static final String NAME = "acked";
  private static final int MAGIC = 0x4f54414b;
  private static final int VERSION = 2;
  private static final int MIN_SLOT_BYTES = 64 * 1024;
  private static final int SYNCED_SLOT_COUNT = 2;
  private static final int UNSYNCED_SLOT = SYNCED_SLOT_COUNT;
  private static final int SLOT_COUNT = 3;
  private static final int HEADER_BYTES = 24;

  private final Disk disk;
  private final Path path;
  private @Nullable DiskFile file;
  private int slotBytes;
  private long sequence;

  /** The slot for the next fsynced write; never the one that holds the latest watermarks. */
  private int nextSlot;

  /**
   * Whether the parent directory has been fsynced. The process that created the file may have been
   * killed before doing so.
   */
  private boolean directorySynced;

  private @Nullable IOException failure;

  private AckWatermarkFile(Disk disk, Path path, int slotBytes, long sequence, int nextSlot) {
    this.disk = disk;
    this.path = path;
    this.slotBytes = slotBytes;
    this.sequence = sequence;
    this.nextSlot = nextSlot;
  }

  /** An opened file and its watermarks, which are empty if the file was missing or corrupt. */
  record OpenResult(AckWatermarkFile file, Optional<Map<UUID, AckWatermark>> watermarks) {}

  private record Slot(long sequence, int slotBytes, Map<UUID, AckWatermark> watermarks) {}

  static OpenResult open(Disk disk, Path brokerDirectory) throws IOException {
    Path path = brokerDirectory.resolve(NAME);
    if (!disk.exists(path)) {
      return empty(disk, path);
    }
    byte[] bytes = disk.readAll(path);
    Optional<Slot> latest = findLatestSlot(bytes);
    if (latest.isEmpty()) {
      Path quarantinePath = path.resolveSibling(NAME + ".damaged");
      LOG.warn("quarantining corrupt ack watermark file: path={} to={}", path, quarantinePath);
      disk.rename(path, quarantinePath);
      disk.forceDirectory(brokerDirectory);
      return empty(disk, path);
    }
    int slotBytes = latest.get().slotBytes();
    int nextSlot = sequenceIn(bytes, 0, slotBytes) > sequenceIn(bytes, 1, slotBytes) ? 1 : 0;
    return new OpenResult(
        new AckWatermarkFile(disk, path, slotBytes, latest.get().sequence(), nextSlot),
        Optional.of(latest.get().watermarks()));
  }

  private static OpenResult empty(Disk disk, Path path) {
    return new OpenResult(new AckWatermarkFile(disk, path, MIN_SLOT_BYTES, 0, 0), Optional.empty());
  }

  private static long sequenceIn(byte[] bytes, int slot, int slotBytes) throws IOException {
    return parse(bytes, slot, slotBytes).map(Slot::sequence).orElse(-1L);
  }

  /** Reads the watermarks without modifying the file. Returns empty if it is missing or corrupt. */
  static Optional<Map<UUID, AckWatermark>> read(Disk disk, Path brokerDirectory)
      throws IOException {
    Path path = brokerDirectory.resolve(NAME);
    return disk.exists(path)
        ? findLatestSlot(disk.readAll(path)).map(Slot::watermarks)
        : Optional.empty();
  }

  /**
   * Returns the intact slot with the highest sequence. All slots of a file have the same size, so
   * this tries every size that the file length allows.
   */
  private static Optional<Slot> findLatestSlot(byte[] bytes) throws IOException {
    Optional<Slot> latest = Optional.empty();
    long maxSlotBytes = MIN_SLOT_BYTES + 2L * bytes.length;
    for (long size = MIN_SLOT_BYTES; size <= maxSlotBytes; size *= 2) {
      for (int slot = 0; slot < SLOT_COUNT; slot++) {
        Optional<Slot> candidate = parse(bytes, slot, size);
        long latestSequence = latest.map(Slot::sequence).orElse(-1L);
        if (candidate.filter(parsed -> parsed.sequence() > latestSequence).isPresent()) {
          latest = candidate;
        }
      }
    }
    return latest;
  }

  /** Writes and fsyncs the watermarks. */
  void write(Map<UUID, AckWatermark> watermarks) throws IOException {
    write(watermarks, nextSlot);
    nextSlot = (nextSlot + 1) % SYNCED_SLOT_COUNT;
    runUnlessFailed(() -> {
      Objects.requireNonNull(file).force(); // Opened by the write above.
      if (!directorySynced) {
        disk.forceDirectory(path.getParent());
        directorySynced = true;
      }
    });
  }

  /**
   * Writes the watermarks without an fsync. They survive a process crash, but may be lost in a
   * power failure.
   */
  void writeWithoutSync(Map<UUID, AckWatermark> watermarks) throws IOException {
    write(watermarks, UNSYNCED_SLOT);
  }

  /** Writes the watermarks to a slot, or grows the file if they do not fit. */
  private void write(Map<UUID, AckWatermark> watermarks, int slot) throws IOException {
    byte[] bytes = toBytes(sequence + 1, slotBytes, watermarks);
    if (bytes.length > slotBytes) {
      runUnlessFailed(() -> grow(watermarks));
    } else {
      runUnlessFailed(() -> {
        DiskFile target = openIfClosed();
        sequence++;
        target.write(ByteBuffer.wrap(bytes), (long) slot * slotBytes);
      });
    }
  }

  private DiskFile openIfClosed() throws IOException {
    DiskFile current = file;
    if (current == null) {
      current = disk.open(path, disk.exists(path) ? OpenMode.READ_WRITE : OpenMode.CREATE);
      file = current;
    }
    return current;
  }

  /**
   * Durably replaces the file with one that has larger slots, each containing the given watermarks.
   */
  private void grow(Map<UUID, AckWatermark> watermarks) throws IOException {
    int newSlotBytes = slotBytes;
    int requiredBytes;
    do {
      newSlotBytes = Math.multiplyExact(newSlotBytes, 2);
      requiredBytes = toBytes(sequence + 1, newSlotBytes, watermarks).length;
    } while (requiredBytes > newSlotBytes);
    close();
    file = null;
    ByteBuffer contents = ByteBuffer.allocate(Math.multiplyExact(SLOT_COUNT, newSlotBytes));
    for (int slot = 0; slot < SLOT_COUNT; slot++) {
      sequence++;
      contents.put(slot * newSlotBytes, toBytes(sequence, newSlotBytes, watermarks));
    }
    disk.writeDurably(path, contents.array());
    LOG.info("increased slot size of ack watermark file: path={} slotBytes={}", path, newSlotBytes);
    slotBytes = newSlotBytes;
    directorySynced = true;
    openIfClosed();
  }

  private interface WriteOperation {
    void run() throws IOException;
  }

  private void runUnlessFailed(WriteOperation operation) throws IOException {
    if (failure != null) {
      throw new IOException("a previous ack watermark write failed", failure);
    }
    try {
      operation.run();
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }

  private static byte[] toBytes(long sequence, int slotBytes, Map<UUID, AckWatermark> watermarks)
      throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream(1024);
    DataOutputStream out = new DataOutputStream(body);
    out.writeInt(watermarks.size());
    for (Map.Entry<UUID, AckWatermark> entry : watermarks.entrySet()) {
      AckWatermark watermark = entry.getValue();
      out.writeLong(entry.getKey().getMostSignificantBits());
      out.writeLong(entry.getKey().getLeastSignificantBits());
      writeTermIndex(out, watermark.lastDurable());
      writeTermIndex(out, watermark.committed());
      out.writeLong(watermark.term());
      out.writeBoolean(watermark.voteChecksum().isPresent());
      out.writeLong(watermark.voteChecksum().orElse(0));
      out.writeInt(watermark.lastDurableByMember().size());
      for (Map.Entry<Integer, TermIndex> member : watermark.lastDurableByMember().entrySet()) {
        out.writeInt(member.getKey());
        writeTermIndex(out, member.getValue());
      }
    }
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + body.size() + Integer.BYTES);
    bytes.putInt(MAGIC).putInt(VERSION).putLong(sequence).putInt(body.size()).putInt(slotBytes);
    bytes.put(body.toByteArray());
    bytes.putInt(crc(bytes.array(), 0, bytes.position()));
    return bytes.array();
  }

  private static void writeTermIndex(DataOutputStream out, TermIndex termIndex) throws IOException {
    out.writeLong(termIndex.getTerm());
    out.writeLong(termIndex.getIndex());
  }

  private static int crc(byte[] bytes, int position, int length) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, position, length);
    return (int) checksum.getValue();
  }

  /** Parses a slot. Returns empty if it is corrupt, was never written, or has a different size. */
  private static Optional<Slot> parse(byte[] bytes, int slot, long slotBytes) throws IOException {
    long position = slot * slotBytes;
    if (bytes.length < position + HEADER_BYTES + Integer.BYTES) {
      return Optional.empty();
    }
    int start = (int) position;
    ByteBuffer header = ByteBuffer.wrap(bytes).position(start);
    int magic = header.getInt();
    int version = header.getInt();
    long sequence = header.getLong();
    int length = header.getInt();
    long end = position + HEADER_BYTES + length;
    if (magic != MAGIC || length < 0 || length > slotBytes || end + Integer.BYTES > bytes.length) {
      return Optional.empty();
    }
    int checksumPosition = (int) end;
    if (ByteBuffer.wrap(bytes).getInt(checksumPosition)
        != crc(bytes, start, checksumPosition - start)) {
      return Optional.empty();
    }
    if (version > VERSION) {
      throw new IOException(
          "file " + NAME + " was written by a newer build: unsupported version " + version);
    }
    if (header.getInt() != slotBytes) {
      return Optional.empty();
    }
    try (DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(bytes, header.position(), length))) {
      return Optional.of(new Slot(sequence, (int) slotBytes, readWatermarks(in)));
    }
  }

  private static Map<UUID, AckWatermark> readWatermarks(DataInputStream in) throws IOException {
    Map<UUID, AckWatermark> watermarks = new HashMap<>();
    for (int groupsLeft = in.readInt(); groupsLeft > 0; groupsLeft--) {
      UUID group = new UUID(in.readLong(), in.readLong());
      TermIndex lastDurable = readTermIndex(in);
      TermIndex committed = readTermIndex(in);
      long term = in.readLong();
      boolean hasVoteChecksum = in.readBoolean();
      long voteChecksum = in.readLong();
      Map<Integer, TermIndex> members = new HashMap<>();
      for (int membersLeft = in.readInt(); membersLeft > 0; membersLeft--) {
        members.put(in.readInt(), readTermIndex(in));
      }
      watermarks.put(
          group,
          new AckWatermark(
              lastDurable,
              committed,
              term,
              hasVoteChecksum ? OptionalLong.of(voteChecksum) : OptionalLong.empty(),
              members));
    }
    return watermarks;
  }

  private static TermIndex readTermIndex(DataInputStream in) throws IOException {
    return TermIndex.valueOf(in.readLong(), in.readLong());
  }
}
