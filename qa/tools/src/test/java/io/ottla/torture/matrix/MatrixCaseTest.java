package io.ottla.torture.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class MatrixCaseTest {
  @Test
  void selectsByNameOperationOrFault() {
    assertThat(MatrixCase.matching("rolling-restart:lost-disk"))
        .containsExactly(new MatrixCase(Operation.ROLLING_RESTART, NodeFault.LOST_DISK));
    assertThat(MatrixCase.matching("drain"))
        .extracting(MatrixCase::fault)
        .contains(NodeFault.values())
        .contains(BucketFault.FULL_BUCKET)
        .hasSize(NodeFault.values().length + 1);
    assertThat(MatrixCase.matching("pause"))
        .extracting(MatrixCase::operation)
        .containsExactlyElementsOf(EnumSet.complementOf(EnumSet.of(Operation.RESTORE)));
  }

  @Test
  void everyBucketFaultMeetsBackupAndRestore() {
    assertThat(MatrixCase.matching("backup"))
        .extracting(MatrixCase::fault)
        .contains(BucketFault.values());
    assertThat(MatrixCase.matching("restore"))
        .extracting(MatrixCase::fault)
        .containsExactly(BucketFault.values());
  }

  @Test
  void unknownSelectorIsRejectedWithTheValidNames() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MatrixCase.matching("disk"))
        .withMessageContainingAll("full-disk", "rolling-restart");
  }
}
