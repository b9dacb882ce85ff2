package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * Compresses and decompresses the records part of a batch, in the framing that Kafka's clients use.
 * Thread-safe; state that an algorithm keeps between calls is per thread.
 */
sealed interface Codec permits PlainCodec, GzipCodec, SnappyCodec, Lz4Codec, ZstdCodec {
  /** Returns the codec of a compression. */
  static Codec of(Compression compression) {
    return switch (compression) {
      case NONE -> PlainCodec.INSTANCE;
      case GZIP -> GzipCodec.INSTANCE;
      case SNAPPY -> SnappyCodec.INSTANCE;
      case LZ4 -> Lz4Codec.INSTANCE;
      case ZSTD -> ZstdCodec.INSTANCE;
    };
  }

  /** Appends the compressed form of {@code source[start, start + length)} to {@code target}. */
  void compress(byte[] source, int start, int length, GrowingBytes target);

  /**
   * Appends the decompressed form of all of {@code source}, whose position does not change. Memory
   * grows with the actual output, never with the size that a header claims.
   *
   * @param target an empty buffer
   * @throws CorruptBatchException.TooLarge if the output exceeds the target's limit
   * @throws CorruptBatchException if the bytes are not in this codec's format
   */
  void decompress(ByteBuffer source, GrowingBytes target) throws CorruptBatchException;

  /**
   * Decompresses all of {@code source} for readers that keep the result. It is in memory of its
   * own, at most twice its size, or in {@code source} itself.
   *
   * @throws CorruptBatchException as the other method does
   */
  default ByteBuffer decompress(ByteBuffer source, int limitBytes) throws CorruptBatchException {
    GrowingBytes plain = new GrowingBytes(0, limitBytes);
    decompress(source, plain);
    return plain.toKeep();
  }
}
