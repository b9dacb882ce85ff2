package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The inputs that the fuzzer has found must still reach their faults. After a change of the format,
 * they would otherwise be rejected earlier, and test nothing.
 */
class ForgedCheckpointsTest {
  @ParameterizedTest
  @CsvSource({
    "empty-page, NoSuchElementException, PackedRangeSet",
    "empty-range, range is empty, PackedRangeSet",
    "negative-reason-length, StringIndexOutOfBoundsException, PackedRangeSet",
    "overlapping-leases, overlaps another, LeasedRangeSet",
    "page-size-beyond-the-input, sizeBytes=65536, PackedRangeSet",
    "scan-without-partition, NullPointerException, ScanTable",
    "scan-without-queue, NullPointerException, ScanTable"
  })
  void keptInputIsRejectedForItsFault(String name, String reason, String decoder)
      throws IOException {
    byte[] state =
        Files.readAllBytes(Path.of("src/test/resources/fuzz/backups/data-group." + name));

    assertThatThrownBy(() -> DataGroupFuzzTarget.create().parser().parse(state))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(reason)
        .hasStackTraceContaining(decoder + ".readFrom");
  }
}
