package io.ottla.storage.record;

import static io.ottla.storage.record.BatchValidatorTest.encodeRecords;
import static io.ottla.storage.record.BatchValidatorTest.faultOf;
import static io.ottla.storage.record.BatchValidatorTest.record;
import static io.ottla.storage.record.BatchValidatorTest.wrapInBatch;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("merge")
@Isolated("measures allocations, and validation buffers are shared across the process")
class BatchValidatorAllocationTest {
  @ParameterizedTest
  @EnumSource(Compression.class)
  void validationDoesNotAllocatePerRecord(Compression compression) {
    List<StoredRecord> records = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      records.add(record());
    }
    ByteBuffer batch = wrapInBatch(compression, encodeRecords(records), records.size());
    faultOf(batch);
    var threadBean = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threadBean.getCurrentThreadAllocatedBytes();

    assertThat(faultOf(batch)).isNull();

    assertThat(threadBean.getCurrentThreadAllocatedBytes() - before)
        .isLessThan(100_000L + 2L * batch.remaining());
  }
}
