package io.ottla.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.javascript.jscomp.CheckLevel;
import com.google.javascript.jscomp.CommandLineRunner;
import com.google.javascript.jscomp.Compiler;
import com.google.javascript.jscomp.CompilerOptions;
import com.google.javascript.jscomp.CompilerOptions.Environment;
import com.google.javascript.jscomp.CompilerOptions.LanguageMode;
import com.google.javascript.jscomp.DiagnosticGroups;
import com.google.javascript.jscomp.ShowByPathWarningsGuard;
import com.google.javascript.jscomp.ShowByPathWarningsGuard.ShowType;
import com.google.javascript.jscomp.SourceFile;
import com.google.javascript.jscomp.deps.ModuleLoader.ResolutionMode;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Type-checks the console's JavaScript with the Closure Compiler. */
class ConsoleTypesTest {
  private static final Path SOURCES =
      Path.of("../../console/src/main").toAbsolutePath().normalize();
  private static final Path SCRIPTS = SOURCES.resolve("js");
  private static final Path TYPES = SOURCES.resolve("types");

  @Test
  void allScriptsPassTheTypeCheck() throws IOException {
    Compiler compiler = check(sources(SCRIPTS));

    assertThat(compiler.getErrors()).isEmpty();
    assertThat(compiler.getWarnings()).isEmpty();
  }

  @Test
  void wrongArgumentTypeIsDetected() throws IOException {
    List<SourceFile> sources = new ArrayList<>(sources(SCRIPTS));
    sources.add(
        SourceFile.fromCode(
            SCRIPTS.resolve("wrong.js").toString(),
            "import { searchPage } from './search.js';\nsearchPage({ topic: 1 });\n"));

    assertThat(check(sources).getErrors()).hasSize(1);
  }

  private static List<SourceFile> sources(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".js"))
          .sorted()
          .map(file -> SourceFile.fromFile(file.toString()))
          .toList();
    }
  }

  /** Returns the modules of the libraries, whose own code is not checked. */
  private static List<SourceFile> libraries() throws IOException {
    List<SourceFile> modules = new ArrayList<>();
    try (Stream<Path> files = Files.walk(SOURCES.resolve("vendor"))) {
      for (Path file :
          files.filter(path -> path.toString().matches(".*(\\.mjs|esm.js)")).toList()) {
        // The build resolves this name with a flag, whose setter takes a shaded type.
        String code = Files.readString(file).replace("from\"preact\"", "from'./preact.mjs'");
        modules.add(SourceFile.fromCode(file.toString(), code));
      }
    }
    return modules;
  }

  private static Compiler check(List<SourceFile> sources) throws IOException {
    CompilerOptions options = new CompilerOptions();
    options.setChecksOnly(true);
    options.setLanguageIn(LanguageMode.UNSTABLE);
    options.setModuleResolutionMode(ResolutionMode.BROWSER);
    options.setWarningLevel(DiagnosticGroups.CHECK_TYPES, CheckLevel.ERROR);
    options.addWarningsGuard(new ShowByPathWarningsGuard("/vendor/", ShowType.EXCLUDE));
    List<SourceFile> externs =
        new ArrayList<>(CommandLineRunner.getBuiltinExterns(Environment.BROWSER));
    externs.addAll(sources(TYPES));
    Compiler compiler = new Compiler(new PrintStream(PrintStream.nullOutputStream()));
    compiler.compile(
        externs, Stream.concat(libraries().stream(), sources.stream()).toList(), options);
    return compiler;
  }
}
