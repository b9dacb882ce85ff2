package io.ottla.security.tls;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A test certificate authority with two certificates: {@code server.pem} for localhost and {@code
 * shop.pem} for a client. They are generated once per JVM, because each requires running {@code
 * keytool}.
 */
public final class TestCertificates {
  private static final Map<String, String> FILES = generateFiles();

  private TestCertificates() {}

  /**
   * Copies the files into a directory and opens the authority there. The caller may modify the
   * files or issue more certificates.
   */
  public static CertificateAuthority copyTo(Path directory) throws IOException {
    Files.createDirectories(directory);
    for (var file : FILES.entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
    return CertificateAuthority.open(new SystemDisk(), directory);
  }

  private static Map<String, String> generateFiles() {
    try {
      Disk disk = new SystemDisk();
      Path directory = Files.createTempDirectory("ottla-test-certificates");
      CertificateAuthority authority = CertificateAuthority.open(disk, directory);
      authority.issue("server", List.of("localhost", "127.0.0.1"));
      authority.issueForClient("shop");
      Map<String, String> files = new HashMap<>();
      for (Path file : disk.list(directory)) {
        files.put(file.getFileName().toString(), Files.readString(file));
      }
      disk.deleteTree(directory);
      return files;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
