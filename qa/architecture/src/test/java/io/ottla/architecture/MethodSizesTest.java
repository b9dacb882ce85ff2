package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/**
 * Limits the length and parameter count of methods and constructors. Uses the javac parser because
 * Checkstyle takes about 30 seconds for all modules. The limits must not be raised.
 */
class MethodSizesTest {
  private static final int MAX_LINES = 60;
  private static final int MAX_PARAMETERS = 7;

  @Test
  void methodsStayWithinSizeLimits() throws IOException {
    SourceTree tree = SourceTree.read();
    List<String> violations = new ArrayList<>();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (var fileManager = compiler.getStandardFileManager(null, Locale.ROOT, null)) {
      var paths = tree.sources().stream().map(tree.root()::resolve).toList();
      var sources = fileManager.getJavaFileObjectsFromPaths(paths);
      var task = (JavacTask) compiler.getTask(null, fileManager, null, List.of(), null, sources);
      SourcePositions positions = Trees.instance(task).getSourcePositions();
      for (CompilationUnitTree unit : task.parse()) {
        unit.accept(new MethodScanner(unit, positions, violations), null);
      }
    }

    assertThat(violations)
        .as("methods with more than %d lines or %d parameters", MAX_LINES, MAX_PARAMETERS)
        .isEmpty();
  }

  /** Collects the methods of one file that exceed a limit. */
  private static final class MethodScanner extends TreeScanner<Void, Void> {
    private final CompilationUnitTree unit;
    private final SourcePositions positions;
    private final List<String> violations;

    MethodScanner(CompilationUnitTree unit, SourcePositions positions, List<String> violations) {
      this.unit = unit;
      this.positions = positions;
      this.violations = violations;
    }

    @Override
    public Void visitMethod(MethodTree method, Void unused) {
      if (parameterCount(method) > MAX_PARAMETERS || lineCount(method) > MAX_LINES) {
        violations.add(unit.getSourceFile().getName() + ": " + method.getName());
      }
      return super.visitMethod(method, null);
    }

    /**
     * Counts explicit parameters. The implicit parameters of a compact constructor are excluded:
     * their source positions precede the constructor.
     */
    private long parameterCount(MethodTree method) {
      long start = positions.getStartPosition(unit, method);
      return method.getParameters().stream()
          .filter(parameter -> positions.getStartPosition(unit, parameter) > start)
          .count();
    }

    /** Counts the lines of the method body, including its braces. */
    private long lineCount(MethodTree method) {
      if (method.getBody() == null) {
        return 0;
      }
      LineMap lineMap = unit.getLineMap();
      long end = positions.getEndPosition(unit, method.getBody()) - 1;
      long start = positions.getStartPosition(unit, method.getBody());
      return lineMap.getLineNumber(end) - lineMap.getLineNumber(start) + 1;
    }
  }
}
