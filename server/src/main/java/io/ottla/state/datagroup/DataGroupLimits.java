package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.function.Supplier;

/** The limits on a data group's state, as a {@link StateComponent}. Any thread may read them. */
final class DataGroupLimits implements StateComponent {
  private static final BinaryCodec<StateLimits> SECTION = RecordCodecs.of(StateLimits.class);

  private volatile StateLimits limits = StateLimits.UNLIMITED;

  StateLimits get() {
    return limits;
  }

  void set(StateLimits newLimits) {
    limits = newLimits;
  }

  @Override
  public Tag tag() {
    return Tag.LIMITS;
  }

  @Override
  public Supplier<byte[]> capture() {
    byte[] section = SECTION.encode(limits);
    return () -> section;
  }

  @Override
  public void restore(byte[] section) throws IOException {
    limits = section.length == 0 ? StateLimits.UNLIMITED : SECTION.decode(ByteBuffer.wrap(section));
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return SECTION.encode(limits);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // The limits apply to the group as a whole.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // The limits apply to the group as a whole.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // The limits apply to the group as a whole.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // Clients cannot grow this component.
  }
}
