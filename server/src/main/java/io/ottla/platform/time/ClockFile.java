package io.ottla.platform.time;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that stores a cluster's {@link ClockHistory}.
 *
 * <pre>{@code
 *  0  version    i8     1
 *  1  crc        i32    CRC-32C of all following bytes
 *  5  guardedMs  i64
 * 13  wallMs     i64
 * 21  gapCount   i32    then, per gap: fromMs i64, toMs i64, confirmedMs i64, invalidated i8
 * }</pre>
 *
 * <p>A missing or corrupt file is treated as no history, which only delays the deletion of old
 * data. Immutable; only one thread may write the file at a time.
 */
public record ClockFile(Disk disk, Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(ClockFile.class);
  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 5;
  private static final int FIXED_BYTES = HEADER_BYTES + 2 * Long.BYTES + Integer.BYTES;
  private static final int GAP_BYTES = 3 * Long.BYTES + 1;

  /** Reads the history. Returns empty if the file is missing, corrupt or unreadable. */
  public Optional<ClockHistory> read() {
    try {
      if (!disk.exists(path)) {
        return Optional.empty();
      }
      Optional<ClockHistory> history = parse(ByteBuffer.wrap(disk.readAll(path)));
      if (history.isEmpty()) {
        LOG.warn("clock file is corrupt, deletion of expired data will be delayed: file={}", path);
      }
      return history;
    } catch (IOException e) {
      LOG.warn(
          "cannot read clock file, deletion of expired data will be delayed: file={}", path, e);
      return Optional.empty();
    }
  }

  private static Optional<ClockHistory> parse(ByteBuffer in) {
    if (in.remaining() < FIXED_BYTES || in.get(0) != VERSION || in.getInt(1) != crcOf(in)) {
      return Optional.empty();
    }
    try {
      in.position(HEADER_BYTES);
      long guardedMs = in.getLong();
      long wallMs = in.getLong();
      int gapCount = in.getInt();
      List<Gap> gaps = new ArrayList<>();
      for (int i = 0; i < gapCount; i++) {
        gaps.add(new Gap(in.getLong(), in.getLong(), in.getLong(), in.get() != 0));
      }
      return Optional.of(new ClockHistory(guardedMs, wallMs, gaps));
    } catch (BufferUnderflowException e) {
      return Optional.empty();
    }
  }

  private static int crcOf(ByteBuffer file) {
    CRC32C crc = new CRC32C();
    crc.update(file.duplicate().position(HEADER_BYTES));
    return (int) crc.getValue();
  }

  /** Writes the history durably. */
  public void write(ClockHistory history) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + GAP_BYTES * history.gaps().size());
    out.put(VERSION).putInt(0);
    out.putLong(history.guardedMs()).putLong(history.wallMs()).putInt(history.gaps().size());
    for (Gap gap : history.gaps()) {
      out.putLong(gap.fromMs()).putLong(gap.toMs()).putLong(gap.confirmedMs());
      out.put((byte) (gap.invalidated() ? 1 : 0));
    }
    out.flip();
    out.putInt(1, crcOf(out));
    disk.writeDurably(path, out.array());
  }
}
