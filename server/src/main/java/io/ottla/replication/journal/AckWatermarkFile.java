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
 * The file of a broker's notes. Two slots are written in turn and forced, so that a torn write
 * leaves the previous note. A third slot is written in between and not forced. Its content survives
 * the end of the process, but a power cut may tear it. One owner at a time.
 *
 * <h2>Bytes of {@code <broker>/acked}</h2>
 *
 * <pre>{@code
 * slots 0 and 1 at 0 and S, slot 2, the unforced one, at 2 S; of the whole ones the highest
 * sequence counts. S is 65,536, or a power of two above it
 * magic "OTAK" i32 | version i32 | sequence i64 | body length i32 | with version 2: S i32 | body
 * crc32c of everything before it, i32
 * body: group count i32, then per group
 *   id 2 × i64 | end | committed | newest term i64 | vote noted u8 | vote sum i64
 *   member count i32, then per member: broker i32 | end
 * a place in the journal (end, committed): term i64 | index i64
 * }</pre>
 *
 * Numbers are big-endian. Version 1, with the smallest slots, holds about 500 groups of three
 * members. Notes that do not fit make the slots larger. A file of version 2 with three larger slots
 * then durably replaces the old file. Otherwise, the file stops growing once each slot was written,
 * so a full disk does not stop it.
 *
 * <h2>Failure</h2>
 *
 * After the first failed write, nothing more is written, because the file's content is unknown.
 */
final class AckWatermarkFile {
  private static final Logger LOG = LoggerFactory.getLogger(AckWatermarkFile.class);
  static final String NAME = "acked";
  private static final int MAGIC = 0x4f54414b;
  private static final int VERSION_OF_LEAST_SLOTS = 1;
  private static final int VERSION_OF_LARGER_SLOTS = 2;
  private static final int LEAST_SLOT_BYTES = 64 * 1024;
  private static final int FORCED_SLOTS = 2;
  private static final int UNFORCED_SLOT = FORCED_SLOTS;
  private static final int SLOTS = 3;
  private static final int LEAST_HEADER_BYTES = 20;

  private final Disk disk;
  private final Path path;
  private @Nullable DiskFile file;
  private int slotBytes;
  private long sequence;

  /** The forced slot that is written next, which is never the newest one. */
  private int nextSlot;

  /**
   * True once the file's name is forced. The process that created the file may have been killed
   * before that.
   */
  private boolean nameForced;

  private @Nullable IOException failure;

  private AckWatermarkFile(Disk disk, Path path, int slotBytes, long sequence, int nextSlot) {
    this.disk = disk;
    this.path = path;
    this.slotBytes = slotBytes;
    this.sequence = sequence;
    this.nextSlot = nextSlot;
  }

  /** An opened file and its notes, which are empty if the file was missing or damaged. */
  record Opened(AckWatermarkFile file, Optional<Map<UUID, AckWatermark>> notes) {}

  private record NoteSlot(long sequence, int slotBytes, Map<UUID, AckWatermark> notes) {}

  static Opened open(Disk disk, Path broker) throws IOException {
    Path path = broker.resolve(NAME);
    if (!disk.exists(path)) {
      return empty(disk, path);
    }
    byte[] bytes = disk.readAll(path);
    Optional<NoteSlot> newest = newest(bytes);
    if (newest.isEmpty()) {
      Path aside = path.resolveSibling(NAME + ".damaged");
      LOG.warn("note of what was acked is damaged, set aside: path={} to={}", path, aside);
      disk.rename(path, aside);
      disk.forceDirectory(broker);
      return empty(disk, path);
    }
    int slotBytes = newest.get().slotBytes();
    int nextSlot = sequenceIn(bytes, 0, slotBytes) > sequenceIn(bytes, 1, slotBytes) ? 1 : 0;
    return new Opened(
        new AckWatermarkFile(disk, path, slotBytes, newest.get().sequence(), nextSlot),
        Optional.of(newest.get().notes()));
  }

  private static Opened empty(Disk disk, Path path) {
    return new Opened(new AckWatermarkFile(disk, path, LEAST_SLOT_BYTES, 0, 0), Optional.empty());
  }

