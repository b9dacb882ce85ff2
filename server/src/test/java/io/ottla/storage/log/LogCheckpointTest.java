package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.log.LogCheckpoint.AbortIndexSummary;
import io.ottla.storage.log.LogTransactions.TransactionRange;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import io.ottla.storage.segment.SegmentSummary;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the serialized format, which must not change because it is persisted in checkpoints. */
class LogCheckpointTest {
  private static final String OFFSETS_AND_SEGMENT_COUNT =
      "0000000000000003" + "0000000000000014" + "00000001";
  private static final String SEGMENT =
      ("0000000000000002" + "0000000000000190" + "0000000000000007")
          + ("0000000000000008" + "0000000000000006");
  private static final String EPOCHS = "00000001" + "00000005" + "0000000000000003";
  private static final String OPEN = "00000001" + "0000000000000009" + "0000000000000010";
  private static final String ABORT_INDEXES =
      "00000001"
          + "0000000000000002"
          + "0000000000000024"
          + "0000000000000004"
          + "0000000000000006";
  private static final String NO_REMOTE_SEGMENTS = "00000000";
  private static final List<EpochStart> EPOCH_LIST = List.of(new EpochStart(5, 3));

  @Test
  void encodesSegmentsEpochsAndTransactions() throws IOException {
    String hex =
        ("05" + OFFSETS_AND_SEGMENT_COUNT + SEGMENT + "00000004")
            + (EPOCHS + OPEN + ABORT_INDEXES + NO_REMOTE_SEGMENTS);
    LogCheckpoint checkpoint =
        new LogCheckpoint(
            3,
            20,
            List.of(new SegmentSummary(2, 4, 400, 7, 8, 6)),
            EPOCH_LIST,
            List.of(new TransactionRange(9, 16, TransactionRange.OPEN)),
            List.of(new AbortIndexSummary(2, 36, 4, 6)),
            Map.of());

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    checkpoint.writeTo(new DataOutputStream(bytes));

    assertThat(HexFormat.of().formatHex(bytes.toByteArray())).isEqualTo(hex);
    assertThat(read(hex)).isEqualTo(checkpoint);
  }

  @Test
  void rejectsUnknownVersion() {
    assertThatThrownBy(() -> read("00" + OFFSETS_AND_SEGMENT_COUNT + SEGMENT + EPOCHS))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> read("03" + OFFSETS_AND_SEGMENT_COUNT + SEGMENT + "00000004" + EPOCHS))
        .isInstanceOf(IOException.class);
  }

  private static LogCheckpoint read(String hex) throws IOException {
    return LogCheckpoint.readFrom(
        new DataInputStream(new ByteArrayInputStream(HexFormat.of().parseHex(hex))));
  }
}
