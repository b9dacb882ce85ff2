package io.ottla.storage.record;

import java.nio.ByteBuffer;

/** No compression: the bytes as they are, decompressed without a copy. */
enum PlainCodec implements Codec {
  INSTANCE;

  @Override
  public void compress(byte[] source, int start, int length, GrowingBytes target) {
    target.append(source, start, length);
  }

  @Override
  public void decompress(ByteBuffer source, GrowingBytes target) throws CorruptBatchException {
    target.requireRoomFor(source.remaining());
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
