package io.ottla.testkit.stability;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the stable types and functions of the Node or the Python library. Single use.
 *
 * <p>The build has neither language, so this relies on indentation: a declaration starts in the
 * first column, and its members one level deeper. Comments are first replaced by the level that
 * they state, as {@code @@level}. Types are compared as text.
 */
public final class ScriptSurface {
  /** The types that callers construct. They may accept more, and the others may guarantee more. */
  private static final Pattern INPUT_TYPE =
      Pattern.compile("New.*|.*(Options|Settings)|TransactionEvent");

  private static final Pattern LEVEL = Pattern.compile("@@(\\w+) ?");
  private static final Pattern TAG =
      Pattern.compile("(?:@|Stability: )(stable|experimental|internal)\\b");
  private static final String MODIFIERS =
      "(?:(?:export|async|override|readonly|static|get|def|function\\*?|const|type|property) )*";
  private static final Pattern CLASS =
      Pattern.compile("(?s)(?:export )?(?:class|interface) (\\w+)(.*?)(?: \\{}?|:) ?(?:\n|$)");
  private static final Pattern FUNCTION =
      Pattern.compile(
          "(?s)("
              + MODIFIERS
              + ")\\*?(\\w+)(?:<[^(]*>)?\\((.*?)\\)(?:(?::| ->) (.*?))?(?: \\{}?|[;:]) ?(?:\n|$)");
  private static final Pattern VARIABLE =
      Pattern.compile(
          "(?s)"
              + MODIFIERS
              + "(\\*{0,2}|\\.{3})(\\w+|\\{.*?})(?:<.*?>)?(\\?)?(?:: (.*?))?(?: = (.*?))?;?\\s*");
  private static final Pattern ATTRIBUTE =
      Pattern.compile("(?m)^ +((?:@@\\w+ )?)self\\.([a-z]\\w*(?:: .*?)?) = ");

  /** A keyword parameter in Python, on a line of its own. */
  private static final Pattern EXPERIMENTAL_PARAMETER =
      Pattern.compile("(?m)^ +\\w+: .* = .*,  # Stability: experimental\\.\n");

  private final Surface surface;
  private final String language;
  private final String indent;
  private final Set<String> exported = new HashSet<>();
  private final Set<String> declared = new HashSet<>();
  private final Set<String> stable = new HashSet<>();

  private ScriptSurface(Surface surface, String language, String indent) {
    this.surface = surface;
    this.language = language;
    this.indent = indent;
  }

  /** Adds what {@code ottla.ts} and {@code testing.ts} export. Sources are keyed by file name. */
  public static void addNode(Surface surface, Map<String, String> sources) {
    ScriptSurface library = new ScriptSurface(surface, "node", "  ");
    String entry = sources.get("ottla.ts");
    for (String names : find("(?m)^export (?:type )?\\{([^}]*)}", entry)) {
      library.exported.addAll(find("(\\w+)\\s*(?:,|$)", names));
    }
    Set<String> modules = new HashSet<>(find("export (?:type )?\\* from '\\./(.*)\\.js'", entry));
    modules.addAll(Set.of("ottla", "testing"));
    sources.forEach((file, source) -> {
      String code =
          withLevels(source.replaceAll("(?m)(^| )// .*", ""), "(?s)/\\*\\*.*?\\*/\\s*", "");
      for (String block : blocks(code, "")) {
        if (block.matches("(?s)(@@\\w+ )?export (?!(type )?[{*]).*")) {
          library.addDeclaration(block, modules.contains(file.replace(".ts", "")));
        }
      }
    });
    library.finish();
  }

