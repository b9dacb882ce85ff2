package io.ottla.cli.documents;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A command that a document shows, and what it prints as far as that is shown. Immutable.
 *
 * <p>In a fenced block without a language every line is a command, except for comments ({@code #})
 * and lines that continue a command after a backslash. If some begin with {@code $}, those are the
 * commands, and what follows each is its output. A block of {@code json} or {@code text} right
 * behind shows the output of the last one. Blocks of {@code sh} are not to be run.
 *
 * @param where file and line, for messages
 * @param printed empty if nothing is shown
 */
public record ShownCommand(String where, String command, List<String> printed) {
  /** The documents of a newcomer's tour, from the checkout's root. Each continues the last. */
  public static final List<String> TOUR =
      List.of(
          "README.md",
          "docs/concepts.md",
          "docs/reliability.md",
          "docs/http.md",
          "cli/src/test/resources/requests.md");

  private static final String FENCE = "```";
  private static final String PROMPT = "$ ";

  /** What is printed differently each time: times, seconds, identifiers, the port. */
  private static final Pattern CHANGING =
      Pattern.compile(
          "(?<any>\u2026)|(?<space>\\s+)|(?<time>\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z)"
              + "|(?<number>\\d{13}|\\d+\\.\\d\\d(?= s)|\\d+(?= events/s)|8080)");

  /** All commands of a document, in its order. */
  public static List<ShownCommand> in(Path document) throws IOException {
    List<ShownCommand> commands = new ArrayList<>();
    List<String> lines = Files.readAllLines(document);
    int at = 0;
    boolean follows = false;
    while (at < lines.size()) {
      String line = lines.get(at);
      if (!line.startsWith(FENCE)) {
        follows &= line.isBlank();
        at++;
        continue;
      }
      int end = at + 1;
      while (!lines.get(end).startsWith(FENCE)) {
        end++;
      }
      List<String> block = lines.subList(at + 1, end);
      String language = line.substring(FENCE.length());
      if (language.isEmpty()) {
        addAll(commands, document.getFileName() + ":" + (at + 2), block);
      } else if (follows && (language.equals("json") || language.equals("text"))) {
        ShownCommand last = commands.removeLast();
        commands.add(new ShownCommand(last.where(), last.command(), List.copyOf(block)));
      }
      follows = language.isEmpty();
      at = end + 1;
    }
    return commands;
  }

  private static void addAll(List<ShownCommand> commands, String where, List<String> block) {
    boolean prompts = block.stream().anyMatch(line -> line.startsWith(PROMPT));
    for (String line : block) {
      if (!prompts && line.startsWith("#")) {
        continue;
      }
      if (!commands.isEmpty() && commands.getLast().command().endsWith("\\")) {
        String continued = commands.removeLast().command() + "\n" + line;
        commands.add(new ShownCommand(where, continued, List.of()));
      } else if (!prompts || line.startsWith(PROMPT)) {
        String command = prompts ? line.substring(PROMPT.length()) : line;
        commands.add(new ShownCommand(where, command, List.of()));
      } else {
        ShownCommand last = commands.removeLast();
        List<String> printed = new ArrayList<>(last.printed());
        printed.add(line);
        commands.add(new ShownCommand(last.where(), last.command(), List.copyOf(printed)));
      }
    }
  }

  /** Whether it goes on until somebody ends it. */
  boolean isEndless() {
    return command.contains("follow") || command.contains("text/event-stream");
  }

  /** Matches what is printed, as often as it is run; columns may be wider. */
  Pattern pattern() {
    return Pattern.compile(
        printed.stream().map(ShownCommand::pattern).collect(Collectors.joining("\\s*\\R"))
            + "\\s*");
  }

  private static String pattern(String line) {
    StringBuilder pattern = new StringBuilder();
    var changing = CHANGING.matcher(line.strip());
    int from = 0;
    while (changing.find()) {
      pattern.append(Pattern.quote(line.strip().substring(from, changing.start())));
      if (changing.group("any") != null) {
        pattern.append(".*");
      } else if (changing.group("space") != null) {
        pattern.append("\\s+");
      } else {
        pattern.append(changing.group("time") != null ? "[\\d:.TZ-]+" : "[\\d.]+");
      }
      from = changing.end();
    }
    return "\\s*" + pattern.append(Pattern.quote(line.strip().substring(from)));
  }
}
