package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AlterPartition;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.CompleteCompaction;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DigestState;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.datagroup.DataCommand.DropSplitCheckpoints;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.datagroup.DataCommand.ExpireProducers;
import io.ottla.state.datagroup.DataCommand.FenceAppends;
import io.ottla.state.datagroup.DataCommand.FencePartitionCount;
import io.ottla.state.datagroup.DataCommand.LogAttempt;
import io.ottla.state.datagroup.DataCommand.OfPartition;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.datagroup.DataCommand.OfSegments;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataCommand.Padding;
import io.ottla.state.datagroup.DataCommand.RestoreIds;
import io.ottla.state.datagroup.DataCommand.RestorePartition;
import io.ottla.state.datagroup.DataCommand.SetLimits;
import io.ottla.state.datagroup.DataCommand.SplitGroup;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.AbortedRange;
import io.ottla.state.webhook.LoggedAttempt;
import io.ottla.storage.record.Delay;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Serializes a list of commands as the payload of a data group's journal entry. Stateless.
 *
 * <h2>Format</h2>
 *
 * All numbers are big-endian. The journal's checksum covers the payload.
 *
 * <pre>{@code
 * payload      byte version = 1 | int count | count × command
 * command      byte kind | int bodyBytes | body
 *
 * Partition commands: the body is a partitionId, followed by these arguments
 *  1 append           token | batch
 *  2 create           config | topic name (UTF-8)
 *  3 alter            config
 *  4 drop             none
 *  5 trim             long newStartOffset | aborted ranges (long first, end) up to the end
 *  6 compact          long firstBaseOffset | long nextOffset | byte Kafka compression id
 *                     | RetainedOffsets
 *  9 restore          long firstOffset | config | topic name (UTF-8)
 * 10 append at        long baseOffset | delays | batch
 * 12 restore ids      IdWindow.Snapshot
 * 13 append delayed   delays | token | batch
 * 14 queue            long sourceId | QueueCommand
 * 20 fence            int partitionCount
 * 21 roll             long baseOffset
 * 22 prepare erasure  erasure
 * 23 erase records    ErasureProgress by erasure id | erasure
 * 25 complete compaction  long endOffset | long timeMs | long firstTombstoneOffset
 * 27 continue erasure none
 * 28 advance erasures ErasureProgress by erasure id
 * 30 log attempt      long sourceId | LoggedAttempt
 * 40 offload          long baseOffset | int rewrites | text key | long sizeBytes | text sha256
 *                     | long logBytes
 * 41 recall           long baseOffset | int rewrites | long nextOffset | long positionBytes
 *                     | batches
 *
 * Group commands: the body is
 *  7 expire producers         int count | count × long producerId
 *  8 evict sequences          long idleBeforeMs | int keepCount
 * 11 expire idle producers    byte isHttp | long idleBeforeMs | optional owner
 * 15 split                    int groupCount | int count
 *                             | count × (int child | int n | n × partitionId)
 * 16 drop split checkpoints   int groupCount
 * 17 transaction              TransactionCommand
 * 18 set limits               StateLimits
 * 19 digest state             long checkId
 * 24 padding                  zeros
 * 26 fence appends            long topicId msb, lsb | byte isFenced
 * 29 forget erasures          (long id msb, lsb) up to the end
 *
 * token: a type byte, followed by
 *  0 no token         nothing
 *  2 HTTP sequence    long producerId | short epoch | long sequence
 *                     | mark before | mark after | long timestampMs | owner
 *                     | int partitionCount | byte isRecorded
 *  3 Kafka batch      byte isOldest | long transactionNumber | owner
 *                     The producer and sequence are in the batch header.
 *  5 event ids        IdDedupToken
 *
 * partitionId  long topicId msb | long topicId lsb | int partition
 * delays       int count | count × (int first | int end | long dueMs)
 * erasure      long firstOffset | long nextOffset | int rewrites | RetainedOffsets
 * mark         long line | long checksum
 * text         unsigned short length | ASCII
 * owner        unsigned byte length | id (ASCII)
 * config       long segmentBytes | long segmentMs | long retentionMs | long retentionBytes
 *              | long minIdWindowMs
 *              | byte cleanup policy, plus 16 if the partition uses log append time
 * }</pre>
 */
