package io.ottla.state.partition;

import io.ottla.state.partition.DataCommand.AlterPartition;
import io.ottla.state.partition.DataCommand.Append;
import io.ottla.state.partition.DataCommand.AppendAt;
import io.ottla.state.partition.DataCommand.Compact;
import io.ottla.state.partition.DataCommand.CreatePartition;
import io.ottla.state.partition.DataCommand.DropPartition;
import io.ottla.state.partition.DataCommand.DropSeeds;
import io.ottla.state.partition.DataCommand.ExpireProducers;
import io.ottla.state.partition.DataCommand.ForgetKafkaProducers;
import io.ottla.state.partition.DataCommand.OfPartition;
import io.ottla.state.partition.DataCommand.OfQueue;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.DataCommand.RestoreIds;
import io.ottla.state.partition.DataCommand.RestorePartition;
import io.ottla.state.partition.DataCommand.ShortenProducers;
import io.ottla.state.partition.DataCommand.SplitGroup;
import io.ottla.state.partition.DataCommand.TrimFront;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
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
 * The payload of a data group's entry, which is a list of commands. Stateless.
 *
 * <h2>The bytes</h2>
 *
 * <pre>{@code
 * byte version = 1 | int count | count × command                      big-endian
 * command   byte kind | int bodyBytes | body
 * body of 1 to 6, 9, 10, 12 to 14 long topicId msb, lsb | int partition | rest
 * rest of   1 append    byte claim = 0 | batch
 *                       byte claim = 2 | long producerId | short epoch | byte 0 | long sequence
 *                                      | mark before | mark after | long timestampMs | batch
 *                       byte claim = 3 | batch, whose header makes the claim
 *                       byte claim = 4 | batch, likewise; the oldest one of its producer
 *                       byte claim = 5 | IdDedupToken | batch
 *                       byte claim = 6 | byte isOldest | long transaction | batch, as with 3
 *           2 create    config | topic name, UTF-8
 *           3 alter     config
 *           4 drop      –
 *           5 trim      long newStartOffset
 *           6 compact   long firstBaseOffset | long nextOffset | byte compression, Kafka's id
 *                       | KeptOffsets
 *           9 restore   long firstOffset | config | topic name, UTF-8
 *           10 at       long baseOffset | batch
 *           12 ids      int mostIds | IdWindow
 *           13 delayed  int count | count × (int first | int end | long delayMs) | rest of 1
 *           14 queue    long source | QueueCommand
 * body of 7 expire      int count | count × long producerId
 *         8 shorten     long usedBeforeMs | int keep
 *         11 forget     long idleBeforeMs
 *         15 split      int size | int count | count × (int child | int n | n × (topicId | int partition))
 *         16 seeds      int size
 *         17 txn        TransactionCommand
 * mark      long line | long checksum
 * config    long segmentBytes | long segmentMs | long retentionMs | long retentionBytes
 *           | byte cleanup policy, plus 16 if records get their entry's time
 * }</pre>
 *
 * The journal's own checksum covers these bytes.
 */
public final class DataEntryCodec {
  static final int CONFIG_BYTES = 4 * Long.BYTES + 1;

  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final int COMMAND_HEADER_BYTES = 1 + Integer.BYTES;
  private static final int TARGET_BYTES = 2 * Long.BYTES + Integer.BYTES;
  private static final int CLAIM_BYTES = Long.BYTES + Short.BYTES + 1 + 6 * Long.BYTES;
  private static final byte NO_CLAIM = 0;
  private static final byte CLAIM = 2;
  private static final byte CLAIM_OF_BATCH = 3;
  private static final byte CLAIM_OF_OLDEST_BATCH = 4;
  private static final byte CLAIM_OF_IDS = 5;
  private static final byte CLAIM_OF_TRANSACTION = 6;

  /** A byte of each claim, which once was to tell kinds of producers apart. */
  private static final byte ONLY_KIND = 0;

  // The cleanup policies for old records.
  private static final byte RETAINED = 0;
  private static final byte COMPACTED = 1;
  private static final byte COMPACTED_AND_RETAINED = 2;

  /** The bit beside the cleanup policy for {@link PartitionConfig#stamped}. */
  private static final byte STAMPED = 16;

