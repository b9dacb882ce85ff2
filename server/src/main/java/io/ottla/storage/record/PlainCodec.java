package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * The pass-through codec for uncompressed batches. Avoids copying where the caller accepts a view.
 */
enum PlainCodec implements Codec {
  INSTANCE;

  @Override
  public void compress(byte[] source, int start, int length, GrowableBuffer target) {
    target.append(source, start, length);
  }

  @Override
  public void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException {
    target.checkLimit(source.remaining());
    target.append(source);
  }

  @Override
  public ByteBuffer decompress(ByteBuffer source, int limitBytes) throws CorruptBatchException {
    if (source.remaining() > limitBytes) {
      throw new CorruptBatchException.TooLarge(limitBytes);
    }
    return source.slice();
  }
}
