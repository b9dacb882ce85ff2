package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.ExpiredProducerIds;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.ProducerIdSet;
import io.ottla.storage.log.LogCheckpoint;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The checkpointed state of a data group at one journal index. Immutable.
 *
 * <pre>{@code
 * byte version = 2 | int count | count × (byte tag | int bodyBytes | body)          big-endian
 *
 * 1 partitions       int count | count × (topicId | UTF topic name | int partition
 *                    | long incarnation | config (see DataEntryCodec) | LogCheckpoint)
 * 2 groups           GroupTable.Snapshot
 * 3 HTTP producers   ProducerIdSet expired | int count
 *                    | count × (topicId | int partition | PartitionProducers.Snapshot)
 * 4 Kafka producers  ProducerIdSet expired | int count
 *                    | count × (topicId | int partition | KafkaProducerStates.Snapshot)
 * 5 event ids        (topicId | int partition | IdWindow.Snapshot) for each chunk of each
 *                    partition's window, up to the end of the section
 * 6 queues           QueueTable
 * 7 split            SplitCheckpoints
 * 8 transactions     see DataGroupTransactions
 * 9 limits           StateLimits
 * 10 receipts        see DataGroupReceipts
 * 11 fences          PartitionCountFences
 * 12 compactions     CompactionHistories
 * 20 webhook attempts  AttemptTable
 * 21 append fences   AppendFences
 * 22 erasures        DataGroupErasures
 *
 * topicId            long msb | long lsb
 * }</pre>
 *
 * Sections 3 and 4 list only the partitions that have producer state. The section of a {@link
 * StateComponent} is omitted if it is empty.
 *
 * <p>Partitions are sorted by topic id and partition number, and the encoding is identical on every
 * replica. The enclosing checkpoint file provides the checksum.
 */
