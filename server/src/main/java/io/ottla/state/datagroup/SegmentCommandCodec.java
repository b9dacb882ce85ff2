package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.ErasePrefix;
import io.ottla.state.datagroup.DataCommand.OfSegments;
import io.ottla.state.datagroup.DataCommand.OffloadSegment;
import io.ottla.state.datagroup.DataCommand.PrepareErasure;
import io.ottla.state.datagroup.DataCommand.RecallBatches;
import io.ottla.state.datagroup.DataCommand.RollSegment;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogTiering;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.segment.RemoteSegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Serializes the arguments of {@link OfSegments} commands, in the format that {@link
 * DataEntryCodec} describes. Stateless.
 */
final class SegmentCommandCodec {
  private static final byte COMPACT = 6;
  private static final byte ROLL_SEGMENT = 21;
  private static final byte PREPARE_ERASURE = 22;
  private static final byte ERASE_PREFIX = 23;
  private static final byte OFFLOAD_SEGMENT = 40;
  private static final byte RECALL_BATCHES = 41;

  private SegmentCommandCodec() {}

  static byte kindOf(OfSegments command) {
    return switch (command) {
      case Compact _ -> COMPACT;
      case RollSegment _ -> ROLL_SEGMENT;
      case PrepareErasure _ -> PREPARE_ERASURE;
      case ErasePrefix _ -> ERASE_PREFIX;
      case OffloadSegment _ -> OFFLOAD_SEGMENT;
      case RecallBatches _ -> RECALL_BATCHES;
    };
  }

  static int argumentBytes(OfSegments command) {
    return switch (command) {
      case RollSegment _, PrepareErasure _ -> Long.BYTES;
      case ErasePrefix _ -> Long.BYTES + 1;
      case Compact compact ->
          2 * Long.BYTES + 1 + compact.compaction().retained().bytes().remaining();
      case OffloadSegment(_, _, _, RemoteSegment object) ->
          3 * Long.BYTES + 2 * Short.BYTES + object.key().length() + object.sha256().length();
      case RecallBatches(_, _, LogTiering.Recall recall) ->
          3 * Long.BYTES + recall.batches().remaining();
    };
  }

  static void writeArguments(OfSegments command, ByteBuffer out) {
    switch (command) {
      case Compact compact -> writeCompaction(compact.compaction(), out);
      case RollSegment roll -> out.putLong(roll.baseOffset());
      case PrepareErasure prepare -> out.putLong(prepare.offset());
      case ErasePrefix erase -> out.putLong(erase.offset()).put((byte) erase.compression().id());
      case OffloadSegment(_, _, long baseOffset, RemoteSegment object) -> {
        out.putLong(baseOffset);
        writeText(object.key(), out);
        out.putLong(object.sizeBytes());
        writeText(object.sha256(), out);
        out.putLong(object.logBytes());
      }
      case RecallBatches(_, _, LogTiering.Recall recall) -> {
        out.putLong(recall.baseOffset()).putLong(recall.nextOffset());
        out.putLong(recall.positionBytes()).put(recall.batches().duplicate());
      }
    }
  }

  static OfSegments read(byte kind, UUID topicId, int partition, ByteBuffer body)
      throws CorruptEntryException {
    return switch (kind) {
      case COMPACT -> new Compact(topicId, partition, readCompaction(body));
      case ROLL_SEGMENT -> new RollSegment(topicId, partition, body.getLong());
      case PREPARE_ERASURE -> new PrepareErasure(topicId, partition, body.getLong());
      case ERASE_PREFIX ->
          new ErasePrefix(topicId, partition, body.getLong(), compressionForId(body.get()));
      case OFFLOAD_SEGMENT ->
          new OffloadSegment(topicId, partition, body.getLong(), readObject(body));
      case RECALL_BATCHES -> new RecallBatches(topicId, partition, readRecall(body));
      default -> throw new CorruptEntryException("unknown command kind: kind=" + kind);
    };
  }

  private static RemoteSegment readObject(ByteBuffer in) {
    return new RemoteSegment(readText(in), in.getLong(), readText(in), in.getLong());
  }

  private static LogTiering.Recall readRecall(ByteBuffer in) {
    return new LogTiering.Recall(
        in.getLong(), in.getLong(), in.getLong(), DataEntryCodec.readRemaining(in));
  }

  private static void writeText(String text, ByteBuffer out) {
    out.putShort((short) text.length()).put(text.getBytes(StandardCharsets.US_ASCII));
  }

  private static String readText(ByteBuffer in) {
    byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(bytes);
    return new String(bytes, StandardCharsets.US_ASCII);
  }

  private static void writeCompaction(Compaction compaction, ByteBuffer out) {
    out.putLong(compaction.firstBaseOffset()).putLong(compaction.nextOffset());
    out.put((byte) compaction.compression().id());
    out.put(compaction.retained().bytes());
  }

  private static Compaction readCompaction(ByteBuffer in) throws CorruptEntryException {
    long firstBaseOffset = in.getLong();
    long nextOffset = in.getLong();
    Compression compression = compressionForId(in.get());
    RetainedOffsets retainedOffsets =
        RetainedOffsets.decode(in)
            .orElseThrow(
                () -> new CorruptEntryException("malformed kept offsets in compaction command"));
    in.position(in.limit());
    return new Compaction(firstBaseOffset, nextOffset, compression, retainedOffsets);
  }

  private static Compression compressionForId(byte id) throws CorruptEntryException {
    for (Compression compression : Compression.values()) {
      if (compression.id() == id) {
        return compression;
      }
    }
    throw new CorruptEntryException("unknown compression codec: id=" + id);
  }
}
