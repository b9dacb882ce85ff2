package io.ottla.storage.record;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The codecs of a record batch, with Kafka's ids. */
public enum Compression {
  @JsonProperty("none")
  NONE(0),
  @JsonProperty("gzip")
  GZIP(1),
  @JsonProperty("snappy")
  SNAPPY(2),
  @JsonProperty("lz4")
  LZ4(3),
  @JsonProperty("zstd")
  ZSTD(4);

  private final int id;

  Compression(int id) {
    this.id = id;
  }

  /**
   * Returns whether this process can load the codec. Three codecs are native libraries, which are
   * unpacked into a directory for temporary files and loaded from there. Tried once.
   */
  public boolean isAvailable() {
    return LoadedCodecs.COMPRESSIONS.contains(this);
  }

  /** The codecs that this process can load. */
  public static Set<Compression> available() {
    return Collections.unmodifiableSet(LoadedCodecs.COMPRESSIONS);
  }

  /** Returns this codec, or {@link #NONE} if this process cannot load it. */
  public Compression orNone() {
    return isAvailable() ? this : NONE;
  }

  /** The codecs that were tried. Programs that need none do not need a logger either. */
  private static final class LoadedCodecs {
    private static final Logger LOG = LoggerFactory.getLogger(Compression.class);
    private static final Set<Compression> COMPRESSIONS =
        Arrays.stream(values())
            .filter(Compression::works)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(Compression.class)));
  }

  private boolean works() {
    try {
      byte[] plain = new byte[256];
      GrowingBytes compressed = new GrowingBytes(0, 2 * plain.length);
      Codec codec = Codec.of(this);
      codec.compress(plain, 0, plain.length, compressed);
      return codec.decompress(compressed.view(), plain.length).remaining() == plain.length;
    } catch (CorruptBatchException | RuntimeException | LinkageError e) {
      LoadedCodecs.LOG.error(
          "codec cannot be loaded, its topics are written uncompressed: compression={}", this, e);
      return false;
    }
  }

  /** Returns the codec as settings write it, such as {@code lz4}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The value of the lowest three bits of a batch's attributes. */
  public int id() {
    return id;
  }
}
