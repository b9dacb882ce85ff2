package io.ottla.cli.backup;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.platform.disk.SystemDisk;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla backup}: downloads and verifies an online backup. */
@Command(
    name = "backup",
    description = {
      "Creates an online backup of a cluster or of selected topics.",
      "The backup is verified while it is saved. The file appears only once it is complete."
    })
public final class BackupCommand extends AdminCommand {
  private static final String STANDARD_OUTPUT = "-";
  private static final long MIB = 1 << 20;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description =
          "The output file, or - for standard output. For a directory, the file is named after"
              + " the cluster and the time.")
  private @Nullable String target;

  @Mixin private ClusterOption cluster;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      completionCandidates = Completions.Topics.class,
      description = "A topic to back up. Can be repeated. Default: all topics.")
  private List<String> topics = List.of();

  @Option(
      names = "--max-rate",
      paramLabel = "MIB",
      description = "The maximum read rate on the server, in MiB per second. Default: 64.")
  private @Nullable Integer maxRateMib;

  public BackupCommand(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    String destination = target;
    if (destination == null) {
      throw CommandFailure.usage("specify the output file, or - for standard output");
    }
    if (maxRateMib != null && maxRateMib < 1) {
      throw CommandFailure.usage("--max-rate must be at least 1");
    }
    String clusterName = cluster.name() == null ? soleClusterName(admin) : cluster.name();
    Long bytesPerSecond = maxRateMib == null ? null : maxRateMib * MIB;
    try (InputStream backup = admin.backup(clusterName, topics, bytesPerSecond)) {
      if (destination.equals(STANDARD_OUTPUT)) {
        BackupSummary summary =
            BackupSummary.readAndVerify(new TeeInputStream(backup, console().outputStream()));
        console().flush();
        console().printMessage("saved " + summary.toText());
      } else {
        save(backup, Path.of(destination));
      }
      return ExitCode.OK;
    } catch (IOException e) {
      throw CommandFailure.failed("the backup is incomplete: " + e.getMessage());
    }
  }

  private static String soleClusterName(OttlaAdmin admin) {
    List<ClusterDescription> clusters = admin.listClusters();
    if (clusters.size() != 1) {
      throw CommandFailure.usage(
          clusters.isEmpty()
              ? "the server has no clusters"
              : "the server has several clusters: select one with --cluster");
    }
    return clusters.getFirst().name();
  }

  /**
   * Writes the backup to a temporary file and renames it, so that an existing file is replaced only
   * by a verified backup.
   */
  private void save(InputStream backup, Path destination) throws IOException {
    boolean intoDirectory = Files.isDirectory(destination);
    Path directory = intoDirectory ? destination : destination.toAbsolutePath().getParent();
    if (!Files.isDirectory(directory)) {
      throw CommandFailure.usage("directory not found: " + directory);
    }
    Path tempFile = Files.createTempFile(directory, ".ottla-backup-", ".part");
    try {
      BackupSummary summary;
      try (FileChannel file = FileChannel.open(tempFile, StandardOpenOption.WRITE)) {
        OutputStream out = Channels.newOutputStream(file);
        summary = BackupSummary.readAndVerify(new TeeInputStream(backup, out));
        file.force(true);
      }
      Path finalPath = intoDirectory ? destination.resolve(summary.fileName()) : destination;
      Files.move(
          tempFile, finalPath, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      new SystemDisk().forceDirectory(directory); // make the rename durable
      console().printMessage("saved " + summary.toText());
      console().printLine(json() ? summary.toJson() : finalPath.toString());
    } finally {
      Files.deleteIfExists(tempFile);
    }
  }

  /** Copies all bytes to an output stream as they are read. Not thread-safe. */
  private static final class TeeInputStream extends FilterInputStream {
    private final OutputStream out;

    TeeInputStream(InputStream in, OutputStream out) {
      super(in);
      this.out = out;
    }

    @Override
    public int read() throws IOException {
      int next = in.read();
      if (next >= 0) {
        out.write(next);
      }
      return next;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = in.read(buffer, offset, length);
      if (count > 0) {
        out.write(buffer, offset, count);
      }
      return count;
    }

    /** Returns false, because a reset would copy bytes twice. */
    @Override
    public boolean markSupported() {
      return false;
    }
  }
}
