package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.client.wire.Utf8;
import io.ottla.platform.text.ByteOrderMark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads the file of {@code --secret-file}. A secret is not an argument, because other users of the
 * machine can see arguments.
 */
final class SecretFile {
  private static final int MAX_BYTES = 4096;

  private SecretFile() {}

  /**
   * Returns the secret without surrounding whitespace.
   *
   * @param file a path, or {@code -} for standard input
   * @throws CommandFailure if the file is unreadable, blank, not UTF-8 or larger than 4 KiB
   */
  static String read(String file, Console console) {
    try (InputStream in = file.equals("-") ? console.in() : Files.newInputStream(Path.of(file))) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      String secret = ByteOrderMark.strip(new String(bytes, UTF_8)).strip();
      if (secret.isEmpty() || bytes.length > MAX_BYTES) {
        throw CommandFailure.usage("--secret-file must contain a secret of at most 4 KiB");
      }
      if (!Utf8.isValid(bytes)) {
        throw CommandFailure.usage("--secret-file is not UTF-8: convert it if it is UTF-16");
      }
      return secret;
    } catch (IOException e) {
      // The argument is not repeated, because it may be the secret itself.
      throw CommandFailure.usage("--secret-file must name a readable file");
    }
  }
}