public final class DataEntryCodec {
  /** The footprint of a command, and of a segment or queue state that it may create. */
  private static final int COMMAND_HEAP_BYTES = 768;

  static final int CONFIG_BYTES = 5 * Long.BYTES + 1;

  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final int COMMAND_HEADER_BYTES = 1 + Integer.BYTES;
  private static final int PARTITION_ID_BYTES = 2 * Long.BYTES + Integer.BYTES;
  private static final int SEQUENCE_TOKEN_BYTES =
      Long.BYTES + Short.BYTES + 6 * Long.BYTES + Integer.BYTES + 1;
  private static final byte NO_TOKEN = 0;
  private static final byte SEQUENCE_TOKEN = 2;
  private static final byte BATCH_TOKEN = 3;
  private static final byte ID_TOKEN = 5;

  // Cleanup policy codes.
  private static final byte POLICY_DELETE = 0;
  private static final byte POLICY_COMPACT = 1;
  private static final byte POLICY_COMPACT_DELETE = 2;

  /** The bit in the cleanup policy byte that encodes {@link PartitionConfig#usesLogAppendTime}. */
  private static final byte LOG_APPEND_TIME_FLAG = 16;

  private static final byte APPEND = 1;
  private static final byte CREATE = 2;
  private static final byte ALTER = 3;
  private static final byte DROP = 4;
  private static final byte TRIM = 5;
  private static final byte EXPIRE_PRODUCERS = 7;
  private static final byte EVICT_SEQUENCES = 8;
  private static final byte RESTORE = 9;
  private static final byte APPEND_AT = 10;
  private static final byte EXPIRE_IDLE_PRODUCERS = 11;
  private static final byte RESTORE_IDS = 12;
  private static final byte APPEND_DELAYED = 13;
  private static final byte QUEUE = 14;
  private static final byte SPLIT = 15;
  private static final byte DROP_SPLIT_CHECKPOINTS = 16;
  private static final byte TRANSACTION = 17;
  private static final byte SET_LIMITS = 18;
  private static final byte DIGEST_STATE = 19;
  private static final byte FENCE_PARTITION_COUNT = 20;
  private static final byte PADDING = 24;
  private static final byte COMPLETE_COMPACTION = 25;
  private static final byte FENCE_APPENDS = 26;
  private static final byte FORGET_ERASURES = 29;
  private static final byte LOG_ATTEMPT = 30;

  private DataEntryCodec() {}

  /** Returns the encoded size of a command, including its header. */
  public static int sizeBytes(DataCommand command) {
    return COMMAND_HEADER_BYTES + bodyBytes(command);
  }

  /** Returns the number of bytes that delays add to an append. */
  public static int sizeBytes(List<Delay> delays) {
    return delays.isEmpty() ? 0 : delayListBytes(delays);
  }

  private static int delayListBytes(List<Delay> delays) {
    return Integer.BYTES + delays.size() * (2 * Integer.BYTES + Long.BYTES);
  }

  private static int bodyBytes(DataCommand command) {
    return switch (command) {
      case OfPartition ofPartition -> PARTITION_ID_BYTES + argumentBytes(ofPartition);
      case ExpireProducers expire -> Integer.BYTES + expire.producerIds().size() * Long.BYTES;
      case EvictSequences evict -> Long.BYTES + Integer.BYTES;
      case ExpireIdleProducers expire ->
          1 + Long.BYTES + expire.owner().map(DataEntryCodec::ownerBytes).orElse(0);
      case SplitGroup split ->
          2 * Integer.BYTES
              + split.children().values().stream()
                  .mapToInt(ids -> 2 * Integer.BYTES + ids.size() * PARTITION_ID_BYTES)
                  .sum();
      case DropSplitCheckpoints _ -> Integer.BYTES;
      case DigestState _ -> Long.BYTES;
      case FenceAppends _ -> 2 * Long.BYTES + 1;
      case DataCommand.ForgetErasures forget -> 2 * Long.BYTES * forget.erasureIds().size();
      case Padding padding -> padding.sizeBytes();
      case SetLimits set -> set.limits().toBytes().length;
      case OfTransaction transaction -> transaction.payload().remaining();
    };
  }

