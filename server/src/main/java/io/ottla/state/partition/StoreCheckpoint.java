package io.ottla.state.partition;

import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.ExpiredProducers;
import io.ottla.state.producer.ForgottenProducers;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.KafkaProducerStates;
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
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The state of a data group at one index. Immutable.
 *
 * <pre>{@code
 * byte version = 2 | int sections | sections × (byte tag | int bodyBytes | body)   big-endian
 * tag 1  partitions   int count | count × partition, sorted by topic id and number
 *        partition    long topicId msb, lsb | UTF topic name | int partition
 *                     | long incarnation | config (DataEntryCodec) | LogCheckpoint
 * tag 2  groups       GroupTable.Snapshot
 * tag 3  producers    ExpiredProducers | int count | count × (long topicId msb, lsb
 *                     | int partition | PartitionProducers.Snapshot), sorted likewise: partitions
 *                     that remember any
 * tag 4  Kafka's      ExpiredProducers | int count | count × (long topicId msb, lsb
 *        producers    | int partition | KafkaProducerStates.Snapshot), sorted likewise. Missing if
 *                     there are none
 * tag 5  ids          up to its end: long topicId msb, lsb | int partition | a piece of its
 *                     IdWindow, sorted likewise. Missing if there are none
 * tag 6  queues       QueueTable. Missing if there are neither queues nor delays
 * tag 7  seeds        SplitCheckpoints. Missing if the group has never split
 * tag 8  transactions StoreTransactions. Missing if the group has had no transaction or split
 * }</pre>
 *
 * The bytes are the same on every replica. The checkpoint file that contains them has the checksum.
 */
