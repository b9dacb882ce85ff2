package io.ottla.torture.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class MatrixCaseTest {
  @Test
  void selectsByNameOperationOrFault() {
    assertThat(MatrixCase.matching("rolling-restart:lost-disk"))
        .containsExactly(new MatrixCase(Operation.ROLLING_RESTART, NodeFault.LOST_DISK));
    assertThat(MatrixCase.matching("drain"))
        .extracting(MatrixCase::fault)
        .containsExactly(NodeFault.values());
    assertThat(MatrixCase.matching("pause"))
        .extracting(MatrixCase::operation)
        .containsExactly(Operation.values());
  }

  @Test
  void unknownSelectorIsRejectedWithTheValidNames() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MatrixCase.matching("disk"))
        .withMessageContainingAll("full-disk", "rolling-restart");
  }
}
