package io.ottla.fuzz;

import io.ottla.cluster.backup.archive.BackupFuzzTargets;
import io.ottla.content.filter.FilterFuzzTargets;
import io.ottla.content.schema.SchemaFuzzTargets;
import io.ottla.http.codec.JsonFuzzTargets;
import io.ottla.kafka.server.KafkaFuzzTargets;
import io.ottla.security.authentication.CredentialFuzzTargets;
import io.ottla.service.webhook.WebhookFuzzTargets;
import io.ottla.storage.record.BatchFuzzTargets;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** The kinds of untrusted input. One process of Jazzer fuzzes the targets of one kind. */
enum Fuzzer {
  BATCHES(BatchFuzzTargets::all),
  KAFKA(KafkaFuzzTargets::all),
  JSON(JsonFuzzTargets::all),
  CREDENTIALS(CredentialFuzzTargets::all),
  FILTERS(FilterFuzzTargets::all),
  SCHEMAS(SchemaFuzzTargets::all),
  WEBHOOKS(WebhookFuzzTargets::all),
  BACKUPS(BackupFuzzTargets::all);

  @SuppressWarnings("ImmutableEnumChecker") // The suppliers have no state.
  private final Callable<List<FuzzTarget>> targets;

  Fuzzer(Callable<List<FuzzTarget>> targets) {
    this.targets = targets;
  }

  /** Creates the targets. */
  List<FuzzTarget> targets() throws Exception {
    return targets.call();
  }

  /** Returns the name by which scripts and directories refer to this fuzzer. */
  String id() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the files {@code fuzz/FUZZER/TARGET.DESCRIPTION} of the test resources, with inputs
   * that once failed.
   */
  List<Path> keptInputs() throws Exception {
    URL directory = Fuzzer.class.getResource("/fuzz/" + id());
    if (directory == null) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(Path.of(directory.toURI()))) {
      return files.sorted().toList();
    }
  }

  /** Returns the name of the target to which a kept input belongs. */
  static String targetOf(Path keptInput) {
    return keptInput.getFileName().toString().split("\\.", 2)[0];
  }
}