  private static int argumentBytes(OfPartition command) {
    return switch (command) {
      case Append append ->
          sizeBytes(append.delays())
              + 1
              + tokenBytes(append.dedupToken())
              + append.batch().remaining();
      case OfQueue queue -> Long.BYTES + queue.payload().remaining();
      case CreatePartition create ->
          CONFIG_BYTES + create.topicName().getBytes(StandardCharsets.UTF_8).length;
      case RestorePartition restore -> Long.BYTES + argumentBytes(restore.toCreatePartition());
      case AppendAt append ->
          Long.BYTES + delayListBytes(append.delays()) + append.batch().remaining();
      case RestoreIds restore -> restore.ids().sizeBytes();
      case AlterPartition alter -> CONFIG_BYTES;
      case DropPartition drop -> 0;
      case CompleteCompaction _ -> 3 * Long.BYTES;
      case LogAttempt log -> Long.BYTES + log.attempt().toBytes().length;
      case FencePartitionCount _ -> Integer.BYTES;
      case AdvanceLogStartOffset trim -> Long.BYTES + trim.aborted().size() * 2 * Long.BYTES;
      case OfSegments change -> SegmentCommandCodec.argumentBytes(change);
    };
  }

  private static int tokenBytes(Optional<DedupToken> token) {
    return switch (token.orElse(null)) {
      case null -> 0;
      case DedupToken.OfBatch batch -> 1 + Long.BYTES + ownerBytes(batch.owner());
      case SequenceDedupToken sequence -> SEQUENCE_TOKEN_BYTES + ownerBytes(sequence.owner());
      case IdDedupToken ids -> ids.sizeBytes();
    };
  }

  /** Encodes commands as an entry payload, without changing the positions of their buffers. */
  public static ByteBuffer encode(List<? extends DataCommand> commands) {
    int sizeBytes = HEADER_BYTES;
    for (DataCommand command : commands) {
      sizeBytes += sizeBytes(command);
    }
    ByteBuffer out = ByteBuffer.allocate(sizeBytes);
    out.put(VERSION).putInt(commands.size());
    for (DataCommand command : commands) {
      write(command, out);
    }
    return out.flip();
  }

  private static void write(DataCommand command, ByteBuffer out) {
    out.put(
        switch (command) {
          case Append append -> append.delays().isEmpty() ? APPEND : APPEND_DELAYED;
          case OfQueue queue -> QUEUE;
          case CreatePartition create -> CREATE;
          case RestorePartition restore -> RESTORE;
          case AppendAt append -> APPEND_AT;
          case RestoreIds restore -> RESTORE_IDS;
          case AlterPartition alter -> ALTER;
          case DropPartition drop -> DROP;
          case FencePartitionCount _ -> FENCE_PARTITION_COUNT;
          case FenceAppends _ -> FENCE_APPENDS;
          case DataCommand.ForgetErasures _ -> FORGET_ERASURES;
          case AdvanceLogStartOffset trim -> TRIM;
          case OfSegments change -> SegmentCommandCodec.kindOf(change);
          case CompleteCompaction _ -> COMPLETE_COMPACTION;
          case LogAttempt _ -> LOG_ATTEMPT;
          case Padding _ -> PADDING;
          case ExpireProducers expire -> EXPIRE_PRODUCERS;
          case EvictSequences evict -> EVICT_SEQUENCES;
          case ExpireIdleProducers expire -> EXPIRE_IDLE_PRODUCERS;
          case SplitGroup _ -> SPLIT;
          case DigestState _ -> DIGEST_STATE;
          case SetLimits _ -> SET_LIMITS;
          case DropSplitCheckpoints _ -> DROP_SPLIT_CHECKPOINTS;
          case OfTransaction _ -> TRANSACTION;
        });
    out.putInt(bodyBytes(command));
    switch (command) {
      case OfPartition ofPartition -> writeBody(ofPartition, out);
      case ExpireProducers expire -> {
        out.putInt(expire.producerIds().size());
        expire.producerIds().forEach(out::putLong);
      }
      case EvictSequences evict -> out.putLong(evict.idleBeforeMs()).putInt(evict.keepCount());
      case ExpireIdleProducers expire -> {
        out.put((byte) (expire.kind() == StateKind.HTTP_PRODUCER_STATE ? 1 : 0));
        out.putLong(expire.idleBeforeMs());
        expire.owner().ifPresent(owner -> writeOwner(owner, out));
      }
      case SplitGroup split -> writeSplit(split, out);
      case DigestState digest -> out.putLong(digest.checkId());
      case FenceAppends fence ->
          writeTopicId(fence.topicId(), out).put((byte) (fence.isFenced() ? 1 : 0));
      case DataCommand.ForgetErasures forget ->
          forget.erasureIds().forEach(id -> writeTopicId(id, out));
      case Padding padding -> out.position(out.position() + padding.sizeBytes());
      case SetLimits set -> out.put(set.limits().toBytes());
      case DropSplitCheckpoints drop -> out.putInt(drop.groupCount());
      case OfTransaction transaction -> out.put(transaction.payload().duplicate());
    }
  }

