package io.ottla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.admin.OttlaAdmin;
import java.net.URL;
import java.net.URLClassLoader;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

class ClassPathTest {
  /** A missing class must not look like a server that does not answer. */
  @Test
  void withoutJacksonTheClientSaysSoAtOnce() throws Exception {
    URL client = OttlaAdmin.class.getProtectionDomain().getCodeSource().getLocation();
    try (URLClassLoader alone =
        new URLClassLoader(new URL[] {client}, ClassLoader.getPlatformClassLoader())) {
      var constructor =
          alone.loadClass("io.ottla.client.admin.OttlaAdmin").getConstructor(String.class);

      Throwable failure =
          Assertions.catchThrowable(() -> constructor.newInstance("http://127.0.0.1:1")).getCause();

      assertThat(failure)
          .isInstanceOf(NoClassDefFoundError.class)
          .hasMessageContaining("tools/jackson/core");
    }
  }
}
