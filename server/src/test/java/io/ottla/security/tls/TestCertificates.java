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
 * One authority with the certificates {@code server.pem} for this machine and {@code shop.pem} for
 * a client. They are made once for all tests, as each takes a run of {@code keytool}.
 */
public final class TestCertificates {
  private static final Map<String, String> FILES = make();

  private TestCertificates() {}

  /** Puts the files into a directory, where the test may change them or issue more. */
  public static CertificateAuthority copyTo(Path directory) throws IOException {
    Files.createDirectories(directory);
    for (var file : FILES.entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
    return CertificateAuthority.open(new SystemDisk(), directory);
  }

  private static Map<String, String> make() {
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
