package io.ottla.http.handler.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Joins the console's scripts into {@code bundle.js} and its style sheets into {@code bundle.css},
 * so that a browser asks for two files. One owner.
 *
 * <p>Each module becomes a function that returns its exports. A module may import names on one
 * line, and export functions, classes and constants. Other forms and cycles are refused.
 */
final class Bundle {
  private static final List<String> LIBRARIES =
      List.of("preact.umd.js", "hooks.umd.js", "uPlot.iife.min.js");
  private static final Pattern IMPORT =
      Pattern.compile("import (\\{ \\w+(?:, \\w+)* }) from '\\./([\\w.-]+)';");
  private static final Pattern EXPORT =
      Pattern.compile(
          "export (?:async function|function|class|const) (?:\\{ )?(\\w+(?:, \\w+)*).*");

  private final Map<String, byte[]> sources;
  private final StringBuilder script = new StringBuilder();
  private final Set<String> begun = new HashSet<>();
  private final Set<String> added = new HashSet<>();

  private Bundle(Map<String, byte[]> sources) {
    this.sources = sources;
  }

  /**
   * Returns the files by name, with the two bundles in place of all scripts and style sheets.
   *
   * @throws IllegalStateException if a file is missing, or a module cannot be joined
   */
  static Map<String, byte[]> of(Map<String, byte[]> sources) {
    Bundle bundle = new Bundle(sources);
    Map<String, byte[]> files = new HashMap<>(sources);
    files.keySet().removeIf(name -> name.endsWith(".js") || name.endsWith(".css"));
    files.put("bundle.js", bundle.script().getBytes(UTF_8));
    files.put(
        "bundle.css", (bundle.text("uPlot.min.css") + bundle.text("app.css")).getBytes(UTF_8));
    return files;
  }

  private String script() {
    for (String library : LIBRARIES) {
      script.append(text(library).replaceAll("//# sourceMappingURL=.*", "")).append('\n');
    }
    script.append("const modules = {};\n");
    add("app.js");
    return script.toString();
  }

  /** Adds a module after those that it imports. */
  private void add(String name) {
    if (added.contains(name)) {
      return;
    }
    if (!begun.add(name)) {
      throw new IllegalStateException("the console's imports have a cycle at " + name);
    }
    List<String> lines = new ArrayList<>();
    List<String> exports = new ArrayList<>();
    for (String line : text(name).lines().toList()) {
      Matcher imported = IMPORT.matcher(line);
      Matcher exported = EXPORT.matcher(line);
      if (imported.matches()) {
        add(imported.group(2));
        lines.add(imported.replaceFirst("const $1 = modules['$2'];"));
      } else if (exported.matches()) {
        exports.add(exported.group(1));
        lines.add(line.substring("export ".length()));
      } else if (line.startsWith("import ") || line.startsWith("export ")) {
        throw new IllegalStateException("cannot bundle this line of " + name + ": " + line);
      } else {
        lines.add(line);
      }
    }
    script.append(
        "modules['%s'] = (() => { 'use strict';\n%s\nreturn { %s };\n})();\n"
            .formatted(name, String.join("\n", lines), String.join(", ", exports)));
    added.add(name);
  }

  private String text(String name) {
    byte[] bytes = sources.get(name);
    if (bytes == null) {
      throw new IllegalStateException("the console lacks its file " + name);
    }
    return new String(bytes, UTF_8);
  }
}
