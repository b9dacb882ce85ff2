package io.ottla.platform.gzip;

import com.fulcrumgenomics.jlibdeflate.LibdeflateDecompressor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/**
 * The native library of libdeflate. Its own loader extracts it only into the temporary directory
 * with which the JVM was started. Stateless.
 */
public final class LibdeflateFile {
  private static final String DIRECTORY_PROPERTY = "jlibdeflate.library.path";

  private LibdeflateFile() {}

  /**
   * Makes libdeflate load from this directory, unless one has been configured. Must be called
   * before {@link GzipMembers} is used. Logs a failure, after which gzip uses zlib.
   */
  public static void extractTo(Path directory) {
    if (System.getProperty(DIRECTORY_PROPERTY) != null) {
      return;
    }
    String name = System.mapLibraryName("jlibdeflate");
    String system = System.getProperty("os.name").startsWith("Mac") ? "osx" : "linux";
    String architecture = System.getProperty("os.arch").replace("amd64", "x86_64");
    String resource = "/native/%s-%s/%s".formatted(system, architecture, name);
    try (InputStream library = LibdeflateDecompressor.class.getResourceAsStream(resource)) {
      if (library != null) {
        Files.copy(library, directory.resolve(name));
        System.setProperty(DIRECTORY_PROPERTY, directory.toAbsolutePath().toString());
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(LibdeflateFile.class)
          .warn("failed to extract libdeflate: directory={}", directory, e);
    }
  }
}
