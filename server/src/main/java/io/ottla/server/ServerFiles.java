package io.ottla.server;

import io.ottla.platform.disk.OwnerCheck;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.storage.bucket.BucketUrl;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Applies an {@link OwnerCheck} to a server's files, before any of them is written. Immutable. */
final class ServerFiles {
  /** A data directory may also hold the files of others, such as {@code lost+found}. */
  private static final Pattern OWN_FILE =
      Pattern.compile(
          "(.*/)?(broker-\\d+|\\.nodes(-\\d+)?|deployment\\.lock|(deployment|node|cluster)\\.json)(/.*)?");

  private final OwnerCheck owners;

  ServerFiles(String command, CommandSpec spec) {
    List<String> options = spec.commandLine().getParseResult().originalArgs();
    owners = new OwnerCheck(Stream.concat(Stream.of(command), options.stream()).toList());
  }

  void checkAll(Configuration configuration) throws IOException {
    checkData(configuration.get(Settings.DATA_DIR));
    checkTokens(configuration);
    if (configuration.bucket().orElse(null) instanceof BucketUrl.Directory(Path bucket)) {
      owners.check(bucket);
    }
    for (var log : List.of(Settings.LOG_ACCESS, Settings.LOG_AUDIT)) {
      if (!List.of("off", "log").contains(configuration.get(log))) {
        owners.checkWithDirectory(Path.of(configuration.get(log)));
      }
    }
  }

  void checkTokens(Configuration configuration) throws IOException {
    for (Path file : configuration.find(Settings.TOKEN_FILE).stream().toList()) {
      owners.checkWithDirectory(file);
      owners.check(Path.of(file + ".accepted"));
    }
  }

  void checkData(List<Path> directories) throws IOException {
    for (Path directory : directories) {
      owners.check(directory);
      checkTree(directory.toAbsolutePath(), directory.toAbsolutePath());
    }
  }

  /** Skips what cannot be listed, because a failed disk must not prevent the start. */
  private void checkTree(Path root, Path directory) throws IOException {
    for (File entry : Objects.requireNonNullElse(directory.toFile().listFiles(), new File[0])) {
      Path path = entry.toPath();
      if (OWN_FILE.matcher(root.relativize(path).toString()).matches() && entry.exists()) {
        owners.check(path, entry.canWrite(), root);
      }
      if (!Files.isSymbolicLink(path)) {
        checkTree(root, path);
      }
    }
  }
}
