package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * Compresses and decompresses the records of a batch, using the same framing as Kafka clients. It
 * rejects frames that Kafka's Java client or librdkafka cannot read, because their consumers would
 * never get past the batch. Thread-safe; any state kept between calls is thread-local.
 */
sealed interface Codec permits PlainCodec, GzipCodec, SnappyCodec, Lz4Codec, ZstdCodec {
  /** Returns the codec for a compression type. */
  static Codec of(Compression compression) {
    return switch (compression) {
      case NONE -> PlainCodec.INSTANCE;
      case GZIP -> GzipCodec.INSTANCE;
      case SNAPPY -> SnappyCodec.INSTANCE;
      case LZ4 -> Lz4Codec.INSTANCE;
      case ZSTD -> ZstdCodec.INSTANCE;
    };
  }

  /** Returns a view of the remaining bytes that has an array, and copies them only if it must. */
  static ByteBuffer withArray(ByteBuffer source) {
    return source.hasArray()
        ? source.slice()
        : ByteBuffer.allocate(source.remaining()).put(source.duplicate()).flip();
  }

  /**
   * Compresses {@code source[start, start + length)} and appends the result to {@code target}. All
   * replicas get the same bytes.
   */
  void compress(byte[] source, int start, int length, GrowableBuffer target);

  /** Like {@link #compress}, for bytes that one process computes and then replicates. */
  default void compressOnce(byte[] source, int start, int length, GrowableBuffer target) {
    compress(source, start, length, target);
  }

  /**
   * Decompresses the remaining bytes of {@code source} into {@code target}, without changing the
   * source position. Memory usage grows with the actual output, never with a size declared in a
   * header.
   *
   * @param target an empty buffer
   * @throws CorruptBatchException.TooLarge if the output exceeds the target's limit
   * @throws CorruptBatchException if the input is not valid for this codec
   */
  void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException;

  /**
   * Decompresses the remaining bytes of a stored batch into a buffer that the caller may retain.
   * The result is either a view of {@code source}, or backed by a new array of at most twice its
   * size.
   *
   * @throws CorruptBatchException if the input is invalid, or the output exceeds {@code limitBytes}
   */
  default ByteBuffer decompress(ByteBuffer source, int limitBytes) throws CorruptBatchException {
    GrowableBuffer uncompressed = new GrowableBuffer(0, limitBytes);
    decompress(source, uncompressed);
    return uncompressed.toTrimmedBuffer();
  }
}
