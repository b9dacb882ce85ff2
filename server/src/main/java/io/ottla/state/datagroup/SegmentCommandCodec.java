package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.AdvanceErasures;
import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.ContinueErasure;
import io.ottla.state.datagroup.DataCommand.EraseRecords;
import io.ottla.state.datagroup.DataCommand.OfSegments;
import io.ottla.state.datagroup.DataCommand.OffloadSegment;
import io.ottla.state.datagroup.DataCommand.PrepareErasure;
import io.ottla.state.datagroup.DataCommand.RecallBatches;
import io.ottla.state.datagroup.DataCommand.RollSegment;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogTiering;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.Compression;
import io.ottla.storage.segment.RemoteSegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Serializes the arguments of {@link OfSegments} commands, in the format that {@link
 * DataEntryCodec} describes. Stateless.
 */
final class SegmentCommandCodec {
  private static final byte COMPACT = 6;
  private static final byte ROLL_SEGMENT = 21;
  private static final byte PREPARE_ERASURE = 22;
  private static final byte ERASE_RECORDS = 23;
  private static final byte CONTINUE_ERASURE = 27;
  private static final byte ADVANCE_ERASURES = 28;
  private static final byte OFFLOAD_SEGMENT = 40;
  private static final byte RECALL_BATCHES = 41;

  private SegmentCommandCodec() {}

  static byte kindOf(OfSegments command) {
    return switch (command) {
      case Compact _ -> COMPACT;
      case RollSegment _ -> ROLL_SEGMENT;
      case PrepareErasure _ -> PREPARE_ERASURE;
      case ContinueErasure _ -> CONTINUE_ERASURE;
      case EraseRecords _ -> ERASE_RECORDS;
      case AdvanceErasures _ -> ADVANCE_ERASURES;
      case OffloadSegment _ -> OFFLOAD_SEGMENT;
      case RecallBatches _ -> RECALL_BATCHES;
    };
  }

  static int argumentBytes(OfSegments command) {
    return switch (command) {
      case RollSegment _ -> Long.BYTES;
      case PrepareErasure prepare -> sizeBytes(prepare.erasure());
      case ContinueErasure _ -> 0;
      case EraseRecords erase ->
          ErasureProgress.sizeBytes(erase.progress()) + sizeBytes(erase.erasure());
      case AdvanceErasures advance -> ErasureProgress.sizeBytes(advance.progress());
      case Compact compact ->
          2 * Long.BYTES + 1 + compact.compaction().retained().bytes().remaining();
      case OffloadSegment(_, _, _, _, RemoteSegment object) ->
          3 * Long.BYTES
              + Integer.BYTES
              + 2 * Short.BYTES
              + object.key().length()
              + object.sha256().length();
      case RecallBatches(_, _, LogTiering.Recall recall) ->
          3 * Long.BYTES + Integer.BYTES + recall.batches().remaining();
    };
  }

  static void writeArguments(OfSegments command, ByteBuffer out) {
    switch (command) {
      case Compact compact -> writeCompaction(compact.compaction(), out);
      case RollSegment roll -> out.putLong(roll.baseOffset());
      case PrepareErasure prepare -> writeErasure(prepare.erasure(), out);
      case ContinueErasure _ -> {}
      case EraseRecords erase -> {
        ErasureProgress.write(erase.progress(), out);
        writeErasure(erase.erasure(), out);
      }
      case AdvanceErasures advance -> ErasureProgress.write(advance.progress(), out);
      case OffloadSegment(_, _, long baseOffset, int rewrites, RemoteSegment object) -> {
        out.putLong(baseOffset).putInt(rewrites);
        writeText(object.key(), out);
        out.putLong(object.sizeBytes());
        writeText(object.sha256(), out);
        out.putLong(object.logBytes());
      }
      case RecallBatches(_, _, LogTiering.Recall recall) -> {
        out.putLong(recall.baseOffset()).putInt(recall.rewrites()).putLong(recall.nextOffset());
        out.putLong(recall.positionBytes()).put(recall.batches().duplicate());
      }
    }
  }

  static OfSegments read(byte kind, UUID topicId, int partition, ByteBuffer body)
      throws CorruptEntryException {
    return switch (kind) {
      case COMPACT -> new Compact(topicId, partition, readCompaction(body));
      case ROLL_SEGMENT -> new RollSegment(topicId, partition, body.getLong());
      case PREPARE_ERASURE -> new PrepareErasure(topicId, partition, readErasure(body));
      case CONTINUE_ERASURE -> new ContinueErasure(topicId, partition);
      case ERASE_RECORDS -> {
        Map<UUID, ErasureProgress> progress = ErasureProgress.read(body);
        yield new EraseRecords(topicId, partition, readErasure(body), progress);
      }
      case ADVANCE_ERASURES -> new AdvanceErasures(topicId, partition, ErasureProgress.read(body));
      case OFFLOAD_SEGMENT ->
          new OffloadSegment(topicId, partition, body.getLong(), body.getInt(), readObject(body));
      case RECALL_BATCHES -> new RecallBatches(topicId, partition, readRecall(body));
      default -> throw new CorruptEntryException("unknown command kind: kind=" + kind);
    };
  }

  static DataCommand readForgetErasures(ByteBuffer in) {
    List<UUID> ids = new ArrayList<>();
    while (in.hasRemaining()) {
      ids.add(new UUID(in.getLong(), in.getLong()));
    }
    return new DataCommand.ForgetErasures(ids);
  }

  private static RemoteSegment readObject(ByteBuffer in) {
    return new RemoteSegment(readText(in), in.getLong(), readText(in), in.getLong());
  }

  private static LogTiering.Recall readRecall(ByteBuffer in) {
    return new LogTiering.Recall(
        in.getLong(), in.getInt(), in.getLong(), in.getLong(), DataEntryCodec.readRemaining(in));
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
    return new Compaction(firstBaseOffset, nextOffset, compression, readRetained(in));
  }

  private static int sizeBytes(SegmentErasure erasure) {
    return 2 * Long.BYTES + Integer.BYTES + erasure.retained().bytes().remaining();
  }

  private static void writeErasure(SegmentErasure erasure, ByteBuffer out) {
    out.putLong(erasure.firstOffset()).putLong(erasure.nextOffset()).putInt(erasure.rewrites());
    out.put(erasure.retained().bytes());
  }

  private static SegmentErasure readErasure(ByteBuffer in) throws CorruptEntryException {
    return new SegmentErasure(in.getLong(), in.getLong(), in.getInt(), readRetained(in));
  }

  /** Returns a copy, because an unfinished erasure keeps it for longer than the entry exists. */
  private static RetainedOffsets readRetained(ByteBuffer in) throws CorruptEntryException {
    return RetainedOffsets.decode(ByteBuffer.allocate(in.remaining()).put(in).flip())
        .orElseThrow(() -> new CorruptEntryException("malformed kept offsets in command"));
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
