package io.ottla.driver;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Locates the server artifacts produced by the build. Immutable.
 *
 * @param target the absolute build directory of the {@code server} module
 */
public record PackagedServer(Path target) {
  /** Makes the path absolute, because the server runs in a different working directory. */
  public PackagedServer {
    target = target.toAbsolutePath().normalize();
  }

  /**
   * Uses the directory in the {@code ottla.server.target} system property, or else {@code
   * server/target} in the given checkout.
   */
  public static PackagedServer find(Path checkout) {
    String target = System.getProperty("ottla.server.target");
    return new PackagedServer(target == null ? checkout.resolve("server/target") : Path.of(target));
  }

  /** Returns whether the server has been built. */
  public boolean exists() {
    return Files.exists(target.resolve("ottla-server.jar"));
  }

  /** Returns the server's class path. */
  public String classPath() {
    return target.resolve("ottla-server.jar")
        + System.getProperty("path.separator")
        + target.resolve("lib")
        + "/*";
  }

  /** Returns Ottla's jars, excluding third-party dependencies. */
  public List<Path> ottlaJars() throws IOException {
    List<Path> jars = new ArrayList<>(List.of(target.resolve("ottla-server.jar")));
    try (DirectoryStream<Path> libraries =
        Files.newDirectoryStream(target.resolve("lib"), "ottla-*")) {
      libraries.forEach(jars::add);
    }
    return jars;
  }

  /**
   * Returns JVM options for a short-lived server. They load classes from the start-up cache if it
   * exists, and limit JIT compilation to leave CPU for other processes.
   */
  public List<String> jvmOptions() {
    List<String> options =
        new ArrayList<>(
            List.of(
                "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-Xms64m",
                "-Xmx512m"));
    Path cache = target.resolve("ottla-server.aot");
    if (Files.exists(cache)) {
      // The cache is optional, so suppress warnings if it is unusable.
      options.addAll(List.of("-XX:AOTCache=" + cache, "-Xlog:cds=off", "-Xlog:aot=off"));
    }
    return List.copyOf(options);
  }
}