  private static void writeSplit(SplitGroup split, ByteBuffer out) {
    out.putInt(split.groupCount()).putInt(split.children().size());
    split
        .children()
        .forEach(
            (child, ids) -> {
              out.putInt(child).putInt(ids.size());
              ids.forEach(id -> writePartitionId(id.topicId(), id.partition(), out));
            });
  }

  static ByteBuffer writeTopicId(UUID topicId, ByteBuffer out) {
    return out.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
  }

  static void writePartitionId(UUID topicId, int partition, ByteBuffer out) {
    writeTopicId(topicId, out).putInt(partition);
  }

  private static void writeBody(OfPartition command, ByteBuffer out) {
    writePartitionId(command.topicId(), command.partition(), out);
    switch (command) {
      case LogAttempt log -> out.putLong(log.sourceId()).put(log.attempt().toBytes());
      case OfQueue queue -> out.putLong(queue.sourceId()).put(queue.payload().duplicate());
      case Append append -> {
        if (!append.delays().isEmpty()) {
          writeDelays(append.delays(), out);
        }
        writeToken(append.dedupToken(), out);
        out.put(append.batch().duplicate());
      }
      case CreatePartition create -> writeCreatePartition(create, out);
      case RestorePartition restore ->
          writeCreatePartition(restore.toCreatePartition(), out.putLong(restore.firstOffset()));
      case AppendAt append -> {
        writeDelays(append.delays(), out.putLong(append.baseOffset()));
        out.put(append.batch().duplicate());
      }
      case RestoreIds restore -> out.put(restore.ids().toBytes());
      case AlterPartition alter -> writeConfig(alter.config(), out);
      case DropPartition drop -> {}
      case FencePartitionCount fence -> out.putInt(fence.partitionCount());
      case AdvanceLogStartOffset trim -> {
        out.putLong(trim.newStartOffset());
        trim.aborted().forEach(range -> out.putLong(range.first()).putLong(range.end()));
      }
      case OfSegments change -> SegmentCommandCodec.writeArguments(change, out);
      case CompleteCompaction complete ->
          out.putLong(complete.pass().endOffset())
              .putLong(complete.pass().timeMs())
              .putLong(complete.firstTombstoneOffset());
    }
  }

  private static void writeDelays(List<Delay> delays, ByteBuffer out) {
    out.putInt(delays.size());
    delays.forEach(delay -> out.putInt(delay.first()).putInt(delay.end()).putLong(delay.dueMs()));
  }

  private static void writeCreatePartition(CreatePartition create, ByteBuffer out) {
    writeConfig(create.config(), out);
    out.put(create.topicName().getBytes(StandardCharsets.UTF_8));
  }

