package io.ottla.platform.time;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.ChecksumHeader;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that stores a cluster's {@link ClockHistory}, after a {@link ChecksumHeader}.
 *
 * <p>A missing or corrupt file is treated as no history, which only delays the deletion of old
 * data. Immutable; only one thread may write the file at a time.
 */
public record ClockFile(Disk disk, Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(ClockFile.class);
  private static final byte VERSION = 1;
  private static final BinaryCodec<ClockHistory> CODEC = RecordCodecs.of(ClockHistory.class);

  /** Reads the history. Returns empty if the file is missing, corrupt or unreadable. */
  public Optional<ClockHistory> read() {
    try {
      if (!disk.exists(path)) {
        return Optional.empty();
      }
      return Optional.of(CODEC.decode(ChecksumHeader.verify(VERSION, disk.readAll(path))));
    } catch (CorruptEntryException _) {
      LOG.warn("clock file is corrupt, deletion of expired data will be delayed: file={}", path);
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn(
          "cannot read clock file, deletion of expired data will be delayed: file={}", path, e);
      return Optional.empty();
    }
  }

  /** Writes the history durably. */
  public void write(ClockHistory history) throws IOException {
    disk.writeDurably(path, ChecksumHeader.prepend(VERSION, CODEC.encode(history)));
  }
}
