package io.ottla.cluster.maintenance;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.ChecksumHeader;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that stores the {@link ScrubProgress} of a cluster's local brokers, by broker id, after
 * a {@link ChecksumHeader}.
 *
 * <p>If the file is missing or corrupt, new passes begin. Immutable; only one thread may write the
 * file at a time.
 */
public record ScrubFile(Disk disk, Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubFile.class);
  private static final byte VERSION = 2;
  private static final BinaryCodec<Map<Integer, ScrubProgress>> CODEC =
      RecordCodecs.mapOf(Integer.class, ScrubProgress.class);

  /** Returns the progress by broker id, which is empty if the file cannot be used. */
  Map<Integer, ScrubProgress> read() {
    try {
      return disk.exists(path)
          ? CODEC.decode(ChecksumHeader.verify(VERSION, disk.readAll(path)))
          : Map.of();
    } catch (IOException e) {
      LOG.warn(
          "cannot read scrub progress, beginning a new pass: file={} reason={}",
          path,
          e.getMessage());
      return Map.of();
    }
  }

  /** Replaces the file durably. */
  void write(Map<Integer, ScrubProgress> byBroker) throws IOException {
    disk.writeDurably(path, ChecksumHeader.prepend(VERSION, CODEC.encode(byBroker)));
  }
}