  private static void writeToken(Optional<DedupToken> token, ByteBuffer out) {
    if (token.isEmpty()) {
      out.put(NO_TOKEN);
      return;
    }
    switch (token.get()) {
      case DedupToken.OfBatch(boolean isOldest, long transactionNumber, Owner owner) -> {
        out.put(BATCH_TOKEN).put((byte) (isOldest ? 1 : 0)).putLong(transactionNumber);
        writeOwner(owner, out);
      }
      case SequenceDedupToken sequenceToken -> writeToken(sequenceToken, out.put(SEQUENCE_TOKEN));
      case IdDedupToken ids -> ids.writeTo(out.put(ID_TOKEN));
    }
  }

  private static void writeToken(SequenceDedupToken sequenceToken, ByteBuffer out) {
    ProducerKey producer = sequenceToken.producer();
    out.putLong(producer.producerId()).putShort(producer.epoch());
    out.putLong(sequenceToken.sequence());
    writeMark(sequenceToken.before(), out);
    writeMark(sequenceToken.after(), out);
    out.putLong(sequenceToken.timestampMs());
    writeOwner(sequenceToken.owner(), out);
    Partitioning partitioning = sequenceToken.partitioning();
    out.putInt(partitioning.count()).put((byte) (partitioning.isRecorded() ? 1 : 0));
  }

  private static int ownerBytes(Owner owner) {
    return 1 + owner.id().length();
  }

  private static void writeOwner(Owner owner, ByteBuffer out) {
    out.put((byte) owner.id().length()).put(owner.id().getBytes(StandardCharsets.US_ASCII));
  }

  private static Owner readOwner(ByteBuffer in) throws CorruptEntryException {
    byte[] id = new byte[Byte.toUnsignedInt(in.get())];
    in.get(id);
    try {
      return new Owner(new String(id, StandardCharsets.US_ASCII));
    } catch (IllegalArgumentException e) {
      throw new CorruptEntryException("malformed owner", e);
    }
  }

  private static void writeMark(Mark mark, ByteBuffer out) {
    out.putLong(mark.line()).putLong(mark.checksum());
  }

  static void writeConfig(PartitionConfig config, ByteBuffer out) {
    out.putLong(config.segmentBytes()).putLong(config.segmentMs());
    out.putLong(config.retentionMs()).putLong(config.retentionBytes());
    out.putLong(config.minIdWindowMs());
    byte policy =
        config.compacted()
            ? config.retentionEnabled() ? POLICY_COMPACT_DELETE : POLICY_COMPACT
            : POLICY_DELETE;
    out.put((byte) (policy | (config.usesLogAppendTime() ? LOG_APPEND_TIME_FLAG : 0)));
  }

  /**
   * Decodes an entry payload. Record batches are returned as slices of {@code payload} and are not
   * validated.
   *
   * @throws CorruptEntryException if the payload is malformed or has an unsupported version
   */
  public static List<DataCommand> decode(ByteBuffer payload) throws CorruptEntryException {
    ByteBuffer in = payload.duplicate();
    try {
      byte version = in.get();
      if (version != VERSION) {
        throw new CorruptEntryException("unsupported entry version: version=" + version);
      }
      int count = in.getInt();
      if (count < 0 || count > in.remaining() / COMMAND_HEADER_BYTES) {
        throw new CorruptEntryException("invalid command count in entry: count=" + count);
      }
      HeapLimit.charge((long) count * COMMAND_HEAP_BYTES);
      List<DataCommand> commands = new ArrayList<>(count);
      for (int i = 0; i < count; i++) {
        commands.add(readCommand(in));
      }
      if (in.hasRemaining()) {
        throw new CorruptEntryException("entry has trailing bytes: bytes=" + in.remaining());
      }
      return commands;
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("entry is truncated", e);
    }
  }

  /** Returns whether a well-formed payload consists of one {@link Padding} command. */
  static boolean isPadding(ByteBuffer payload) {
    int start = payload.position();
    return payload.getInt(start + 1) == 1 && payload.get(start + HEADER_BYTES) == PADDING;
  }

