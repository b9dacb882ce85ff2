package io.ottla.cli.documents;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A shell command in a Markdown document, with its expected output. Immutable.
 *
 * <p>In a fenced block without a language, every line is a command, except for comments ({@code #})
 * and continuation lines after a backslash. If any line starts with {@code $}, only those lines are
 * commands, and the lines after each are its output. A {@code json} or {@code text} block that
 * directly follows holds the output of the last command. Blocks marked {@code sh} are not run.
 *
 * @param location file and line, for failure messages
 * @param expectedOutput the output lines; empty if the document shows none
 */
public record DocumentedCommand(String location, String command, List<String> expectedOutput) {
  /**
   * The getting-started documents, relative to the repository root. Each depends on the state that
   * the previous one leaves.
   */
  public static final List<String> TUTORIAL =
      List.of(
          "README.md",
          "docs/start/inside.md",
          "docs/start/concepts.md",
          "docs/start/guarantees.md",
          "docs/events/http.md",
          "cli/src/test/resources/requests.md");

  private static final String FENCE = "```";
  private static final String PROMPT = "$ ";

  /**
   * Matches the parts of the output that vary between runs: ellipses, whitespace, timestamps,
   * durations, rates and the port.
   */
  private static final Pattern VARIABLE_OUTPUT =
      Pattern.compile(
          "(?<any>\u2026)|(?<space>\\s+)|(?<time>\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z)"
              + "|(?<number>\\d{13}|\\d+\\.\\d\\d(?= s)|\\d+(?= events/s)|8080)");

  /** Returns all commands of a document, in order. */
  public static List<DocumentedCommand> parse(Path document) throws IOException {
    List<DocumentedCommand> commands = new ArrayList<>();
    List<String> lines = Files.readAllLines(document);
    int index = 0;
    boolean afterCommandBlock = false;
    while (index < lines.size()) {
      String line = lines.get(index);
      if (!line.startsWith(FENCE)) {
        afterCommandBlock &= line.isBlank();
        index++;
        continue;
      }
      int end = index + 1;
      while (!lines.get(end).startsWith(FENCE)) {
        end++;
      }
      List<String> block = lines.subList(index + 1, end);
      String language = line.substring(FENCE.length());
      if (language.isEmpty()) {
        parseBlock(commands, document.getFileName() + ":" + (index + 2), block);
      } else if (afterCommandBlock && (language.equals("json") || language.equals("text"))) {
        DocumentedCommand last = commands.removeLast();
        commands.add(new DocumentedCommand(last.location(), last.command(), List.copyOf(block)));
      }
      afterCommandBlock = language.isEmpty();
      index = end + 1;
    }
    return commands;
  }

  private static void parseBlock(
      List<DocumentedCommand> commands, String location, List<String> block) {
    boolean hasPrompts = block.stream().anyMatch(line -> line.startsWith(PROMPT));
    for (String line : block) {
      if (!hasPrompts && line.startsWith("#")) {
        continue;
      }
      if (!commands.isEmpty() && commands.getLast().command().endsWith("\\")) {
        String continued = commands.removeLast().command() + "\n" + line;
        commands.add(new DocumentedCommand(location, continued, List.of()));
      } else if (!hasPrompts || line.startsWith(PROMPT)) {
        String command = hasPrompts ? line.substring(PROMPT.length()) : line;
        commands.add(new DocumentedCommand(location, command, List.of()));
      } else {
        DocumentedCommand last = commands.removeLast();
        List<String> expectedOutput = new ArrayList<>(last.expectedOutput());
        expectedOutput.add(line);
        commands.add(
            new DocumentedCommand(last.location(), last.command(), List.copyOf(expectedOutput)));
      }
    }
  }

  /** Returns whether the command runs until it is interrupted. */
  boolean isStreaming() {
    return command.contains("follow") || command.contains("text/event-stream");
  }

  /** Returns whether the command reads a broker's files, which are updated after a commit. */
  boolean readsDataFiles() {
    return command.contains(" ottla-data/main/broker-");
  }

  /**
   * Returns a pattern for the expected output that ignores column widths and values that vary
   * between runs.
   */
  Pattern outputPattern() {
    return Pattern.compile(
        expectedOutput.stream()
                .map(DocumentedCommand::lineRegex)
                .collect(Collectors.joining("\\s*\\R"))
            + "\\s*");
  }

  private static String lineRegex(String line) {
    StringBuilder regex = new StringBuilder();
    var matcher = VARIABLE_OUTPUT.matcher(line.strip());
    int from = 0;
    while (matcher.find()) {
      regex.append(Pattern.quote(line.strip().substring(from, matcher.start())));
      if (matcher.group("any") != null) {
        regex.append(".*");
      } else if (matcher.group("space") != null) {
        regex.append("\\s+");
      } else {
        regex.append(matcher.group("time") != null ? "[\\d:.TZ-]+" : "[\\d.]+");
      }
      from = matcher.end();
    }
    return "\\s*" + regex.append(Pattern.quote(line.strip().substring(from)));
  }
}