  private static long sequenceIn(byte[] bytes, int slot, int slotBytes) throws IOException {
    return parse(bytes, slot, slotBytes).map(NoteSlot::sequence).orElse(-1L);
  }

  /** Reads the notes without changing the file. Returns empty if it is missing or damaged. */
  static Optional<Map<UUID, AckWatermark>> look(Disk disk, Path broker) throws IOException {
    Path path = broker.resolve(NAME);
    return disk.exists(path) ? newest(disk.readAll(path)).map(NoteSlot::notes) : Optional.empty();
  }

  /**
   * Returns the newest whole slot. Tries each slot size for which the file has room, since all
   * slots of a file have the same size.
   */
  private static Optional<NoteSlot> newest(byte[] bytes) throws IOException {
    Optional<NoteSlot> newest = Optional.empty();
    long largest = LEAST_SLOT_BYTES + 2L * bytes.length;
    for (long size = LEAST_SLOT_BYTES; size <= largest; size *= 2) {
      for (int slot = 0; slot < SLOTS; slot++) {
        Optional<NoteSlot> found = parse(bytes, slot, size);
        long before = newest.map(NoteSlot::sequence).orElse(-1L);
        if (found.filter(slotFound -> slotFound.sequence() > before).isPresent()) {
          newest = found;
        }
      }
    }
    return newest;
  }

  /** Writes notes, which are durable when this returns. */
  void write(Map<UUID, AckWatermark> notes) throws IOException {
    write(notes, nextSlot);
    nextSlot = (nextSlot + 1) % FORCED_SLOTS;
    doOrFail(
        () -> {
          Objects.requireNonNull(file).force(); // the write has opened it
          if (!nameForced) {
            disk.forceDirectory(path.getParent());
            nameForced = true;
          }
        });
  }

  /** Writes notes that survive the end of the process. A power cut may lose them. */
  void writeUnforced(Map<UUID, AckWatermark> notes) throws IOException {
    write(notes, UNFORCED_SLOT);
  }

  /**
   * Writes notes into a slot. If they do not fit, replaces the file by one with larger slots that
   * hold them.
   */
  private void write(Map<UUID, AckWatermark> notes, int slot) throws IOException {
    byte[] bytes = toBytes(sequence + 1, slotBytes, notes);
    if (bytes.length > slotBytes) {
      doOrFail(() -> grow(notes));
    } else {
      doOrFail(
          () -> {
            DiskFile to = openIfClosed();
            sequence++;
            to.write(ByteBuffer.wrap(bytes), (long) slot * slotBytes);
          });
    }
  }

  private DiskFile openIfClosed() throws IOException {
    DiskFile now = file;
    if (now == null) {
      now = disk.open(path, disk.exists(path) ? OpenMode.READ_WRITE : OpenMode.CREATE);
      file = now;
    }
    return now;
  }

  /**
   * Replaces the file by one with larger slots, which all hold these notes. The new file is durable
   * when this returns.
   */
  private void grow(Map<UUID, AckWatermark> notes) throws IOException {
    int larger = slotBytes;
    int needed;
    do {
      larger = Math.multiplyExact(larger, 2);
      needed = toBytes(sequence + 1, larger, notes).length;
    } while (needed > larger);
    close();
    file = null;
    ByteBuffer all = ByteBuffer.allocate(Math.multiplyExact(SLOTS, larger));
    for (int slot = 0; slot < SLOTS; slot++) {
      sequence++;
      all.put(slot * larger, toBytes(sequence, larger, notes));
    }
    disk.writeDurably(path, all.array());
    LOG.info("notes of what was acked have larger slots: path={} slotBytes={}", path, larger);
    slotBytes = larger;
    nameForced = true;
    openIfClosed();
  }

  private interface NoteWrite {
    void run() throws IOException;
  }

