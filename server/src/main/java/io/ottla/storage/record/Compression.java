package io.ottla.storage.record;

import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The compression types of a record batch, with their Kafka ids. */
public enum Compression {
  NONE(0),
  GZIP(1),
  SNAPPY(2),
  LZ4(3),
  ZSTD(4);

  private final int id;

  Compression(int id) {
    this.id = id;
  }

  /**
   * Returns whether this process can load the codec. Snappy, LZ4 and zstd use native libraries that
   * are extracted to a temporary directory. Loading is attempted only once.
   */
  public boolean isAvailable() {
    return LoadedCodecs.AVAILABLE.contains(this);
  }

  /** Returns the compression types whose codecs this process can load. */
  public static Set<Compression> available() {
    return Collections.unmodifiableSet(LoadedCodecs.AVAILABLE);
  }

  /** Returns this codec, or {@link #NONE} if this process cannot load it. */
  public Compression orNone() {
    return isAvailable() ? this : NONE;
  }

  /**
   * Lazy holder of the available codecs. Also holds the logger, so that programs that use no codec
   * do not initialize logging.
   */
  private static final class LoadedCodecs {
    private static final Logger LOG = LoggerFactory.getLogger(Compression.class);
    private static final Set<Compression> AVAILABLE =
        Arrays.stream(values())
            .filter(Compression::passesSelfTest)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(Compression.class)));
  }

  private boolean passesSelfTest() {
    try {
      byte[] uncompressed = new byte[256];
      GrowableBuffer compressed = new GrowableBuffer(0, 2 * uncompressed.length);
      Codec codec = Codec.of(this);
      codec.compress(uncompressed, 0, uncompressed.length, compressed);
      return codec.decompress(compressed.view(), uncompressed.length).remaining()
          == uncompressed.length;
    } catch (CorruptBatchException | RuntimeException | LinkageError e) {
      LoadedCodecs.LOG.error(
          "failed to load codec, topics that use it are written uncompressed: compression={}",
          this,
          e);
      return false;
    }
  }

  /** Returns the name used in settings, such as {@code lz4}. */
  public String configName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the id stored in the lowest three bits of the batch attributes. */
  public int id() {
    return id;
  }
}
