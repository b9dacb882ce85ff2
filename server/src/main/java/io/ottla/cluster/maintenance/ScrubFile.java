package io.ottla.cluster.maintenance;

import io.ottla.cluster.maintenance.ScrubProgress.Position;
import io.ottla.platform.disk.Disk;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that stores the {@link ScrubProgress} of a cluster's local brokers.
 *
 * <pre>{@code
 * 0  version  i8   1
 * 1  crc      i32  CRC-32C of all following bytes
 * 5  for each broker:
 *      brokerId i32 | completedAtMs i64 | nextPassAtMs i64 | isRunning i8
 *      | topicId 2 × i64 | partition i32 | segmentBaseOffset i64 | hasSkipped i8
 * }</pre>
 *
 * <p>The position is zero between passes. If the file is missing or corrupt, new passes begin.
 * Immutable; only one thread may write the file at a time.
 */
public record ScrubFile(Disk disk, Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubFile.class);
  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 5;
  private static final int BROKER_BYTES = 2 * Integer.BYTES + 5 * Long.BYTES + 2;
  private static final Position NO_POSITION =
      new Position(new PartitionId(new UUID(0, 0), 0), 0, false);

  /** Returns the progress by broker id, which is empty if the file cannot be used. */
  Map<Integer, ScrubProgress> read() {
    try {
      return disk.exists(path) ? parse(ByteBuffer.wrap(disk.readAll(path))) : Map.of();
    } catch (IOException e) {
      LOG.warn(
          "cannot read scrub progress, beginning a new pass: file={} reason={}",
          path,
          e.getMessage());
      return Map.of();
    }
  }

  private static Map<Integer, ScrubProgress> parse(ByteBuffer in) throws IOException {
    if (in.remaining() % BROKER_BYTES != HEADER_BYTES
        || in.get() != VERSION
        || in.getInt() != crcOf(in)) {
      throw new IOException("the file is corrupt");
    }
    Map<Integer, ScrubProgress> byBroker = new HashMap<>();
    while (in.hasRemaining()) {
      int brokerId = in.getInt();
      var progress = new ScrubProgress(in.getLong(), in.getLong(), Optional.empty());
      boolean isRunning = in.get() != 0;
      var partition = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
      var position = new Position(partition, in.getLong(), in.get() != 0);
      byBroker.put(brokerId, isRunning ? progress.at(position) : progress);
    }
    return byBroker;
  }

  /** Replaces the file durably. */
  void write(Map<Integer, ScrubProgress> byBroker) throws IOException {
    Map<Integer, ScrubProgress> sorted = new TreeMap<>(byBroker);
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + sorted.size() * BROKER_BYTES);
    out.put(VERSION).putInt(0);
    sorted.forEach(
        (brokerId, progress) -> {
          Position position = progress.position().orElse(NO_POSITION);
          UUID topicId = position.partition().topicId();
          out.putInt(brokerId).putLong(progress.completedAtMs()).putLong(progress.nextPassAtMs());
          out.put((byte) (progress.position().isPresent() ? 1 : 0));
          out.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
          out.putInt(position.partition().partition()).putLong(position.segmentBaseOffset());
          out.put((byte) (position.hasSkipped() ? 1 : 0));
        });
    out.putInt(1, crcOf(out));
    disk.writeDurably(path, out.array());
  }

  private static int crcOf(ByteBuffer file) {
    CRC32C crc = new CRC32C();
    crc.update(file.duplicate().position(HEADER_BYTES));
    return (int) crc.getValue();
  }
}
