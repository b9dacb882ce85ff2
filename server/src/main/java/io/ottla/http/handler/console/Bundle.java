package io.ottla.http.handler.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Bundles the console's scripts into {@code bundle.js} and its style sheets into {@code
 * bundle.css}, so that a browser loads them in two requests. Not thread-safe.
 *
 * <p>Each module is wrapped in a function that returns its exports. Only single-line named imports,
 * and exported functions, classes and constants are supported. Other syntax and circular imports
 * are rejected.
 */
final class Bundle {
  /** Stays a file of its own, because only a server with an identity provider needs it. */
  static final String OIDC_LIBRARY = "oidc-client-ts.min.js";

  private static final List<String> LIBRARIES =
      List.of("preact.umd.js", "hooks.umd.js", "uPlot.iife.min.js");
  private static final List<String> STYLE_SHEETS = List.of("uPlot.min.css", "theme.css", "app.css");
  private static final Pattern IMPORT =
      Pattern.compile("import (\\{ \\w+(?:, \\w+)* }) from '\\./([\\w.-]+)';");
  private static final Pattern EXPORT =
      Pattern.compile(
          "export (?:async function|function|class|const) (?:\\{ )?(\\w+(?:, \\w+)*).*");

  private final Map<String, byte[]> sources;
  private final StringBuilder script = new StringBuilder();
  private final Set<String> visited = new HashSet<>();
  private final Set<String> added = new HashSet<>();

  private Bundle(Map<String, byte[]> sources) {
    this.sources = sources;
  }

  /**
   * Returns the files by name, with the two bundles in place of their sources.
   *
   * @throws IllegalStateException if a file is missing or a module cannot be bundled
   */
  static Map<String, byte[]> of(Map<String, byte[]> sources) {
    Bundle bundle = new Bundle(sources);
    Map<String, byte[]> files = new HashMap<>(sources);
    files
        .keySet()
        .removeIf(
            name -> (name.endsWith(".js") && !name.equals(OIDC_LIBRARY)) || name.endsWith(".css"));
    files.put("bundle.js", bundle.buildScript().getBytes(UTF_8));
    String styles = STYLE_SHEETS.stream().map(bundle::source).collect(joining());
    files.put("bundle.css", styles.getBytes(UTF_8));
    return files;
  }

  private String buildScript() {
    for (String library : LIBRARIES) {
      script.append(source(library).replaceAll("//# sourceMappingURL=.*", "")).append('\n');
    }
    script.append("const modules = {};\n");
    addModule("app.js");
    return script.toString();
  }

  /** Appends a module, preceded by its dependencies. */
  private void addModule(String name) {
    if (added.contains(name)) {
      return;
    }
    if (!visited.add(name)) {
      throw new IllegalStateException("import cycle in console module " + name);
    }
    List<String> lines = new ArrayList<>();
    List<String> exports = new ArrayList<>();
    for (String line : source(name).lines().toList()) {
      Matcher importMatcher = IMPORT.matcher(line);
      Matcher exportMatcher = EXPORT.matcher(line);
      if (importMatcher.matches()) {
        addModule(importMatcher.group(2));
        lines.add(importMatcher.replaceFirst("const $1 = modules['$2'];"));
      } else if (exportMatcher.matches()) {
        exports.add(exportMatcher.group(1));
        lines.add(line.substring("export ".length()));
      } else if (line.startsWith("import ") || line.startsWith("export ")) {
        throw new IllegalStateException("unsupported import or export in " + name + ": " + line);
      } else {
        lines.add(line);
      }
    }
    script.append(
        "modules['%s'] = (() => { 'use strict';\n%s\nreturn { %s };\n})();\n"
            .formatted(name, String.join("\n", lines), String.join(", ", exports)));
    added.add(name);
  }

  private String source(String name) {
    byte[] bytes = sources.get(name);
    if (bytes == null) {
      throw new IllegalStateException("console file not found: " + name);
    }
    return new String(bytes, UTF_8);
  }
}