  /** Adds the names in {@code __all__}, the public modules, and all else that has a level. */
  public static void addPython(Surface surface, Map<String, String> sources) {
    ScriptSurface library = new ScriptSurface(surface, "python", "    ");
    library.exported.addAll(find("\"(\\w+)\"[,\\]]", sources.get("__init__.py")));
    library.exported.removeIf(name -> sources.containsKey(name + ".py"));
    sources.forEach((file, source) -> {
      String code = EXPERIMENTAL_PARAMETER.matcher(source).replaceAll("");
      code = withLevels(code, "(?s)\\s*\"\"\".*?\"\"\"", " ");
      code = withLevels(code, "#: .*\\s*", "").replaceAll("(?m)(^| )# .*", "");
      code = code.replaceAll("@(property|static)\\w*\\s+", "$1 ").replaceAll("(?m)^ *@\\w.*", "");
      for (String block : blocks(code, "")) {
        if (block.matches("(?s)(@@\\w+ )?(class |def |async def |\\w+(: \\w+)? = ).*")) {
          library.addDeclaration(block, !file.startsWith("_"));
        }
      }
    });
    library.finish();
  }

  private void finish() {
    exported.stream()
        .filter(name -> !declared.contains(name))
        .forEach(
            name -> surface.addError("cannot find the declaration of " + language + " " + name));
    declared.removeIf(name -> stable.contains(name) || !name.matches("_?[A-Z][a-z].*"));
    surface.rejectUsesOf(language, declared);
  }

  private void addDeclaration(String block, boolean isInPublicModule) {
    String code = LEVEL.matcher(block).replaceAll("");
    String name =
        find("^(?:export )?(?:class |interface )?" + MODIFIERS + "(\\w+)", code).getFirst();
    String subject = language + " " + name;
    Matcher type = CLASS.matcher(code);
    String level = level(type.lookingAt() ? block.lines().findFirst().orElseThrow() : block);
    boolean isExported = exported.contains(name) || (isInPublicModule && !name.startsWith("_"));
    declared.add(name);
    if ((level == null && !isExported) || !surface.declare(subject, level)) {
      return;
    }
    stable.add(name);
    if (isExported) {
      surface.guarantee(subject, "is exported");
    }
    boolean isInput = INPUT_TYPE.matcher(name).matches();
    if (type.lookingAt()) {
      surface.guarantee(subject, "is declared as " + name + type.group(2));
      String body = block.substring(block.indexOf('\n') + 1);
      blocks(body, indent)
          .forEach(
              member -> addMember(subject, member, isInput, type.group(2).contains("total=False")));
    } else if (FUNCTION.matcher(code).lookingAt()) {
      addFunction(subject, code);
    } else if (code.matches("(?s)export type \\w+ = \\{([^{}]|\\{[^{}]*})*};\\s*")) {
      split(code.substring(code.indexOf('{') + 1, code.lastIndexOf('}')), ';')
          .forEach(member -> addMember(subject, member, isInput, false));
    } else {
      addType(subject, code.substring(code.indexOf(" = ") + 3).replaceFirst(";\\s*$", ""), isInput);
    }
  }

  private void addMember(String type, String block, boolean isInput, boolean isOptional) {
    String code = LEVEL.matcher(block).replaceAll("").strip();
    if (code.matches("(?s)(private .*|" + MODIFIERS + "\\*?(#|_[a-z:]).*)")) {
      return;
    }
    Matcher function = FUNCTION.matcher(code);
    Matcher field = VARIABLE.matcher(code);
    if (function.lookingAt()) {
      // The level of a Python attribute follows the level of the method that assigns it.
      String level = level(block.split("self\\.", 2)[0].replaceFirst("\n +@@\\w+ $", ""));
      if (surface.declarePart(type + "." + function.group(2), level)) {
        addFunction(type + "." + function.group(2), code);
      }
      ATTRIBUTE
          .matcher(block)
          .results()
          .forEach(self -> addMember(type, self.group(1) + self.group(2), false, false));
    } else if (field.matches()) {
      String subject = type + "." + field.group(2);
      if (isInput && !isOptional && field.group(3) == null && field.group(5) == null) {
        surface.require(type, field.group(2));
      }
      if (surface.declarePart(subject, level(block))) {
        addType(subject, field.group(4), isInput);
        if (!isInput && !isOptional && field.group(3) == null) {
          surface.guarantee(subject, "is always present");
        }
      }
    } else {
      surface.addError("cannot parse this member of " + type + ": " + code);
    }
  }

