package io.ottla.cli.produce;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ErrorReporter;
import io.ottla.cli.terminal.Escapes;
import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.cluster.serving.append.Event;
import io.ottla.content.schema.FieldType;
import io.ottla.http.codec.DumpLine;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ValueLine;
import io.ottla.http.file.CsvRecords;
import io.ottla.http.file.JsonRecords;
import io.ottla.http.json.KeyPointer;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code produce} that say how its input becomes events. */
final class InputOptions {
  enum Format {
    LINES,
    NDJSON,
    JSON,
    CSV
  }

  static final class FormatConverter extends LowerCaseEnumConverter<Format> {
    FormatConverter() {
      super(Format.class);
    }
  }

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      converter = FormatConverter.class,
      completionCandidates = FormatConverter.class,
      description = {
        "Input format: lines, ndjson, json (an array, or any sequence of values) or csv. Default:"
            + " by the file's extension, which .gz may follow, or else lines.",
        "Stability: experimental."
      })
  private @Nullable Format format;

  @Option(
      names = {"-k", "--key-delimiter"},
      paramLabel = "TEXT",
      description = "Split each line into key and value at the first TEXT.")
  private @Nullable String keyDelimiter;

  @Option(
      names = "--key-pointer",
      paramLabel = "POINTER",
      description =
          "JSON pointer to the key in each record, such as /id or /user/name. The key must be a"
              + " string or a number.")
  private @Nullable String keyPointer;

  @Option(
      names = "--id-pointer",
      paramLabel = "POINTER",
      description = {
        "JSON pointer to the id, which makes the command safe to repeat.",
        "Stability: experimental."
      })
  private @Nullable String idPointer;

  @Option(
      names = "--timestamp-pointer",
      paramLabel = "POINTER",
      description = {
        "JSON pointer to the timestamp: 2026-01-31T12:00Z, or epoch milliseconds.",
        "Stability: experimental."
      })
  private @Nullable String timestampPointer;

  @Option(
      names = "--separator",
      paramLabel = "CHAR",
      description = {
        "Separator of CSV, or tab. Default: a comma, or tab for .tsv.",
        "Stability: experimental."
      })
  private @Nullable String separator;

  @Option(
      names = "--types",
      paramLabel = "TYPES",
      description = {
        "Types of CSV columns, such as total:number,paid:boolean,tags:json. Default: by the topic's"
            + " schema, or else text.",
        "Stability: experimental."
      })
  private String types = "";

  @Option(
      names = {"-d", "--delimiter"},
      paramLabel = "TEXT",
      description = "Delimiter that terminates each value, such as \\0 or \\x1e. Default: LF.")
  private @Nullable String delimiter;

  @Option(names = "--whole", description = "Send the entire input as one value.")
  private boolean singleValue;

  @Option(
      names = "--from-json",
      description =
          "Parse each record as an event in the format of `consume --json`, including key and"
              + " headers.")
  private boolean fromJson;

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      description =
          "Send values equal to TEXT as tombstones, which delete their key from a compacted"
              + " topic.")
  private @Nullable String nullText;

  /** Opens an input for which the options have been checked. */
  interface Opener {
    /** The supplier is asked for the types of the topic's schema only if the input is CSV. */
    EventInput open(InputStream in, Supplier<Map<String, FieldType>> schemaTypes)
        throws IOException;
  }

  boolean hasIds() {
    return idPointer != null;
  }

  boolean hasTimestamps() {
    return timestampPointer != null;
  }

  boolean isFromJson() {
    return fromJson;
  }

  /** Checks the options for a file, whose name is {@code -} for standard input. */
  Opener check(String file) {
    String name = file.toLowerCase(Locale.ROOT);
    String extension = name.replaceFirst("\\.gz$", "").replaceFirst("^(.*\\.|.*)", "");
    boolean hasPointer = keyPointer != null || idPointer != null || timestampPointer != null;
    boolean hasLineOption =
        keyDelimiter != null || delimiter != null || singleValue || nullText != null;
    Format chosen = format != null ? format : hasLineOption ? Format.LINES : formatOf(extension);
    reject(
        Stream.of(keyDelimiter != null, hasPointer, fromJson).filter(isSet -> isSet).count() > 1,
        "--key-delimiter, the pointers and --from-json are mutually exclusive");
    reject(
        singleValue && (delimiter != null || fromJson),
        "--whole cannot be used with --delimiter or --from-json");
    reject(fromJson && nullText != null, "--null cannot be used with --from-json");
    reject(
        "".equals(delimiter),
        "--delimiter must not be empty; use --whole to send the input as one value");
    reject("".equals(keyDelimiter), "--key-delimiter must not be empty");
    reject(
        hasLineOption && chosen != Format.LINES,
        "--key-delimiter, --delimiter, --whole and --null require --format lines");
    reject(
        (separator != null || !types.isEmpty()) && chosen != Format.CSV,
        "--separator and --types require --format csv");
    try {
      var csv =
          CsvRecords.Options.parse(
              separator == null && extension.equals("tsv") ? "tab" : separator, types);
      boolean isJson = chosen != Format.LINES || hasPointer || fromJson;
      LineParser parser = (isJson ? jsonParser() : textParser()).andThen(tombstones());
      byte[] lineEnd =
          singleValue ? new byte[0] : Escapes.unescape(delimiter == null ? "\\n" : delimiter);
      return (stored, schemaTypes) -> {
        InputStream in =
            chosen != Format.LINES && name.endsWith(".gz")
                ? new GZIPInputStream(stored, 65_536)
                : stored;
        return switch (chosen) {
          case LINES, NDJSON ->
              new EventInput.Lines(new InputSplitter(in, lineEnd), parser, isJson);
          case JSON -> new EventInput.Records(new JsonRecords(in, _ -> {}), parser);
          case CSV ->
              new EventInput.Records(new CsvRecords(in, _ -> {}, csv, schemaTypes.get()), parser);
        };
      };
    } catch (ServiceException e) {
      throw CommandFailure.usage(ErrorReporter.translate(e.getMessage()));
    }
  }

  private static Format formatOf(String extension) {
    return switch (extension) {
      case "ndjson", "jsonl" -> Format.NDJSON;
      case "json" -> Format.JSON;
      case "csv", "tsv" -> Format.CSV;
      default -> Format.LINES;
    };
  }

  private static void reject(boolean isInvalid, String message) {
    if (isInvalid) {
      throw CommandFailure.usage(message);
    }
  }

  private LineParser jsonParser() {
    return fromJson
        ? new DumpLine(DumpLine.Partitioning.ORIGINAL, null)
        : new ValueLine(
            pointer("--key-pointer", keyPointer),
            /* keyOptional= */ false,
            null,
            pointer("--id-pointer", idPointer),
            pointer("--timestamp-pointer", timestampPointer));
  }

  private static @Nullable KeyPointer pointer(String option, @Nullable String text) {
    return text == null ? null : KeyPointer.parse(option, text);
  }

  private LineParser textParser() {
    byte[] infix = Escapes.unescape(Objects.requireNonNullElse(keyDelimiter, ""));
    return (line, from, to) -> {
      for (int at = from; at <= to - infix.length; at++) {
        if (Arrays.equals(line, at, at + infix.length, infix, 0, infix.length)) {
          ByteBuffer key = infix.length == 0 ? null : Ascii.slice(line, from, at);
          return new Event(
              null, key, Ascii.slice(line, at + infix.length, to), List.of(), Event.NO_TIMESTAMP);
        }
      }
      if (LineParser.trimEnd(line, from, to) == from) {
        return null;
      }
      throw ServiceException.invalid(
          "key", "The key delimiter \"" + keyDelimiter + "\" is missing.");
    };
  }

  private UnaryOperator<Event> tombstones() {
    ByteBuffer marker = nullText == null ? null : UTF_8.encode(nullText);
    return event ->
        marker != null && marker.equals(event.value())
            ? new Event(
                null, event.key(), null, event.headers(), event.timestampMs(), event.id(), 0)
            : event;
  }
}
