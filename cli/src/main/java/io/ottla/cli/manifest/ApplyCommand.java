package io.ottla.cli.manifest;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.ManifestChanges;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Plan;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla apply}: sends a manifest to the server, and prints the changes. */
@Command(
    name = "apply",
    description = {
      "Creates or updates the topics, queues, webhooks and schedules of a YAML file.",
      "Resources and fields that the file omits stay as they are. An invalid file changes nothing.",
      "Stability: stable."
    })
public final class ApplyCommand extends AdminCommand {
  private static final String FORCE = "--force";

  /** Protects this process from a wrong file. The server's limit is lower. */
  private static final int MAX_INPUT_BYTES = 16 << 20;

  @Parameters(paramLabel = "FILE", description = "The manifest, or - for standard input.")
  private Path file;

  @Option(
      names = FORCE,
      description =
          "Allow changes that can delete data: a lower retention, compaction, and removing a topic"
              + " from a queue.")
  private boolean isForced;

  @Mixin private PlanOptions planOptions;
  @Mixin private ClusterOption cluster;

  @Override
  protected void run(OttlaAdmin admin) {
    String yaml = read();
    boolean isDryRun = planOptions.isDryRun();
    if (isForced && !isDryRun) {
      reviewNextRequest(new PlanReview(planOptions, PlanReview.When.IF_LOSSY, true));
    }
    ManifestChanges result = send(admin, yaml, isDryRun);
    print(result.json(), () -> result.changes().forEach(this::printChange));
    console().flush();
    String summary = isDryRun ? "dry run: %s to change, %s unchanged" : "%s changed, %s unchanged";
    console().printMessage(summary.formatted(result.changes().size(), result.unchanged()));
    Plan plan = result.plan();
    if (plan != null) {
      printConsequences(plan);
    }
    if (isDryRun && result.canLoseData() && !isForced) {
      throw CommandFailure.failed("these changes can delete data, and require " + FORCE);
    }
  }

  private String read() {
    try (InputStream in = isStandardInput() ? console().in() : new FileInputStream(file.toFile())) {
      byte[] bytes = in.readNBytes(MAX_INPUT_BYTES + 1);
      if (bytes.length > MAX_INPUT_BYTES) {
        throw CommandFailure.failed(inputName() + " is too large for a manifest");
      }
      return decode(bytes);
    } catch (IOException e) {
      throw CommandFailure.failed("cannot read the manifest: " + e.getMessage());
    }
  }

  private String decode(byte[] bytes) {
    ByteBuffer input = ByteBuffer.wrap(bytes);
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(input).toString();
    } catch (CharacterCodingException e) {
      long line =
          new String(bytes, 0, input.position() + 1, StandardCharsets.UTF_8).lines().count();
      throw CommandFailure.failed(inputName() + ": line " + line + ": invalid UTF-8");
    }
  }

  private ManifestChanges send(OttlaAdmin admin, String yaml, boolean isPlan) {
    try {
      return isPlan
          ? admin.manifests().dryRun(cluster.name(), yaml)
          : admin.manifests().apply(cluster.name(), yaml, isForced);
    } catch (OttlaException e) {
      if (!e.attributes().containsKey("line")) {
        throw e;
      }
      // The other fields in the message are those of the file, and must not become option names.
      String message = e.getMessage().replace("\"force\"", FORCE);
      throw CommandFailure.failed("%s: %s (%s)".formatted(inputName(), message, e.code()));
    }
  }

  private void printChange(ManifestChanges.Change change) {
    console().printLine(change.action() + " " + change.kind() + " " + change.name());
    for (ManifestChanges.FieldChange field : change.fields()) {
      String before = field.before() == null ? "" : field.before() + " -> ";
      String after = Objects.requireNonNullElse(field.after(), "(default)");
      String warning = field.dataLoss() ? " (can delete data)" : "";
      console().printLine("  " + field.name() + ": " + before + after + warning);
    }
  }

  private boolean isStandardInput() {
    return file.toString().equals("-");
  }

  private String inputName() {
    return isStandardInput() ? "standard input" : file.toString();
  }
}
