package io.ottla.state.queue;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.UUID;

/** Serialization that the checkpoints and commands of queues share. Stateless. */
final class QueueCodec {
  private QueueCodec() {}

  static DataOutputStream writeKey(QueueKey key, DataOutputStream out) throws IOException {
    out.writeLong(key.topicId().getMostSignificantBits());
    out.writeLong(key.topicId().getLeastSignificantBits());
    out.writeInt(key.partition());
    out.writeLong(key.sourceId());
    return out;
  }

  static QueueKey readKey(DataInputStream in) throws IOException {
    return new QueueKey(new UUID(in.readLong(), in.readLong()), in.readInt(), in.readLong());
  }

  interface Encoder {
    void writeTo(DataOutputStream out) throws IOException;
  }

  static byte[] encode(Encoder encoder) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encoder.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }
}
