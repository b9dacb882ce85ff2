package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.state.queue.QueueTable.QueueKey;

/** The formats that several classes of this package share. Stateless. */
final class QueueCodec {
  /** Hand-written, because a scan has one for each event that matches. */
  private static final BinaryCodec<Scan.Match> MATCH =
      BinaryCodec.of(
          Scan.Match.class,
          (match, out) ->
              out.putLong(match.offset()).putLong(match.keyHash()).putLong(match.dueMs()),
          in -> new Scan.Match(in.getLong(), in.getLong(), in.getLong()));

  static final BinaryCodec<QueueCommand> COMMAND = RecordCodecs.of(QueueCommand.class, MATCH);
  static final BinaryCodec<QueueKey> KEY = RecordCodecs.of(QueueKey.class);

  private QueueCodec() {}
}