  private void doOrFail(NoteWrite step) throws IOException {
    if (failure != null) {
      throw new IOException("note was not written before", failure);
    }
    try {
      step.run();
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

  private static byte[] toBytes(long sequence, int slotBytes, Map<UUID, AckWatermark> notes)
      throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream(1024);
    DataOutputStream out = new DataOutputStream(body);
    out.writeInt(notes.size());
    for (Map.Entry<UUID, AckWatermark> each : notes.entrySet()) {
      AckWatermark note = each.getValue();
      out.writeLong(each.getKey().getMostSignificantBits());
      out.writeLong(each.getKey().getLeastSignificantBits());
      writePlace(out, note.end());
      writePlace(out, note.committed());
      out.writeLong(note.term());
      out.writeBoolean(note.voteSum().isPresent());
      out.writeLong(note.voteSum().orElse(0));
      out.writeInt(note.members().size());
      for (Map.Entry<Integer, TermIndex> member : note.members().entrySet()) {
        out.writeInt(member.getKey());
        writePlace(out, member.getValue());
      }
    }
    int version = version(slotBytes);
    ByteBuffer bytes = ByteBuffer.allocate(headerBytes(version) + body.size() + Integer.BYTES);
    bytes.putInt(MAGIC).putInt(version).putLong(sequence).putInt(body.size());
    if (version == VERSION_OF_LARGER_SLOTS) {
      bytes.putInt(slotBytes);
    }
    bytes.put(body.toByteArray());
    bytes.putInt(crc(bytes.array(), 0, bytes.position()));
    return bytes.array();
  }

  private static int version(int slotBytes) {
    return slotBytes == LEAST_SLOT_BYTES ? VERSION_OF_LEAST_SLOTS : VERSION_OF_LARGER_SLOTS;
  }

  private static int headerBytes(int version) {
    return version == VERSION_OF_LEAST_SLOTS
        ? LEAST_HEADER_BYTES
        : LEAST_HEADER_BYTES + Integer.BYTES;
  }

  private static void writePlace(DataOutputStream out, TermIndex place) throws IOException {
    out.writeLong(place.getTerm());
    out.writeLong(place.getIndex());
  }

  private static int crc(byte[] bytes, int position, int length) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, position, length);
    return (int) checksum.getValue();
  }

  /** Reads a slot. Returns empty if the slot is damaged, was never written, or has another size. */
  private static Optional<NoteSlot> parse(byte[] bytes, int slot, long slotBytes)
      throws IOException {
    long position = slot * slotBytes;
    if (bytes.length < position + LEAST_HEADER_BYTES + 2 * Integer.BYTES) {
      return Optional.empty();
    }
    int begin = (int) position;
    ByteBuffer header = ByteBuffer.wrap(bytes).position(begin);
    int magic = header.getInt();
    int version = header.getInt();
    long sequence = header.getLong();
    int length = header.getInt();
    long end = position + headerBytes(version) + length;
    if (magic != MAGIC || length < 0 || length > slotBytes || end + Integer.BYTES > bytes.length) {
      return Optional.empty();
    }
    int sumAt = (int) end;
    if (ByteBuffer.wrap(bytes).getInt(sumAt) != crc(bytes, begin, sumAt - begin)) {
      return Optional.empty();
    }
    if (version > VERSION_OF_LARGER_SLOTS) {
      throw new IOException("a newer build wrote " + NAME + ", version " + version);
    }
    long written = version == VERSION_OF_LEAST_SLOTS ? LEAST_SLOT_BYTES : header.getInt();
    if (written != slotBytes) {
      return Optional.empty();
    }
    try (DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(bytes, header.position(), length))) {
      return Optional.of(new NoteSlot(sequence, (int) slotBytes, readNotes(in)));
    }
  }

  private static Map<UUID, AckWatermark> readNotes(DataInputStream in) throws IOException {
    Map<UUID, AckWatermark> notes = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      UUID group = new UUID(in.readLong(), in.readLong());
      TermIndex end = readPlace(in);
      TermIndex committed = readPlace(in);
      long term = in.readLong();
      boolean voteNoted = in.readBoolean();
      long sum = in.readLong();
      Map<Integer, TermIndex> members = new HashMap<>();
      for (int more = in.readInt(); more > 0; more--) {
        members.put(in.readInt(), readPlace(in));
      }
      notes.put(
          group,
          new AckWatermark(
              end,
              committed,
              term,
              voteNoted ? OptionalLong.of(sum) : OptionalLong.empty(),
              members));
    }
    return notes;
  }

  private static TermIndex readPlace(DataInputStream in) throws IOException {
    return TermIndex.valueOf(in.readLong(), in.readLong());
  }
}
