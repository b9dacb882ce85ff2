package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.producer.ExpiredProducerIds;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.ProducerIdSet;
import io.ottla.storage.log.LogCheckpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The checkpointed state of a data group at one journal index. Immutable.
 *
 * <pre>{@code
 * byte version = 3 | the components of this record
 * }</pre>
 *
 * {@link RecordCodecs} derives their format. Partitions are sorted by id, so the bytes are
 * identical on every replica. The enclosing checkpoint file provides the checksum.
 *
 * @param components the section of each {@link StateComponent}, in that component's own format
 */
record DataGroupCheckpoint(
    int group,
    @HeapBytes(PartitionReplica.HEAP_BYTES) List<PartitionCheckpoint> partitions,
    ExpiredProducerIds expired,
    SplitCheckpoints splitCheckpoints,
    Map<StateComponent.Tag, byte[]> components) {
  private static final byte VERSION = 3;
  private static final BinaryCodec<DataGroupCheckpoint> CODEC =
      RecordCodecs.of(
          DataGroupCheckpoint.class,
          PartitionProducers.Snapshot.CODEC,
          KafkaProducerStates.Snapshot.CODEC,
          IdWindow.Snapshot.CODEC,
          ProducerIdSet.CODEC);

  /** The state of one partition. */
  record PartitionCheckpoint(
      PartitionMetadata metadata,
      PartitionConfig config,
      LogCheckpoint log,
      PartitionProducers.Snapshot producers,
      KafkaProducerStates.Snapshot kafkaProducers,
      @HeapBytes(3 * HeapLimit.MAP_ENTRY_BYTES) List<IdWindow.Snapshot> ids) {
    PartitionCheckpoint with(PartitionMetadata newMetadata, LogCheckpoint newLog) {
      return new PartitionCheckpoint(newMetadata, config, newLog, producers, kafkaProducers, ids);
    }
  }

  /** Serializes the checkpoint, which can reach tens of megabytes with many producers. */
  byte[] toBytes() {
    DataGroupCheckpoint sorted = ownedBy(group);
    if (HeapLimit.isEnforced()) {
      HeapLimit.charge(CODEC.sizeBytes(sorted));
    }
    return BinaryWriter.encode(out -> CODEC.write(sorted, out.putByte(VERSION)));
  }

  /** Deserializes the output of {@link #toBytes} from any replica of the group. */
  static DataGroupCheckpoint read(int group, byte[] bytes) throws CorruptEntryException {
    int version = bytes.length == 0 ? 0 : bytes[0];
    if (version != VERSION) {
      throw new CorruptEntryException("unsupported checkpoint version: version=" + version);
    }
    DataGroupCheckpoint checkpoint = CODEC.decode(ByteBuffer.wrap(bytes).position(1));
    checkpoint.components.values().forEach(section -> HeapLimit.charge(section.length));
    return checkpoint.ownedBy(group);
  }

  /** Returns a copy whose partitions are sorted, and belong to a group. */
  private DataGroupCheckpoint ownedBy(int owner) {
    List<PartitionCheckpoint> sorted =
        partitions.stream()
            .map(
                partition -> partition.with(partition.metadata().withGroup(owner), partition.log()))
            .sorted(Comparator.comparing(partition -> partition.metadata().id()))
            .toList();
    Map<StateComponent.Tag, byte[]> sections = new HashMap<>(components);
    sections.computeIfPresent(
        StateComponent.Tag.ID_LOGS, (_, section) -> section.length == 0 ? null : section);
    return new DataGroupCheckpoint(owner, sorted, expired, splitCheckpoints, sections);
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
        component.restore(components.getOrDefault(component.tag(), new byte[0]));
      } catch (HeapLimit.ExceededException e) {
        throw e;
      } catch (RuntimeException e) {
        throw new CorruptEntryException(
            "invalid checkpoint section: section=" + component.tag() + " reason=" + e, e);
      }
    }
  }

  /** Returns a copy with other logs, which are in the order of the partitions. */
  DataGroupCheckpoint withLogs(List<LogCheckpoint> logs) {
    List<PartitionCheckpoint> replaced = new ArrayList<>();
    for (PartitionCheckpoint old : partitions) {
      replaced.add(old.with(old.metadata(), logs.get(replaced.size())));
    }
    return new DataGroupCheckpoint(group, replaced, expired, splitCheckpoints, components);
  }
}
