package io.ottla.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.dataformat.yaml.YAMLFactory;
import tools.jackson.dataformat.yaml.YAMLParser;

/** A part of a YAML document. It keeps texts as they are written, and its line. Immutable. */
sealed interface YamlNode {
  /** The part of a parser's message that says where something is wrong. */
  Pattern PLACE = Pattern.compile(" in .*, line (\\d+), column \\d+");

  /** The line on which the part begins; the first one is 1. */
  int line();

  /** A text, number or word. */
  record Scalar(int line, String text) implements YamlNode {}

  /** A value that is missing, or {@code null}. */
  record Nothing(int line) implements YamlNode {}

  /** A list. */
  record Sequence(int line, List<YamlNode> items) implements YamlNode {}

  /** A list of names with their values. A name may stand in it twice. */
  record Mapping(int line, List<YamlField> entries) implements YamlNode {}

  /** A name with its value. */
  record YamlField(int line, String name, YamlNode value) {}

  /** Signals a text that is not one YAML document. */
  final class InvalidYamlException extends Exception {
    private static final long serialVersionUID = 1L;

    private final int line;

    private InvalidYamlException(int line, String problem) {
      super(problem);
      this.line = line;
    }

    int line() {
      return line;
    }
  }

  /** Reads a document. An empty one is {@link Nothing}. */
  static YamlNode read(String yaml) throws InvalidYamlException {
    try (var parser =
        (YAMLParser) new YAMLFactory().createParser(ObjectReadContext.empty(), yaml)) {
      YamlNode document = parser.nextToken() == null ? new Nothing(1) : read(parser);
      if (parser.nextToken() != null) {
        throw new InvalidYamlException(line(parser), "a second document begins here");
      }
      return document;
    } catch (JacksonException e) {
      throw problem(e.getOriginalMessage());
    }
  }

  private static YamlNode read(YAMLParser parser) throws InvalidYamlException {
    int line = line(parser);
    if (parser.isCurrentAlias()) {
      throw new InvalidYamlException(line, "aliases are not supported");
    }
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        List<YamlField> entries = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          int lineOfName = line(parser);
          String name = parser.currentName();
          parser.nextToken();
          entries.add(new YamlField(lineOfName, name, read(parser)));
        }
        yield new Mapping(line, entries);
      }
      case START_ARRAY -> {
        List<YamlNode> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(read(parser));
        }
        yield new Sequence(line, items);
      }
      case VALUE_NULL -> new Nothing(line);
      default -> new Scalar(line, parser.getString());
    };
  }

  private static int line(YAMLParser parser) {
    return parser.currentTokenLocation().getLineNr();
  }

  /**
   * Returns the last sentence of the parser's message, with the line that follows it there. The
   * message begins with what the parser was about to do, and ends with an excerpt of the document.
   */
  private static InvalidYamlException problem(String message) {
    String problem = message;
    int line = 1;
    for (String part : message.lines().toList()) {
      Matcher place = PLACE.matcher(part);
      if (place.lookingAt()) {
        line = Integer.parseInt(place.group(1));
      } else if (!part.startsWith(" ")) {
        problem = part;
      }
    }
    return new InvalidYamlException(line, problem);
  }
}
