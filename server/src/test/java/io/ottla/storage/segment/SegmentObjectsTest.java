package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.record.CorruptBatchException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class SegmentObjectsTest {
  @Test
  void forgedSizeOfAnObjectIsRejectedBeforeItsTrailerIsRead() {
    var segment = new RemoteSegment("key", Integer.MAX_VALUE, "", 0);
    var bounds = new SegmentVerifier.Bounds(new SegmentSummary(0, 0, 0, 0, 0, 0), 1);

    assertThatThrownBy(() -> SegmentObjects.readIndexes(RemoteLogStore.NONE, segment, bounds, true))
        .isInstanceOf(CorruptBatchException.class);
  }

  @Test
  void forgedLengthOfAnIndexIsRejectedDespiteItsChecksum() {
    byte[] length = ByteBuffer.allocate(4).putInt(Integer.MAX_VALUE).array();
    CRC32C checksum = new CRC32C();
    checksum.update(length);
    RemoteLogStore store =
        (_, target, _, _) -> target.putInt((int) checksum.getValue()).put(length);
    var segment = new RemoteSegment("key", 8, "", 0);
    var bounds = new SegmentVerifier.Bounds(new SegmentSummary(0, 0, 0, 0, 0, 0), 1);

    assertThatThrownBy(() -> SegmentObjects.readIndexes(store, segment, bounds, true))
        .isInstanceOf(CorruptBatchException.class);
  }
}