  private static DataCommand readCommand(ByteBuffer in) throws CorruptEntryException {
    byte kind = in.get();
    int bodyBytes = in.getInt();
    if (bodyBytes < 0 || bodyBytes > in.remaining()) {
      throw new CorruptEntryException("command is truncated: bodyBytes=" + bodyBytes);
    }
    ByteBuffer body = in.slice(in.position(), bodyBytes);
    in.position(in.position() + bodyBytes);
    DataCommand command =
        switch (kind) {
          case EXPIRE_PRODUCERS -> readExpire(body);
          case EVICT_SEQUENCES -> readEvictSequences(body);
          case SPLIT -> readSplit(body);
          case DIGEST_STATE -> new DigestState(body.getLong());
          case FENCE_APPENDS ->
              new FenceAppends(new UUID(body.getLong(), body.getLong()), body.get() != 0);
          case FORGET_ERASURES -> SegmentCommandCodec.readForgetErasures(body);
          case PADDING -> new Padding(readRemaining(body).remaining());
          case SET_LIMITS -> new SetLimits(readLimits(body));
          case TRANSACTION -> new OfTransaction(readRemaining(body));
          case DROP_SPLIT_CHECKPOINTS -> new DropSplitCheckpoints(body.getInt());
          case EXPIRE_IDLE_PRODUCERS ->
              new ExpireIdleProducers(
                  body.get() == 1 ? StateKind.HTTP_PRODUCER_STATE : StateKind.KAFKA_PRODUCER_STATE,
                  body.getLong(),
                  body.hasRemaining() ? Optional.of(readOwner(body)) : Optional.empty());
          default -> readPartitionCommand(kind, body);
        };
    if (body.hasRemaining()) {
      throw new CorruptEntryException("command has trailing bytes: bytes=" + body.remaining());
    }
    return command;
  }

  private static OfPartition readPartitionCommand(byte kind, ByteBuffer body)
      throws CorruptEntryException {
    UUID topicId = new UUID(body.getLong(), body.getLong());
    int partition = body.getInt();
    return switch (kind) {
      case APPEND, APPEND_DELAYED -> {
        List<Delay> delays = kind == APPEND ? List.of() : readDelays(body);
        Optional<DedupToken> token = readToken(body);
        yield new Append(topicId, partition, readRemaining(body), token, delays);
      }
      case LOG_ATTEMPT ->
          new LogAttempt(topicId, partition, body.getLong(), LoggedAttempt.readFrom(body));
      case QUEUE -> new OfQueue(topicId, partition, body.getLong(), readRemaining(body));
      case CREATE -> {
        PartitionConfig config = readConfig(body);
        yield new CreatePartition(topicId, readTopicName(body), partition, config);
      }
      case RESTORE -> {
        long firstOffset = body.getLong();
        if (firstOffset < 0) {
          throw new CorruptEntryException("first offset is negative: " + firstOffset);
        }
        PartitionConfig config = readConfig(body);
        yield new RestorePartition(topicId, readTopicName(body), partition, config, firstOffset);
      }
      case APPEND_AT -> {
        long baseOffset = body.getLong();
        List<Delay> delays = readDelays(body);
        yield new AppendAt(topicId, partition, baseOffset, readRemaining(body), delays);
      }
      case RESTORE_IDS -> new RestoreIds(topicId, partition, IdWindow.Snapshot.readFrom(body));
      case ALTER -> new AlterPartition(topicId, partition, readConfig(body));
      case FENCE_PARTITION_COUNT -> new FencePartitionCount(topicId, partition, body.getInt());
      case DROP -> new DropPartition(topicId, partition);
      case TRIM -> new AdvanceLogStartOffset(topicId, partition, body.getLong(), readAborted(body));
      case COMPLETE_COMPACTION -> {
        var pass = new CompactionHistory.Pass(body.getLong(), body.getLong());
        yield new CompleteCompaction(topicId, partition, pass, body.getLong());
      }
      default -> SegmentCommandCodec.read(kind, topicId, partition, body);
    };
  }

  private static List<AbortedRange> readAborted(ByteBuffer body) {
    List<AbortedRange> ranges = new ArrayList<>();
    while (body.hasRemaining()) {
      ranges.add(new AbortedRange(body.getLong(), body.getLong()));
    }
    return ranges;
  }

