package io.ottla.cli.topic;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.KeyEncoding;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Retrier;
import io.ottla.cli.terminal.Table;
import io.ottla.cli.topic.TopicCommands.TopicSubcommand;
import io.ottla.client.admin.Erasure;
import io.ottla.client.admin.Erasures;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Utf8;
import io.ottla.platform.text.ByteOrderMark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla topic} that erase events by key. They never print a key. */
final class ErasureCommands {
  private ErasureCommands() {}

  @Command(
      name = "erase",
      description = {
        "Erases the existing events of up to 10,000 keys, and waits until they are gone.",
        "The erasure continues if the command is interrupted.",
        "Stability: experimental."
      })
  static final class TopicErase extends TopicSubcommand {
    private static final int MAX_FILE_BYTES = 16 * 1024 * 1024;

    /** What the JVM puts in an argument for bytes that it cannot decode. */
    private static final String REPLACEMENT_CHARACTER = "\uFFFD";

    @Parameters(index = "1..*", paramLabel = "KEY", description = "The keys to erase.")
    private List<String> arguments = new ArrayList<>();

    @Option(
        names = "--keys-file",
        paramLabel = "FILE",
        description = "Read the keys from this file, one per line; - for standard input.")
    private @Nullable Path file;

    @Mixin private KeyEncoding encoding;

    @Option(names = "--no-wait", description = "Return as soon as the erasure has started.")
    private boolean noWait;

    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    /** The line of each key in the file, from 1. */
    private final List<Integer> lineNumbers = new ArrayList<>();

    @Override
    protected void run(OttlaAdmin admin) {
      List<byte[]> keys = keys();
      reviewNextRequest(PlanReview.always(planOptions, force));
      Erasures erasures = admin.erasures(cluster.name());
      Erasure erasure =
          encoding.isBase64()
              ? erasures.startBinary(name, keys, force.isForced())
              : erasures.start(
                  name,
                  keys.stream().map(key -> new String(key, UTF_8)).toList(),
                  force.isForced());
      if (!noWait) {
        console().printMessage("started erasure " + erasure.id());
        erasure = await(erasures, erasure, console());
      }
      print(erasure.json(), table(List.of(erasure)));
      failIfPartial(erasure);
      if (erasure.isCompleted() && erasure.erasedEvents() == 0) {
        console().printMessage("ottla: this erasure found no event with these keys");
      } else if (erasure.unmatchedKeys() != null) {
        erasure
            .unmatchedKeys()
            .forEach(
                position -> console().printMessage("ottla: no event had " + placeOf(position)));
      }
    }

    private String placeOf(int position) {
      return file == null
          ? "key number " + (position + 1)
          : "the key on line " + lineNumbers.get(position);
    }

    private List<byte[]> keys() {
      if (arguments.isEmpty() == (file == null)) {
        throw CommandFailure.usage("specify either keys or --keys-file");
      }
      if (arguments.stream().anyMatch(key -> key.contains(REPLACEMENT_CHARACTER))) {
        throw CommandFailure.usage(
            "a key is not valid in the encoding of the locale; use --keys-file or --base64");
      }
      List<byte[]> keys =
          file == null
              ? arguments.stream().map(key -> key.getBytes(UTF_8)).toList()
              : readLines(file);
      if (keys.isEmpty() || keys.size() > Erasures.MAX_KEYS) {
        throw CommandFailure.usage("an erasure takes from 1 to 10,000 keys");
      }
      if (!keys.stream().allMatch(Utf8::isValid)) {
        throw CommandFailure.usage("the file of keys is not UTF-8; give binary keys with --base64");
      }
      return keys.stream().map(encoding::decode).toList();
    }

    /** Returns the lines that are not empty, as bytes. Stops after one more than the maximum. */
    private List<byte[]> readLines(Path path) {
      byte[] bytes = read(path);
      int from = ByteOrderMark.length(bytes, 0, bytes.length);
      Iterator<String> lines =
          new String(bytes, from, bytes.length - from, ISO_8859_1).lines().iterator();
      List<byte[]> keys = new ArrayList<>();
      for (int number = 1; lines.hasNext() && keys.size() <= Erasures.MAX_KEYS; number++) {
        String line = lines.next();
        if (!line.isEmpty()) {
          keys.add(line.getBytes(ISO_8859_1));
          lineNumbers.add(number);
        }
      }
      return keys;
    }

