package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.storage.log.LogCheckpoint.AbortIndexSummary;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the serialized format, which must not change because it is persisted in checkpoints. */
class LogCheckpointTest {
  static final BinaryCodec<LogCheckpoint> CODEC = RecordCodecs.of(LogCheckpoint.class);

  private static final String OFFSETS_AND_SEGMENT_COUNT =
      "0000000000000003" + "0000000000000014" + "00000001";
  private static final String SEGMENT =
      ("0000000000000002" + "00000004" + "0000000000000190" + "0000000000000007")
          + ("0000000000000008" + "0000000000000006");
  private static final String EPOCHS = "00000001" + "00000005" + "0000000000000003";
  private static final String OPEN =
      "00000001" + "0000000000000009" + "0000000000000010" + "7fffffffffffffff";
  private static final String ABORT_INDEXES =
      "00000001"
          + "0000000000000002"
          + "0000000000000024"
          + "0000000000000004"
          + "0000000000000006";
  private static final String APPEND_TIMES = "00000001" + "000000000000000a" + "00000000000003e8";
  private static final String NO_REMOTE_SEGMENTS = "00000000";
  private static final List<EpochStart> EPOCH_LIST = List.of(new EpochStart(5, 3));

  @Test
  void encodesSegmentsEpochsAndTransactions() throws IOException {
    String hex =
        (OFFSETS_AND_SEGMENT_COUNT + SEGMENT)
            + (EPOCHS + OPEN + ABORT_INDEXES + NO_REMOTE_SEGMENTS + APPEND_TIMES);
    LogCheckpoint checkpoint =
        new LogCheckpoint(
            3,
            20,
            List.of(new SegmentSummary(2, 4, 400, 7, 8, 6)),
            EPOCH_LIST,
            List.of(new TransactionRange(9, 16, TransactionRange.OPEN)),
            List.of(new AbortIndexSummary(2, 36, 4, 6)),
            Map.of(),
            List.of(new AppendTimes.Mark(10, 1000)));

    assertThat(HexFormat.of().formatHex(CODEC.encode(checkpoint))).isEqualTo(hex);
    assertThat(read(hex)).isEqualTo(checkpoint);
  }

  @Test
  void rejectsTruncatedAndInconsistentBytes() {
    String start = OFFSETS_AND_SEGMENT_COUNT + SEGMENT + EPOCHS;
    String end = ABORT_INDEXES + NO_REMOTE_SEGMENTS + APPEND_TIMES;

    for (String hex :
        List.of(
            start,
            "ff" + start.substring(2) + OPEN + end,
            start + OPEN.replace("7f", "00") + end)) {
      assertThatThrownBy(() -> read(hex)).isInstanceOf(IOException.class);
    }
  }

  private static LogCheckpoint read(String hex) throws IOException {
    return CODEC.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
  }
}
