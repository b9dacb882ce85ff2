package io.ottla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.admin.OttlaAdmin;
import java.net.URL;
import java.net.URLClassLoader;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

class ClassPathTest {
  /** A missing class must not be reported as an unreachable server. */
  @Test
  void failsFastWithoutJackson() throws Exception {
    URL clientLocation = OttlaAdmin.class.getProtectionDomain().getCodeSource().getLocation();
    try (URLClassLoader isolatedLoader =
        new URLClassLoader(new URL[] {clientLocation}, ClassLoader.getPlatformClassLoader())) {
      var constructor =
          isolatedLoader.loadClass("io.ottla.client.admin.OttlaAdmin").getConstructor(String.class);

      Throwable failure =
          Assertions.catchThrowable(() -> constructor.newInstance("http://127.0.0.1:1")).getCause();

      assertThat(failure)
          .isInstanceOf(NoClassDefFoundError.class)
          .hasMessageContaining("tools/jackson/core");
    }
  }
}
