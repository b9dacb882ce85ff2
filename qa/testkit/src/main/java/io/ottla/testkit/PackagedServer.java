package io.ottla.testkit;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A server as the build packages it. Immutable.
 *
 * @param target the build directory of the module {@code server}, absolute
 */
public record PackagedServer(Path target) {
  /** Makes the path absolute, since a server has a working directory of its own. */
  public PackagedServer {
    target = target.toAbsolutePath().normalize();
  }

  /**
   * Returns the server in the directory that {@code ottla.server.target} names, or else in the
   * given checkout.
   */
  public static PackagedServer find(Path checkout) {
    String target = System.getProperty("ottla.server.target");
    return new PackagedServer(target == null ? checkout.resolve("server/target") : Path.of(target));
  }

  /** The class path with the server's main class. */
  public String classPath() {
    return target.resolve("ottla-server.jar")
        + System.getProperty("path.separator")
        + target.resolve("lib")
        + "/*";
  }

  /** Returns the jars with Ottla's own classes. */
  public List<Path> ownJars() throws IOException {
    List<Path> jars = new ArrayList<>(List.of(target.resolve("ottla-server.jar")));
    try (DirectoryStream<Path> own = Files.newDirectoryStream(target.resolve("lib"), "ottla-*")) {
      own.forEach(jars::add);
    }
    return jars;
  }

  /**
   * The options for a server that runs only for seconds. Java takes its classes from the cache that
   * the build made. It compiles little, which leaves the processors to others.
   */
  public List<String> jvmOptions() {
    return List.of(
        "--sun-misc-unsafe-memory-access=allow",
        "--enable-native-access=ALL-UNNAMED",
        "-XX:AOTCache=" + target.resolve("ottla-server.aot"),
        // Java also starts without a usable cache, and need not say so.
        "-Xlog:cds=off",
        "-Xlog:aot=off",
        "-XX:TieredStopAtLevel=1",
        "-Xms64m",
        "-Xmx512m");
  }
}
