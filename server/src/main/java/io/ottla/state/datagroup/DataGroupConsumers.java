package io.ottla.state.datagroup;

import io.ottla.state.group.model.GroupTable;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The consumer groups of a data group, as a {@link StateComponent}. The table mirrors the data
 * group's partition of {@code __consumer_offsets}, so only records in that partition change it.
 */
record DataGroupConsumers(GroupTable table) implements StateComponent {
  @Override
  public Tag tag() {
    return Tag.GROUPS;
  }

  @Override
  public Supplier<byte[]> capture() {
    return table.capture()::toBytes;
  }

  @Override
  public void restore(byte[] section) throws IOException {
    if (section.length > 0) {
      table.load(section);
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    // A partition of __consumer_offsets never moves to a child.
    return new byte[0];
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // Committed offsets are removed only by tombstones.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // A committed offset may be below the log start offset.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A committed offset need not have a record.
  }

  @Override
  public void reportUsage(UsageReport report) {
    table.usage().reportTo(report);
  }
}