  private void addFunction(String subject, String code) {
    Matcher function = FUNCTION.matcher(code);
    var _ = function.lookingAt();
    // In TypeScript, the return type says whether a function is asynchronous.
    surface.guarantee(
        subject,
        "has the modifiers " + find("(static|get|property|async def) ", function.group(1)));
    addType(subject + " result", function.group(4), false);
    int position = 0;
    for (String text : split(function.group(3), ',')) {
      Matcher parameter = VARIABLE.matcher(text);
      position = text.startsWith("*") ? -1 : position; // Python has only keywords after this
      if (text.equals("self") || !parameter.matches()) {
        continue;
      }
      String name =
          language.equals("python") ? parameter.group(1) + parameter.group(2) : "#" + position;
      surface.guarantee(
          subject, position < 0 ? "takes " + name : "takes " + name + " at " + position++);
      if (parameter.group(1).isEmpty()
          && parameter.group(3) == null
          && parameter.group(5) == null) {
        surface.require(subject, name);
      }
      addType(subject + " " + name, parameter.group(4), true);
    }
  }

  /** An input may accept more alternatives, and a result more string literals. */
  private void addType(String subject, @Nullable String type, boolean isInput) {
    List<String> alternatives = type == null ? List.of() : split(type, '|');
    if (isInput) {
      alternatives.forEach(alternative -> surface.guarantee(subject, "accepts " + alternative));
    } else if (type != null) {
      surface.guarantee(
          subject,
          "is "
              + alternatives.stream()
                  .map(text -> text.replaceAll("^('.*'|Literal\\[.*])$", "a literal"))
                  .distinct()
                  .sorted()
                  .toList());
    }
  }

  /** Replaces each match by the level that it states, or by nothing. */
  private static String withLevels(String source, String comment, String prefix) {
    return Pattern.compile(comment)
        .matcher(source)
        .replaceAll(match ->
            TAG.matcher(match.group())
                .results()
                .map(tag -> prefix + "@@" + tag.group(1) + " ")
                .findFirst()
                .orElse(""));
  }

  private static @Nullable String level(String code) {
    return LEVEL.matcher(code).results().map(match -> match.group(1)).findFirst().orElse(null);
  }

  /** Splits code before each line with exactly this indentation that continues no other. */
  private static List<String> blocks(String code, String indent) {
    return Pattern.compile("(?m)^" + indent + "(?=[^\\s})\\]])")
        .splitAsStream(code)
        .filter(block -> !block.isBlank())
        .map(block -> indent.isEmpty() ? block : block.replaceFirst("\n}\\s*$", "\n"))
        .toList();
  }

  /** Splits a text at the separators that are outside all brackets, and normalizes white space. */
  private static List<String> split(String text, char separator) {
    List<String> parts = new ArrayList<>();
    int depth = 0;
    int start = 0;
    for (int i = 0; i <= text.length(); i++) {
      char c = i < text.length() ? text.charAt(i) : separator;
      boolean isOperator =
          text.startsWith("=>", i - 1) || text.startsWith("<<", i) || text.startsWith("<<", i - 1);
      depth += isOperator ? 0 : "([{<".indexOf(c) >= 0 ? 1 : ")]}>".indexOf(c) >= 0 ? -1 : 0;
      if (c == separator && (depth == 0 || i == text.length())) {
        parts.add(text.substring(start, i).strip().replaceAll("\\s+", " "));
        start = i + 1;
      }
    }
    return parts.stream().filter(part -> !part.isEmpty()).toList();
  }

  private static List<String> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