record DataGroupCheckpoint(
    int group,
    List<PartitionCheckpoint> partitions,
    ExpiredProducerIds expired,
    SplitCheckpoints splitCheckpoints,
    Map<StateComponent.Tag, byte[]> components) {
  private static final byte VERSION = 2;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final int SECTION_HEADER_BYTES = 1 + Integer.BYTES;
  private static final byte PARTITIONS = 1;
  private static final byte PRODUCERS = 3;
  private static final byte KAFKA_PRODUCERS = 4;
  private static final byte IDS = 5;
  private static final byte SPLIT = 7;
  private static final Comparator<PartitionCheckpoint> ORDER =
      Comparator.<PartitionCheckpoint, UUID>comparing(partition -> partition.metadata().topicId())
          .thenComparingInt(partition -> partition.metadata().partition());

  /** The state of one partition. */
  record PartitionCheckpoint(
      PartitionMetadata metadata,
      PartitionConfig config,
      LogCheckpoint log,
      PartitionProducers.Snapshot producers,
      KafkaProducerStates.Snapshot kafkaProducers,
      List<IdWindow.Snapshot> ids) {
    PartitionCheckpoint with(
        PartitionProducers.Snapshot newProducers,
        KafkaProducerStates.Snapshot newKafkaProducers,
        List<IdWindow.Snapshot> newIds) {
      return new PartitionCheckpoint(
          metadata, config, log, newProducers, newKafkaProducers, newIds);
    }
  }

  /**
   * Serializes the checkpoint. A first pass computes the exact size to avoid copying the output,
   * which can reach tens of megabytes with many producers.
   */
  byte[] toBytes() {
    List<PartitionCheckpoint> sorted = new ArrayList<>(partitions);
    sorted.sort(ORDER);
    List<Section> sections =
        new ArrayList<>(
            List.of(
                new Section(PARTITIONS, out -> writePartitions(sorted, out)),
                new Section(PRODUCERS, out -> writeProducers(sorted, out)),
                new Section(KAFKA_PRODUCERS, out -> writeKafkaProducers(sorted, out)),
                new Section(IDS, out -> writeIds(sorted, out)),
                new Section(SPLIT, splitCheckpoints::writeTo)));
    for (StateComponent.Tag tag : StateComponent.Tag.values()) {
      byte[] body = componentSection(tag);
      if (body.length > 0) {
        sections.add(new Section(tag.id, out -> out.write(body)));
      }
    }
    sections.sort(Comparator.comparingInt(Section::tag));
    try {
      int[] bodyBytes = new int[sections.size()];
      int sizeBytes = HEADER_BYTES;
      for (int i = 0; i < bodyBytes.length; i++) {
        bodyBytes[i] = sections.get(i).bodyBytes();
        sizeBytes = Math.addExact(sizeBytes, SECTION_HEADER_BYTES + bodyBytes[i]);
      }
      HeapLimit.charge(sizeBytes);
      ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
      bytes.put(VERSION).putInt(sections.size());
      for (int i = 0; i < bodyBytes.length; i++) {
        bytes.put(sections.get(i).tag()).putInt(bodyBytes[i]);
        sections.get(i).body().writeTo(new DataOutputStream(new BufferOutputStream(bytes)));
      }
      if (bytes.hasRemaining()) {
        throw new IllegalStateException(
            "checkpoint size changed during serialization: remainingBytes=" + bytes.remaining());
      }
      return bytes.array();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the body of a component's section, or an empty array if the section is absent. */
  byte[] componentSection(StateComponent.Tag tag) {
    return components.getOrDefault(tag, new byte[0]);
  }

  /**
   * Loads each component from its section. Components check their invariants with unchecked
   * exceptions, which here mean that the checkpoint is corrupt.
   *
   * @throws IOException if a section is corrupt or has a newer format
   */
  void restore(List<StateComponent> targets) throws IOException {
    for (StateComponent component : targets) {
      try {
        component.restore(componentSection(component.tag()));
      } catch (HeapLimit.ExceededException e) {
        throw e;
      } catch (RuntimeException e) {
        throw new CorruptEntryException(
            "invalid checkpoint section: section=" + component.tag() + " reason=" + e, e);
      }
    }
  }

  /** Writes a section body. Must produce the same bytes on every call. */
  private interface BodyWriter {
    void writeTo(DataOutputStream out) throws IOException;
  }

  private record Section(byte tag, BodyWriter body) {
    int bodyBytes() throws IOException {
      DataOutputStream counter = new DataOutputStream(OutputStream.nullOutputStream());
      body.writeTo(counter);
      if (counter.size() == Integer.MAX_VALUE) {
        throw new IllegalStateException("checkpoint section is 2 GiB or larger: tag=" + tag);
      }
      return counter.size();
    }
  }

  /** An output stream that writes to a buffer. */
  private static final class BufferOutputStream extends OutputStream {
    private final ByteBuffer buffer;

    private BufferOutputStream(ByteBuffer buffer) {
      this.buffer = buffer;
    }

    @Override
    public void write(int value) {
      buffer.put((byte) value);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
      buffer.put(bytes, offset, count);
    }
  }

  private static void writePartitions(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    out.writeInt(sorted.size());
    ByteBuffer config = ByteBuffer.allocate(DataEntryCodec.CONFIG_BYTES);
    for (PartitionCheckpoint partition : sorted) {
      PartitionMetadata metadata = partition.metadata();
      writeTopicId(out, metadata.topicId());
      out.writeUTF(metadata.topicName());
      out.writeInt(metadata.partition());
      out.writeLong(metadata.incarnation());
      DataEntryCodec.writeConfig(partition.config(), config.clear());
      out.write(config.array());
      partition.log().writeTo(out);
    }
  }

  private void writeProducers(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    expired.http().writeTo(out);
    List<PartitionCheckpoint> withProducers =
        sorted.stream().filter(partition -> !partition.producers().windows().isEmpty()).toList();
    out.writeInt(withProducers.size());
    for (PartitionCheckpoint partition : withProducers) {
      writeTopicId(out, partition.metadata().topicId());
      out.writeInt(partition.metadata().partition());
      partition.producers().writeTo(out);
    }
  }

  private void writeKafkaProducers(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    expired.kafka().writeTo(out);
    List<PartitionCheckpoint> withProducers =
        sorted.stream().filter(partition -> !partition.kafkaProducers().isEmpty()).toList();
    out.writeInt(withProducers.size());
    for (PartitionCheckpoint partition : withProducers) {
      writeTopicId(out, partition.metadata().topicId());
      out.writeInt(partition.metadata().partition());
      partition.kafkaProducers().writeTo(out);
    }
  }

  private static void writeIds(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    for (PartitionCheckpoint partition : sorted) {
      for (IdWindow.Snapshot chunk : partition.ids()) {
        writeTopicId(out, partition.metadata().topicId());
        out.writeInt(partition.metadata().partition());
        out.write(chunk.toBytes());
      }
    }
  }

  private static void writeTopicId(DataOutputStream out, UUID topicId) throws IOException {
    out.writeLong(topicId.getMostSignificantBits());
    out.writeLong(topicId.getLeastSignificantBits());
  }

  /** Deserializes the output of {@link #toBytes} from any replica of the group. */
  static DataGroupCheckpoint read(int group, byte[] bytes) throws IOException {
    List<PartitionCheckpoint> partitions = List.of();
    Map<StateComponent.Tag, byte[]> components = new EnumMap<>(StateComponent.Tag.class);
    SplitCheckpoints splitCheckpoints = SplitCheckpoints.NONE;
    ExpiredProducerIds expired = new ExpiredProducerIds();
    Map<PartitionId, PartitionProducers.Snapshot> producers = Map.of();
    Map<PartitionId, KafkaProducerStates.Snapshot> kafkaProducers = Map.of();
    Map<PartitionId, List<IdWindow.Snapshot>> ids = Map.of();
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    int version = in.readByte();
    if (version != VERSION) {
      throw new CorruptEntryException("unsupported checkpoint version: version=" + version);
    }
    int sectionCount = in.readInt();
    for (int i = 0; i < sectionCount; i++) {
      byte tag = in.readByte();
      int bodyBytes = in.readInt();
      if (bodyBytes < 0 || bodyBytes > in.available()) {
        throw new CorruptEntryException("checkpoint is truncated: bodyBytes=" + bodyBytes);
      }
      switch (tag) {
        case PARTITIONS -> partitions = readPartitions(group, section(in, bytes, bodyBytes));
        case SPLIT -> splitCheckpoints = SplitCheckpoints.readFrom(section(in, bytes, bodyBytes));
        case PRODUCERS -> {
          DataInputStream section = section(in, bytes, bodyBytes);
          expired = new ExpiredProducerIds(ProducerIdSet.readFrom(section), expired.kafka());
          producers = readProducers(section);
        }
        case KAFKA_PRODUCERS -> {
          DataInputStream section = section(in, bytes, bodyBytes);
          expired = new ExpiredProducerIds(expired.http(), ProducerIdSet.readFrom(section));
          kafkaProducers = readKafkaProducers(section);
        }
        case IDS -> {
          ids = readIds(ByteBuffer.wrap(bytes, bytes.length - in.available(), bodyBytes));
          in.skipNBytes(bodyBytes);
        }
        default -> {
          HeapLimit.charge(bodyBytes);
          int offset = bytes.length - in.available();
          components.put(componentTag(tag), Arrays.copyOfRange(bytes, offset, offset + bodyBytes));
          in.skipNBytes(bodyBytes);
        }
      }
    }
    List<PartitionCheckpoint> merged = new ArrayList<>(partitions.size());
    for (PartitionCheckpoint partition : partitions) {
      PartitionId id = partition.metadata().id();
      merged.add(
          partition.with(
              producers.getOrDefault(id, PartitionProducers.Snapshot.EMPTY),
              kafkaProducers.getOrDefault(id, KafkaProducerStates.Snapshot.EMPTY),
              ids.getOrDefault(id, List.of())));
    }
    return new DataGroupCheckpoint(group, merged, expired, splitCheckpoints, components);
  }

  private static StateComponent.Tag componentTag(byte id) throws CorruptEntryException {
    for (StateComponent.Tag tag : StateComponent.Tag.values()) {
      if (tag.id == id) {
        return tag;
      }
    }
    throw new CorruptEntryException("section from a newer version: tag=" + id);
  }

  /**
   * Consumes the next {@code bodyBytes} of the input, and returns a stream over them without
   * copying.
   */
  private static DataInputStream section(DataInputStream in, byte[] bytes, int bodyBytes)
      throws IOException {
    int offset = bytes.length - in.available();
    in.skipNBytes(bodyBytes);
    return new DataInputStream(new ByteArrayInputStream(bytes, offset, bodyBytes));
  }

  private static Map<PartitionId, PartitionProducers.Snapshot> readProducers(DataInputStream in)
      throws IOException {

    Map<PartitionId, PartitionProducers.Snapshot> producers = new HashMap<>();
    int count = HeapLimit.readCount(in, 2 * HeapLimit.MAP_ENTRY_BYTES);
    for (int i = 0; i < count; i++) {
      PartitionId id = new PartitionId(new UUID(in.readLong(), in.readLong()), in.readInt());
      producers.put(id, PartitionProducers.Snapshot.readFrom(in));
    }
    return producers;
  }

  private static Map<PartitionId, KafkaProducerStates.Snapshot> readKafkaProducers(
      DataInputStream in) throws IOException {
    Map<PartitionId, KafkaProducerStates.Snapshot> producers = new HashMap<>();
    int count = HeapLimit.readCount(in, 2 * HeapLimit.MAP_ENTRY_BYTES);
    for (int i = 0; i < count; i++) {
      PartitionId id = new PartitionId(new UUID(in.readLong(), in.readLong()), in.readInt());
      producers.put(id, KafkaProducerStates.Snapshot.readFrom(in));
    }
    return producers;
  }

  private static Map<PartitionId, List<IdWindow.Snapshot>> readIds(ByteBuffer in)
      throws IOException {
    Map<PartitionId, List<IdWindow.Snapshot>> ids = new HashMap<>();
    try {
      while (in.hasRemaining()) {
        PartitionId id = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
        HeapLimit.charge(3L * HeapLimit.MAP_ENTRY_BYTES);
        ids.computeIfAbsent(id, _ -> new ArrayList<>()).add(IdWindow.Snapshot.readFrom(in));
      }
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("event ids are truncated", e);
    }
    return ids;
  }

  private static List<PartitionCheckpoint> readPartitions(int group, DataInputStream in)
      throws IOException {
    int count = HeapLimit.readCount(in, PartitionReplica.HEAP_BYTES);
    List<PartitionCheckpoint> partitions = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      UUID topicId = new UUID(in.readLong(), in.readLong());
      String topicName = in.readUTF();
      int partition = in.readInt();
      long incarnation = in.readLong();
      byte[] config = new byte[DataEntryCodec.CONFIG_BYTES];
      in.readFully(config);
      partitions.add(
          new PartitionCheckpoint(
              new PartitionMetadata(topicId, topicName, partition, group, incarnation),
              DataEntryCodec.readConfig(ByteBuffer.wrap(config)),
              LogCheckpoint.readFrom(in),
              PartitionProducers.Snapshot.EMPTY,
              KafkaProducerStates.Snapshot.EMPTY,
              List.of()));
    }
    return partitions;
  }

  /** Returns a copy with other logs, which are in the order of the partitions. */
  DataGroupCheckpoint withLogs(List<LogCheckpoint> logs) {
    List<PartitionCheckpoint> replaced = new ArrayList<>();
    for (PartitionCheckpoint old : partitions) {
      replaced.add(
          new PartitionCheckpoint(
              old.metadata(),
              old.config(),
              logs.get(replaced.size()),
              old.producers(),
              old.kafkaProducers(),
              old.ids()));
    }
    return new DataGroupCheckpoint(group, replaced, expired, splitCheckpoints, components);
  }
}