  private static final byte APPEND = 1;
  private static final byte CREATE = 2;
  private static final byte ALTER = 3;
  private static final byte DROP = 4;
  private static final byte TRIM = 5;
  private static final byte COMPACT = 6;
  private static final byte EXPIRE = 7;
  private static final byte SHORTEN = 8;
  private static final byte RESTORE = 9;
  private static final byte APPEND_AT = 10;
  private static final byte FORGET = 11;
  private static final byte RESTORE_IDS = 12;
  private static final byte APPEND_DELAYED = 13;
  private static final byte QUEUE = 14;
  private static final byte SPLIT = 15;
  private static final byte DROP_SEEDS = 16;
  private static final byte TRANSACTION = 17;

  private DataEntryCodec() {}

  /** Returns the number of bytes that one more command takes. */
  public static int sizeBytes(DataCommand command) {
    return COMMAND_HEADER_BYTES + bodyBytes(command);
  }

  /** Returns the number of bytes that delays add to an append. */
  public static int sizeBytes(List<Delay> delays) {
    return delays.isEmpty() ? 0 : Integer.BYTES + delays.size() * (2 * Integer.BYTES + Long.BYTES);
  }

  private static int bodyBytes(DataCommand command) {
    return switch (command) {
      case OfPartition ofPartition -> TARGET_BYTES + restBytes(ofPartition);
      case ExpireProducers expire -> Integer.BYTES + expire.producerIds().size() * Long.BYTES;
      case ShortenProducers shorten -> Long.BYTES + Integer.BYTES;
      case ForgetKafkaProducers forget -> Long.BYTES;
      case SplitGroup split ->
          2 * Integer.BYTES
              + split.children().values().stream()
                  .mapToInt(ids -> 2 * Integer.BYTES + ids.size() * TARGET_BYTES)
                  .sum();
      case DropSeeds _ -> Integer.BYTES;
      case OfTransaction transaction -> transaction.change().remaining();
    };
  }

  private static int restBytes(OfPartition command) {
    return switch (command) {
      case Append append ->
          sizeBytes(append.delays()) + 1 + claimBytes(append.claim()) + append.batch().remaining();
      case OfQueue queue -> Long.BYTES + queue.change().remaining();
      case CreatePartition create ->
          CONFIG_BYTES + create.topicName().getBytes(StandardCharsets.UTF_8).length;
      case RestorePartition restore -> Long.BYTES + restBytes(restore.creation());
      case AppendAt append -> Long.BYTES + append.batch().remaining();
      case RestoreIds restore -> Integer.BYTES + restore.ids().sizeBytes();
      case AlterPartition alter -> CONFIG_BYTES;
      case DropPartition drop -> 0;
      case TrimFront trim -> Long.BYTES;
      case Compact compact ->
          2 * Long.BYTES + 1 + compact.compaction().retained().bytes().remaining();
    };
  }

  private static int claimBytes(Optional<DedupToken> claim) {
    return switch (claim.orElse(null)) {
      case null -> 0;
      case DedupToken.OfBatch batch -> batch.transaction() == 0 ? 0 : 1 + Long.BYTES;
      case SequenceDedupToken _ -> CLAIM_BYTES;
      case IdDedupToken ids -> ids.sizeBytes();
    };
  }