    private byte[] read(Path path) {
      try (InputStream opened = path.toString().equals("-") ? null : Files.newInputStream(path)) {
        byte[] content = (opened == null ? console().in() : opened).readNBytes(MAX_FILE_BYTES + 1);
        if (content.length > MAX_FILE_BYTES) {
          throw CommandFailure.usage("the file of keys is larger than 16 MiB");
        }
        return content;
      } catch (NoSuchFileException e) {
        throw CommandFailure.failed("file not found: " + path);
      } catch (IOException e) {
        throw CommandFailure.failed("cannot read " + path + ": " + e.getMessage());
      }
    }
  }

  @Command(
      name = "erasures",
      description = {
        "Lists a topic's erasures, newest first, or shows one.",
        "Stability: experimental."
      })
  static final class TopicErasures extends TopicSubcommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "ID",
        description = "Show only this erasure.")
    private @Nullable String id;

    @Option(names = "--wait", description = "With ID, wait until the erasure is completed.")
    private boolean shouldWait;

    @Override
    protected void run(OttlaAdmin admin) {
      Erasures erasures = admin.erasures(cluster.name());
      if (id != null) {
        Erasure current = erasures.describe(name, id);
        Erasure erasure = shouldWait ? await(erasures, current, console()) : current;
        print(erasure.json(), table(List.of(erasure)));
        failIfPartial(erasure);
      } else if (shouldWait) {
        throw CommandFailure.usage("--wait requires the id of an erasure");
      } else {
        List<Erasure> all = erasures.list(name);
        print(jsonList("erasures", all, Erasure::json), table(all));
      }
    }
  }

  /** Blocks until an erasure has ended, and reports each change of its progress. */
  private static Erasure await(Erasures erasures, Erasure first, Console console) {
    Retrier retrier = Retrier.withDefaultTimeout(console);
    Erasure erasure = first;
    String reported = "";
    try {
      for (int polls = 1; !erasure.isCompleted() && !erasure.isPartial(); polls++) {
        String progress = progressOf(erasure);
        if (!progress.equals(reported)) {
          console.printMessage(progress);
          reported = progress;
        }
        TimeUnit.NANOSECONDS.sleep(Backoff.DEFAULT.delayNanos(polls));
        erasure = retrier.call(() -> erasures.describe(first.topic(), first.id()));
      }
      return erasure;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandFailure.failed("interrupted; erasure " + first.id() + " continues");
    }
  }

  private static void failIfPartial(Erasure erasure) {
    if (erasure.isPartial()) {
      throw CommandFailure.failed(
          "erasure "
              + erasure.id()
              + " is partial: events remain whose keys have another encoding."
              + " They may be the same keys: erase each stored form with --base64");
    }
  }

  private static String progressOf(Erasure erasure) {
    String remaining =
        erasure.remainingOffsets() == null
            ? ""
            : ", " + erasure.remainingOffsets() + " offsets to examine";
    String waiting = erasure.waiting().isEmpty() ? "" : "; waiting in " + waitingOf(erasure);
    return erasure.erasedEvents() + " events erased" + remaining + waiting;
  }

  private static String waitingOf(Erasure erasure) {
    return erasure.waiting().stream()
        .map(each -> "partition " + each.partition() + " (" + each.reason() + ")")
        .collect(Collectors.joining(", "));
  }

  private static Table table(List<Erasure> erasures) {
    Table table =
        new Table(
            "ID", "STATE", "REQUESTED", "KEYS", "ERASED", "CANCELLED JOBS", "REMAINING", "WAITING");
    for (Erasure erasure : erasures) {
      table.addRow(
          erasure.id(),
          erasure.state(),
          erasure.requestedAt(),
          erasure.keyCount(),
          erasure.erasedEvents(),
          erasure.cancelledJobs(),
          erasure.remainingOffsets(),
          erasure.waiting().isEmpty() ? null : waitingOf(erasure));
    }
    return table;
  }
}