  private static List<Delay> readDelays(ByteBuffer body) {
    List<Delay> delays = new ArrayList<>();
    for (int remaining = body.getInt(); remaining > 0; remaining--) {
      delays.add(new Delay(body.getInt(), body.getInt(), body.getLong()));
    }
    return delays;
  }

  static ByteBuffer readRemaining(ByteBuffer body) {
    ByteBuffer slice = body.slice();
    body.position(body.limit());
    return slice;
  }

  private static ExpireProducers readExpire(ByteBuffer body) throws CorruptEntryException {
    int count = body.getInt();
    if (count < 0 || count > body.remaining() / Long.BYTES) {
      throw new CorruptEntryException("invalid producer count: count=" + count);
    }
    List<Long> producerIds = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      producerIds.add(body.getLong());
    }
    return new ExpireProducers(producerIds);
  }

  static StateLimits readLimits(ByteBuffer in) throws CorruptEntryException {
    return StateLimits.readFrom(in)
        .orElseThrow(() -> new CorruptEntryException("malformed state limits"));
  }

  private static SplitGroup readSplit(ByteBuffer body) {
    SplitGroup split = new SplitGroup(body.getInt(), new TreeMap<>());
    for (int children = body.getInt(); children > 0; children--) {
      List<PartitionId> ids = new ArrayList<>();
      split.children().put(body.getInt(), ids);
      for (int remaining = body.getInt(); remaining > 0; remaining--) {
        ids.add(new PartitionId(new UUID(body.getLong(), body.getLong()), body.getInt()));
      }
    }
    return split;
  }

  private static EvictSequences readEvictSequences(ByteBuffer body) throws CorruptEntryException {
    long idleBeforeMs = body.getLong();
    int keepCount = body.getInt();
    if (keepCount < 0) {
      throw new CorruptEntryException(
          "number of sequences to keep is negative: keepCount=" + keepCount);
    }
    return new EvictSequences(idleBeforeMs, keepCount);
  }

  private static Optional<DedupToken> readToken(ByteBuffer in) throws CorruptEntryException {
    byte tokenType = in.get();
    return switch (tokenType) {
      case NO_TOKEN -> Optional.empty();
      case BATCH_TOKEN ->
          Optional.of(new DedupToken.OfBatch(in.get() == 1, in.getLong(), readOwner(in)));
      case ID_TOKEN -> Optional.of(IdDedupToken.readFrom(in));
      case SEQUENCE_TOKEN -> {
        ProducerKey producer = new ProducerKey(in.getLong(), in.getShort());
        long sequence = in.getLong();
        Mark before = readMark(in);
        Mark after = readMark(in);
        yield Optional.of(
            new SequenceDedupToken(
                producer,
                sequence,
                before,
                after,
                in.getLong(),
                readOwner(in),
                new Partitioning(in.getInt(), in.get() == 1)));
      }
      default -> throw new CorruptEntryException("unknown dedup token type: type=" + tokenType);
    };
  }

  private static Mark readMark(ByteBuffer in) {
    return new Mark(in.getLong(), in.getLong());
  }

  static PartitionConfig readConfig(ByteBuffer in) throws CorruptEntryException {
    long segmentBytes = in.getLong();
    long segmentMs = in.getLong();
    long retentionMs = in.getLong();
    long retentionBytes = in.getLong();
    long minIdWindowMs = in.getLong();
    byte flags = in.get();
    int policy = flags & ~LOG_APPEND_TIME_FLAG;
    if (policy < POLICY_DELETE || policy > POLICY_COMPACT_DELETE) {
      throw new CorruptEntryException("unknown cleanup policy: policy=" + policy);
    }
    return new PartitionConfig(
        segmentBytes,
        segmentMs,
        retentionMs,
        retentionBytes,
        policy != POLICY_DELETE,
        policy != POLICY_COMPACT,
        (flags & LOG_APPEND_TIME_FLAG) != 0,
        minIdWindowMs);
  }

  private static String readTopicName(ByteBuffer in) throws CorruptEntryException {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(in).toString();
    } catch (CharacterCodingException e) {
      throw new CorruptEntryException("topic name is not valid UTF-8", e);
    }
  }
}
