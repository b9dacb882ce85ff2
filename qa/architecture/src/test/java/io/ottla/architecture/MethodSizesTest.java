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
 * Methods and constructors are short and have few parameters. Java's own parser reads them, as
 * Checkstyle's takes half a minute for all modules. The numbers only go down.
 */
class MethodSizesTest {
  private static final int MOST_LINES = 60;
  private static final int MOST_PARAMETERS = 7;

  @Test
  void noMethodIsLargerThanItMayBe() throws IOException {
    SourceTree tree = SourceTree.read();
    List<String> found = new ArrayList<>();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, Locale.ROOT, null)) {
      var paths = tree.sources().stream().map(tree.root()::resolve).toList();
      var sources = files.getJavaFileObjectsFromPaths(paths);
      var task = (JavacTask) compiler.getTask(null, files, null, List.of(), null, sources);
      SourcePositions positions = Trees.instance(task).getSourcePositions();
      for (CompilationUnitTree unit : task.parse()) {
        unit.accept(new Methods(unit, positions, found), null);
      }
    }

    assertThat(found)
        .as("of more than %d lines, or %d parameters", MOST_LINES, MOST_PARAMETERS)
        .isEmpty();
  }

  /** Finds the large methods of one file. */
  private static final class Methods extends TreeScanner<Void, Void> {
    private final CompilationUnitTree unit;
    private final SourcePositions positions;
    private final List<String> found;

    Methods(CompilationUnitTree unit, SourcePositions positions, List<String> found) {
      this.unit = unit;
      this.positions = positions;
      this.found = found;
    }

    @Override
    public Void visitMethod(MethodTree method, Void nothing) {
      if (parameters(method) > MOST_PARAMETERS || lines(method) > MOST_LINES) {
        found.add(unit.getSourceFile().getName() + ": " + method.getName());
      }
      return super.visitMethod(method, null);
    }

    /**
     * A compact constructor has none of its own: those that the parser gives it stand before it.
     */
    private long parameters(MethodTree method) {
      long start = positions.getStartPosition(unit, method);
      return method.getParameters().stream()
          .filter(parameter -> positions.getStartPosition(unit, parameter) > start)
          .count();
    }

    /** The lines of the body, with those of its braces. */
    private long lines(MethodTree method) {
      if (method.getBody() == null) {
        return 0;
      }
      LineMap lines = unit.getLineMap();
      long end = positions.getEndPosition(unit, method.getBody()) - 1;
      long start = positions.getStartPosition(unit, method.getBody());
      return lines.getLineNumber(end) - lines.getLineNumber(start) + 1;
    }
  }
}
