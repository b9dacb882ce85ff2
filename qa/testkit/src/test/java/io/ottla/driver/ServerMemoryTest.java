package io.ottla.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ServerMemoryTest {
  @Test
  void totalBytesExcludesFillerObjects() throws IOException {
    String histogram =
        """
        7832:
         num     #instances         #bytes  class name (module)
        -------------------------------------------------------
           1:         14538        2884840  [B (java.base@25.0.3)
           2:           562         853352  [Ljdk.internal.vm.FillerElement; (java.base@25.0.3)
           3:          3763         487904  java.lang.Class (java.base@25.0.3)
           4:             2             32  jdk.internal.vm.FillerObject (java.base@25.0.3)
        Total         68955        5748608
        """;

    assertThat(ServerMemory.totalBytes(histogram)).isEqualTo(4_895_224);
    assertThatThrownBy(() -> ServerMemory.totalBytes("")).isInstanceOf(IOException.class);
  }
}
