package io.ottla.cli.backup;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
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

/** {@code ./ottla backup}. */
@Command(
    name = "backup",
    description = {
      "Saves a cluster, or some of its topics, while the server works.",
      "The backup is checked as it is saved. The file appears only when it is whole."
    })
public final class BackupCommand extends AdminCommand {
  private static final String STANDARD_OUTPUT = "-";
  private static final long MIB = 1 << 20;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description =
          "The file to write; a directory, for a file named after cluster and time; or -.")
  private @Nullable String target;

  @Mixin private ClusterOption cluster;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      completionCandidates = Names.Topics.class,
      description = "A topic to save; repeat it for more. Default: all topics.")
  private List<String> topics = List.of();

  @Option(
      names = "--max-rate",
      paramLabel = "MIB",
      description = "The most MiB that the server reads in a second. Default: 64.")
  private @Nullable Integer maxRate;

  /** A command that reads from and writes to that console. */
  public BackupCommand(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    String wanted = target;
    if (wanted == null) {
      throw CommandFailure.usage("name the file to write, or - for standard output");
    }
    if (maxRate != null && maxRate < 1) {
      throw CommandFailure.usage("--max-rate must be at least 1");
    }
    String name = cluster.name() == null ? onlyCluster(admin) : cluster.name();
    Long bytesPerSecond = maxRate == null ? null : maxRate * MIB;
    try (InputStream backup = admin.backup(name, topics, bytesPerSecond)) {
      if (wanted.equals(STANDARD_OUTPUT)) {
        Summary summary = Summary.of(new SavedInput(backup, console().stream()));
        console().flush();
        console().say("saved " + summary.text());
      } else {
        save(backup, Path.of(wanted));
      }
      return ExitCode.OK;
    } catch (IOException e) {
      throw CommandFailure.failed("the backup is not whole: " + e.getMessage());
    }
  }

  private static String onlyCluster(OttlaAdmin admin) {
    List<ClusterDescription> clusters = admin.listClusters();
    if (clusters.size() != 1) {
      throw CommandFailure.usage(
          clusters.isEmpty() ? "there is no cluster" : "there are several clusters: use --cluster");
    }
    return clusters.getFirst().name();
  }

  /** Saves the backup under another name first, so that an older file stays until this is whole. */
  private void save(InputStream backup, Path wanted) throws IOException {
    boolean intoDirectory = Files.isDirectory(wanted);
    Path directory = intoDirectory ? wanted : wanted.toAbsolutePath().getParent();
    if (!Files.isDirectory(directory)) {
      throw CommandFailure.usage("there is no directory " + directory);
    }
    Path unfinished = Files.createTempFile(directory, ".ottla-backup-", ".part");
    try {
      Summary summary;
      try (FileChannel file = FileChannel.open(unfinished, StandardOpenOption.WRITE)) {
        OutputStream out = Channels.newOutputStream(file);
        summary = Summary.of(new SavedInput(backup, out));
        file.force(true);
      }
      Path saved = intoDirectory ? wanted.resolve(summary.fileName()) : wanted;
      Files.move(
          unfinished, saved, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      new SystemDisk().forceDirectory(directory); // the new name must outlast a power cut, too
      console().say("saved " + summary.text());
      console().line(json() ? summary.json() : saved.toString());
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  /** A stream whose bytes are written to an output as they are read. Has one owner. */
  private static final class SavedInput extends FilterInputStream {
    private final OutputStream saved;

    SavedInput(InputStream in, OutputStream saved) {
      super(in);
      this.saved = saved;
    }

    @Override
    public int read() throws IOException {
      int next = in.read();
      if (next >= 0) {
        saved.write(next);
      }
      return next;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      int count = in.read(into, from, length);
      if (count > 0) {
        saved.write(into, from, count);
      }
      return count;
    }

    /** Returns false, since a reader that goes back would save bytes twice. */
    @Override
    public boolean markSupported() {
      return false;
    }
  }
}