  /**
   * Returns the payload of an entry with these commands. The positions of the commands' buffers do
   * not change.
   */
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
          case TrimFront trim -> TRIM;
          case Compact compact -> COMPACT;
          case ExpireProducers expire -> EXPIRE;
          case ShortenProducers shorten -> SHORTEN;
          case ForgetKafkaProducers forget -> FORGET;
          case SplitGroup _ -> SPLIT;
          case DropSeeds _ -> DROP_SEEDS;
          case OfTransaction _ -> TRANSACTION;
        });
    out.putInt(bodyBytes(command));
    switch (command) {
      case OfPartition ofPartition -> writeBody(ofPartition, out);
      case ExpireProducers expire -> {
        out.putInt(expire.producerIds().size());
        expire.producerIds().forEach(out::putLong);
      }
      case ShortenProducers shorten -> out.putLong(shorten.usedBeforeMs()).putInt(shorten.keep());
      case ForgetKafkaProducers forget -> out.putLong(forget.idleBeforeMs());
      case SplitGroup split -> writeSplit(split, out);
      case DropSeeds drop -> out.putInt(drop.size());
      case OfTransaction transaction -> out.put(transaction.change().duplicate());
    }
  }

  private static void writeSplit(SplitGroup split, ByteBuffer out) {
    out.putInt(split.size()).putInt(split.children().size());
    split
        .children()
        .forEach(
            (child, ids) -> {
              out.putInt(child).putInt(ids.size());
              ids.forEach(id -> writeTarget(id.topicId(), id.partition(), out));
            });
  }

  private static void writeTarget(UUID topicId, int partition, ByteBuffer out) {
    out.putLong(topicId.getMostSignificantBits())
        .putLong(topicId.getLeastSignificantBits())
        .putInt(partition);
  }

  private static void writeBody(OfPartition command, ByteBuffer out) {
    writeTarget(command.topicId(), command.partition(), out);
    switch (command) {
      case OfQueue queue -> out.putLong(queue.source()).put(queue.change().duplicate());
      case Append append -> {
        if (!append.delays().isEmpty()) {
          out.putInt(append.delays().size());
          append.delays().forEach(d -> out.putInt(d.first()).putInt(d.end()).putLong(d.delayMs()));
        }
        writeClaim(append.claim(), out);
        out.put(append.batch().duplicate());
      }
      case CreatePartition create -> writeCreation(create, out);
      case RestorePartition restore ->
          writeCreation(restore.creation(), out.putLong(restore.firstOffset()));
      case AppendAt append -> out.putLong(append.baseOffset()).put(append.batch().duplicate());
      case RestoreIds restore -> out.putInt(restore.mostIds()).put(restore.ids().toBytes());
      case AlterPartition alter -> writeConfig(alter.config(), out);
      case DropPartition drop -> {}
      case TrimFront trim -> out.putLong(trim.newStartOffset());
      case Compact compact -> writeCompaction(compact.compaction(), out);
    }
  }

  private static void writeCreation(CreatePartition create, ByteBuffer out) {
    writeConfig(create.config(), out);
    out.put(create.topicName().getBytes(StandardCharsets.UTF_8));
  }

  private static void writeCompaction(Compaction compaction, ByteBuffer out) {
    out.putLong(compaction.firstBaseOffset()).putLong(compaction.nextOffset());
    out.put((byte) compaction.compression().id());
    out.put(compaction.retained().bytes());
  }

  private static void writeClaim(Optional<DedupToken> claim, ByteBuffer out) {
    if (claim.isEmpty()) {
      out.put(NO_CLAIM);
      return;
    }
    switch (claim.get()) {
      case DedupToken.OfBatch(boolean isOldest, long number) when number != 0 ->
          out.put(CLAIM_OF_TRANSACTION).put((byte) (isOldest ? 1 : 0)).putLong(number);
      case DedupToken.OfBatch(boolean isOldest, _) ->
          out.put(isOldest ? CLAIM_OF_OLDEST_BATCH : CLAIM_OF_BATCH);
      case SequenceDedupToken given -> writeClaim(given, out.put(CLAIM));
      case IdDedupToken ids -> ids.writeTo(out.put(CLAIM_OF_IDS));
    }
  }

  private static void writeClaim(SequenceDedupToken given, ByteBuffer out) {
    ProducerKey producer = given.producer();
    out.putLong(producer.producerId()).putShort(producer.epoch()).put(ONLY_KIND);
    out.putLong(given.sequence());
    writeMark(given.before(), out);
    writeMark(given.after(), out);
    out.putLong(given.timestampMs());
  }

  private static void writeMark(Mark mark, ByteBuffer out) {
    out.putLong(mark.line()).putLong(mark.checksum());
  }

  static void writeConfig(PartitionConfig config, ByteBuffer out) {
    out.putLong(config.segmentBytes()).putLong(config.segmentMs());
    out.putLong(config.retentionMs()).putLong(config.retentionBytes());
    byte cleanup =
        config.compacted() ? config.retained() ? COMPACTED_AND_RETAINED : COMPACTED : RETAINED;
    out.put((byte) (cleanup | (config.stamped() ? STAMPED : 0)));
  }

  /**
   * Returns the commands of an entry. Their batches are slices of {@code payload} and are not
   * checked.
   *
   * @throws CorruptEntryException if the bytes are not an entry of this version
   */
  public static List<DataCommand> decode(ByteBuffer payload) throws CorruptEntryException {
    ByteBuffer in = payload.duplicate();
    try {
      byte version = in.get();
      if (version != VERSION) {
        throw new CorruptEntryException("entry of an unknown version: version=" + version);
      }
      int count = in.getInt();
      if (count < 0 || count > in.remaining() / COMMAND_HEADER_BYTES) {
        throw new CorruptEntryException("entry with an impossible count: count=" + count);
      }
      List<DataCommand> commands = new ArrayList<>(count);
      for (int i = 0; i < count; i++) {
        commands.add(readCommand(in));
      }
      if (in.hasRemaining()) {
        throw new CorruptEntryException("entry with a tail: bytes=" + in.remaining());
      }
      return commands;
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("entry is cut short", e);
    }
  }

  private static DataCommand readCommand(ByteBuffer in) throws CorruptEntryException {
    byte kind = in.get();
    int bodyBytes = in.getInt();
    if (bodyBytes < 0 || bodyBytes > in.remaining()) {
      throw new CorruptEntryException("command is cut short: bodyBytes=" + bodyBytes);
    }
    ByteBuffer body = in.slice(in.position(), bodyBytes);
    in.position(in.position() + bodyBytes);
    DataCommand command =
        switch (kind) {
          case EXPIRE -> readExpire(body);
          case SHORTEN -> readShorten(body);
          case SPLIT -> readSplit(body);
          case TRANSACTION -> new OfTransaction(rest(body));
          case DROP_SEEDS -> new DropSeeds(body.getInt());
          case FORGET -> new ForgetKafkaProducers(body.getLong());
          default -> readOfPartition(kind, body);
        };
    if (body.hasRemaining()) {
      throw new CorruptEntryException("command with a tail: bytes=" + body.remaining());
    }
    return command;
  }

  private static OfPartition readOfPartition(byte kind, ByteBuffer body)
      throws CorruptEntryException {
    UUID topicId = new UUID(body.getLong(), body.getLong());
    int partition = body.getInt();
    return switch (kind) {
      case APPEND, APPEND_DELAYED -> {
        List<Delay> delays = new ArrayList<>();
        for (int left = kind == APPEND ? 0 : body.getInt(); left > 0; left--) {
          delays.add(new Delay(body.getInt(), body.getInt(), body.getLong()));
        }
        Optional<DedupToken> claim = readClaim(body);
        yield new Append(topicId, partition, rest(body), claim, delays);
      }
      case QUEUE -> new OfQueue(topicId, partition, body.getLong(), rest(body));
      case CREATE -> {
        PartitionConfig config = readConfig(body);
        yield new CreatePartition(topicId, text(body), partition, config);
      }
      case RESTORE -> {
        long firstOffset = body.getLong();
        if (firstOffset < 0) {
          throw new CorruptEntryException("first offset makes no sense: " + firstOffset);
        }
        PartitionConfig config = readConfig(body);
        yield new RestorePartition(topicId, text(body), partition, config, firstOffset);
      }
      case APPEND_AT -> new AppendAt(topicId, partition, body.getLong(), rest(body));
      case RESTORE_IDS ->
          new RestoreIds(topicId, partition, body.getInt(), IdWindow.Snapshot.readFrom(body));
      case ALTER -> new AlterPartition(topicId, partition, readConfig(body));
      case DROP -> new DropPartition(topicId, partition);
      case TRIM -> new TrimFront(topicId, partition, body.getLong());
      case COMPACT -> new Compact(topicId, partition, readCompaction(body));
      default -> throw new CorruptEntryException("command of an unknown kind: kind=" + kind);
    };
  }

  private static ByteBuffer rest(ByteBuffer body) {
    ByteBuffer rest = body.slice();
    body.position(body.limit());
    return rest;
  }

  private static ExpireProducers readExpire(ByteBuffer body) throws CorruptEntryException {
    int count = body.getInt();
    if (count < 0 || count > body.remaining() / Long.BYTES) {
      throw new CorruptEntryException("producers with an impossible count: count=" + count);
    }
    List<Long> producerIds = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      producerIds.add(body.getLong());
    }
    return new ExpireProducers(producerIds);
  }

  private static SplitGroup readSplit(ByteBuffer body) {
    SplitGroup split = new SplitGroup(body.getInt(), new TreeMap<>());
    for (int children = body.getInt(); children > 0; children--) {
      List<PartitionId> ids = new ArrayList<>();
      split.children().put(body.getInt(), ids);
      for (int left = body.getInt(); left > 0; left--) {
        ids.add(new PartitionId(new UUID(body.getLong(), body.getLong()), body.getInt()));
      }
    }
    return split;
  }

  private static ShortenProducers readShorten(ByteBuffer body) throws CorruptEntryException {
    long usedBeforeMs = body.getLong();
    int keep = body.getInt();
    if (keep < 0) {
      throw new CorruptEntryException("sequences to keep make no sense: keep=" + keep);
    }
    return new ShortenProducers(usedBeforeMs, keep);
  }

  private static Optional<DedupToken> readClaim(ByteBuffer in) throws CorruptEntryException {
    byte claim = in.get();
    return switch (claim) {
      case NO_CLAIM -> Optional.empty();
      case CLAIM_OF_BATCH -> Optional.of(new DedupToken.OfBatch());
      case CLAIM_OF_OLDEST_BATCH -> Optional.of(new DedupToken.OfBatch(true));
      case CLAIM_OF_TRANSACTION -> Optional.of(new DedupToken.OfBatch(in.get() == 1, in.getLong()));
      case CLAIM_OF_IDS -> Optional.of(IdDedupToken.readFrom(in));
      case CLAIM -> {
        ProducerKey producer = new ProducerKey(in.getLong(), in.getShort());
        if (in.get() != ONLY_KIND) {
          throw new CorruptEntryException("claim of an unknown kind: producer=" + producer);
        }
        long sequence = in.getLong();
        Mark before = readMark(in);
        Mark after = readMark(in);
        yield Optional.of(new SequenceDedupToken(producer, sequence, before, after, in.getLong()));
      }
      default -> throw new CorruptEntryException("claim of an unknown form: claim=" + claim);
    };
  }

  private static Mark readMark(ByteBuffer in) {
    return new Mark(in.getLong(), in.getLong());
  }

  private static Compaction readCompaction(ByteBuffer in) throws CorruptEntryException {
    long firstBaseOffset = in.getLong();
    long nextOffset = in.getLong();
    Compression compression = compression(in.get());
    RetainedOffsets kept =
        RetainedOffsets.decode(in)
            .orElseThrow(() -> new CorruptEntryException("kept offsets make no sense"));
    in.position(in.limit());
    return new Compaction(firstBaseOffset, nextOffset, compression, kept);
  }

  private static Compression compression(byte id) throws CorruptEntryException {
    for (Compression compression : Compression.values()) {
      if (compression.id() == id) {
        return compression;
      }
    }
    throw new CorruptEntryException("compression is unknown: id=" + id);
  }

  static PartitionConfig readConfig(ByteBuffer in) throws CorruptEntryException {
    long segmentBytes = in.getLong();
    long segmentMs = in.getLong();
    long retentionMs = in.getLong();
    long retentionBytes = in.getLong();
    byte flags = in.get();
    int cleanup = flags & ~STAMPED;
    if (cleanup < RETAINED || cleanup > COMPACTED_AND_RETAINED) {
      throw new CorruptEntryException("cleanup is unknown: cleanup=" + cleanup);
    }
    return new PartitionConfig(
        segmentBytes,
        segmentMs,
        retentionMs,
        retentionBytes,
        cleanup != RETAINED,
        cleanup != COMPACTED,
        (flags & STAMPED) != 0);
  }

  private static String text(ByteBuffer in) throws CorruptEntryException {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(in).toString();
    } catch (CharacterCodingException e) {
      throw new CorruptEntryException("topic name is not UTF-8", e);
    }
  }
}