record StoreCheckpoint(
    int group,
    List<PartitionCheckpoint> parts,
    ForgottenProducers forgotten,
    SplitCheckpoints seeds,
    Map<StateComponent.Tag, byte[]> components) {
  private static final byte VERSION = 2;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final int SECTION_HEADER_BYTES = 1 + Integer.BYTES;
  private static final byte PARTITIONS = 1;
  private static final byte PRODUCERS = 3;
  private static final byte KAFKA_PRODUCERS = 4;
  private static final byte IDS = 5;
  private static final byte SEEDS = 7;
  private static final Comparator<PartitionCheckpoint> ORDER =
      Comparator.<PartitionCheckpoint, UUID>comparing(part -> part.metadata().topicId())
          .thenComparingInt(part -> part.metadata().partition());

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
        KafkaProducerStates.Snapshot newKafka,
        List<IdWindow.Snapshot> newIds) {
      return new PartitionCheckpoint(metadata, config, log, newProducers, newKafka, newIds);
    }
  }

  /**
   * Returns the checkpoint's bytes. Their number is counted first, so that the bytes are in memory
   * only once. With many producers they take tens of megabytes.
   */
  byte[] toBytes() {
    List<PartitionCheckpoint> sorted = new ArrayList<>(parts);
    sorted.sort(ORDER);
    List<Section> sections =
        new ArrayList<>(
            List.of(
                new Section(PARTITIONS, out -> writePartitions(sorted, out)),
                new Section(PRODUCERS, out -> writeProducers(sorted, out))));
    List<PartitionCheckpoint> ofKafka =
        sorted.stream().filter(part -> !part.kafkaProducers().isEmpty()).toList();
    if (!ofKafka.isEmpty() || !forgotten.kafka().isEmpty()) {
      sections.add(new Section(KAFKA_PRODUCERS, out -> writeKafkaProducers(ofKafka, out)));
    }
    if (sorted.stream().anyMatch(part -> !part.ids().isEmpty())) {
      sections.add(new Section(IDS, out -> writeIds(sorted, out)));
    }
    if (seeds.size() > 0) {
      sections.add(new Section(SEEDS, seeds::writeTo));
    }
    for (StateComponent.Tag tag : StateComponent.Tag.values()) {
      byte[] body = componentSection(tag);
      // Older builds reject unknown tags, so empty sections are omitted. Tag 2 is always present.
      if (body.length > 0 || tag == StateComponent.Tag.GROUPS) {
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
      ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
      bytes.put(VERSION).putInt(sections.size());
      for (int i = 0; i < bodyBytes.length; i++) {
        bytes.put(sections.get(i).tag()).putInt(bodyBytes[i]);
        sections.get(i).body().writeTo(new DataOutputStream(new InBuffer(bytes)));
      }
      if (bytes.hasRemaining()) {
        throw new IllegalStateException("the sections changed: bytes=" + bytes.remaining());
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

  /** Writes a section's body, with the same bytes each time. */
  private interface Body {
    void writeTo(DataOutputStream out) throws IOException;
  }

  private record Section(byte tag, Body body) {
    int bodyBytes() throws IOException {
      DataOutputStream counter = new DataOutputStream(OutputStream.nullOutputStream());
      body.writeTo(counter);
      if (counter.size() == Integer.MAX_VALUE) {
        throw new IllegalStateException("a section of 2 GiB or more: tag=" + tag);
      }
      return counter.size();
    }
  }

  /** An output stream that writes to a buffer. */
  private static final class InBuffer extends OutputStream {
    private final ByteBuffer buffer;

    private InBuffer(ByteBuffer buffer) {
      this.buffer = buffer;
    }

    @Override
    public void write(int oneByte) {
      buffer.put((byte) oneByte);
    }

    @Override
    public void write(byte[] bytes, int from, int count) {
      buffer.put(bytes, from, count);
    }
  }

  private static void writePartitions(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    out.writeInt(sorted.size());
    ByteBuffer config = ByteBuffer.allocate(DataEntryCodec.CONFIG_BYTES);
    for (PartitionCheckpoint part : sorted) {
      PartitionMetadata metadata = part.metadata();
      writeTopicId(out, metadata.topicId());
      out.writeUTF(metadata.topicName());
      out.writeInt(metadata.partition());
      out.writeLong(metadata.incarnation());
      DataEntryCodec.writeConfig(part.config(), config.clear());
      out.write(config.array());
      part.log().writeTo(out);
    }
  }

  private void writeProducers(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    forgotten.http().writeTo(out);
    List<PartitionCheckpoint> remembering =
        sorted.stream().filter(part -> !part.producers().windows().isEmpty()).toList();
    out.writeInt(remembering.size());
    for (PartitionCheckpoint part : remembering) {
      writeTopicId(out, part.metadata().topicId());
      out.writeInt(part.metadata().partition());
      part.producers().writeTo(out);
    }
  }

  private void writeKafkaProducers(List<PartitionCheckpoint> remembering, DataOutputStream out)
      throws IOException {
    forgotten.kafka().writeTo(out);
    out.writeInt(remembering.size());
    for (PartitionCheckpoint part : remembering) {
      writeTopicId(out, part.metadata().topicId());
      out.writeInt(part.metadata().partition());
      part.kafkaProducers().writeTo(out);
    }
  }

  private static void writeIds(List<PartitionCheckpoint> sorted, DataOutputStream out)
      throws IOException {
    for (PartitionCheckpoint part : sorted) {
      for (IdWindow.Snapshot piece : part.ids()) {
        writeTopicId(out, part.metadata().topicId());
        out.writeInt(part.metadata().partition());
        out.write(piece.toBytes());
      }
    }
  }

  private static void writeTopicId(DataOutputStream out, UUID topicId) throws IOException {
    out.writeLong(topicId.getMostSignificantBits());
    out.writeLong(topicId.getLeastSignificantBits());
  }

  /** Reads the bytes that {@link #toBytes} returned on any replica of the group. */
  static StoreCheckpoint read(int group, byte[] bytes) throws IOException {
    List<PartitionCheckpoint> parts = List.of();
    Map<StateComponent.Tag, byte[]> components = new EnumMap<>(StateComponent.Tag.class);
    SplitCheckpoints seeds = SplitCheckpoints.NONE;
    ForgottenProducers forgotten = new ForgottenProducers();
    Map<PartitionId, PartitionProducers.Snapshot> producers = Map.of();
    Map<PartitionId, KafkaProducerStates.Snapshot> kafkaProducers = Map.of();
    Map<PartitionId, List<IdWindow.Snapshot>> ids = Map.of();
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    int version = in.readByte();
    if (version != VERSION) {
      throw new CorruptEntryException("checkpoint of an unknown version: version=" + version);
    }
    int sections = in.readInt();
    for (int i = 0; i < sections; i++) {
      byte tag = in.readByte();
      int bodyBytes = in.readInt();
      if (bodyBytes < 0 || bodyBytes > in.available()) {
        throw new CorruptEntryException("checkpoint is cut short: bodyBytes=" + bodyBytes);
      }
      switch (tag) {
        case PARTITIONS -> parts = readPartitions(group, section(in, bytes, bodyBytes));
        case SEEDS -> seeds = SplitCheckpoints.readFrom(section(in, bytes, bodyBytes));
        case PRODUCERS -> {
          DataInputStream section = section(in, bytes, bodyBytes);
          forgotten = new ForgottenProducers(ExpiredProducers.readFrom(section), forgotten.kafka());
          producers = readProducers(section);
        }
        case KAFKA_PRODUCERS -> {
          DataInputStream section = section(in, bytes, bodyBytes);
          forgotten = new ForgottenProducers(forgotten.http(), ExpiredProducers.readFrom(section));
          kafkaProducers = readKafkaProducers(section);
        }
        case IDS -> {
          ids = readIds(ByteBuffer.wrap(bytes, bytes.length - in.available(), bodyBytes));
          in.skipNBytes(bodyBytes);
        }
        default -> components.put(componentTag(tag), in.readNBytes(bodyBytes));
      }
    }
    List<PartitionCheckpoint> whole = new ArrayList<>(parts.size());
    for (PartitionCheckpoint part : parts) {
      PartitionId id = part.metadata().id();
      whole.add(
          part.with(
              producers.getOrDefault(id, PartitionProducers.Snapshot.EMPTY),
              kafkaProducers.getOrDefault(id, KafkaProducerStates.Snapshot.EMPTY),
              ids.getOrDefault(id, List.of())));
    }
    return new StoreCheckpoint(group, whole, forgotten, seeds, components);
  }

  private static StateComponent.Tag componentTag(byte id) throws CorruptEntryException {
    for (StateComponent.Tag tag : StateComponent.Tag.values()) {
      if (tag.id == id) {
        return tag;
      }
    }
    throw new CorruptEntryException("checkpoint of a newer version: tag=" + id);
  }

  /** Returns a stream of only the next bytes, which are not copied. */
  private static DataInputStream section(DataInputStream in, byte[] bytes, int bodyBytes)
      throws IOException {
    int from = bytes.length - in.available();
    in.skipNBytes(bodyBytes);
    return new DataInputStream(new ByteArrayInputStream(bytes, from, bodyBytes));
  }

  private static Map<PartitionId, PartitionProducers.Snapshot> readProducers(DataInputStream in)
      throws IOException {

    Map<PartitionId, PartitionProducers.Snapshot> producers = new HashMap<>();
    int count = in.readInt();
    for (int i = 0; i < count; i++) {
      PartitionId id = new PartitionId(new UUID(in.readLong(), in.readLong()), in.readInt());
      producers.put(id, PartitionProducers.Snapshot.readFrom(in));
    }
    return producers;
  }

  private static Map<PartitionId, KafkaProducerStates.Snapshot> readKafkaProducers(
      DataInputStream in) throws IOException {
    Map<PartitionId, KafkaProducerStates.Snapshot> producers = new HashMap<>();
    int count = in.readInt();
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
        ids.computeIfAbsent(id, _ -> new ArrayList<>()).add(IdWindow.Snapshot.readFrom(in));
      }
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("ids are cut short", e);
    }
    return ids;
  }

  private static List<PartitionCheckpoint> readPartitions(int group, DataInputStream in)
      throws IOException {
    int count = in.readInt();
    List<PartitionCheckpoint> parts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      UUID topicId = new UUID(in.readLong(), in.readLong());
      String topicName = in.readUTF();
      int partition = in.readInt();
      long incarnation = in.readLong();
      byte[] config = new byte[DataEntryCodec.CONFIG_BYTES];
      in.readFully(config);
      parts.add(
          new PartitionCheckpoint(
              new PartitionMetadata(topicId, topicName, partition, group, incarnation),
              DataEntryCodec.readConfig(ByteBuffer.wrap(config)),
              LogCheckpoint.readFrom(in),
              PartitionProducers.Snapshot.EMPTY,
              KafkaProducerStates.Snapshot.EMPTY,
              List.of()));
    }
    return parts;
  }
}
