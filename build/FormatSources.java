import com.google.googlejavaformat.java.Formatter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;

/**
 * Rewrites every Java source below a directory in the project's format; see the {@code format} profile. Skips files that have
 * not changed since the last run, whose time is recorded by a stamp file.
 */
public final class FormatSources {
  private FormatSources() {}

  public static void main(String[] args) throws Exception {
    Path stamp = Path.of(args[1]);
    FileTime last = Files.exists(stamp) ? Files.getLastModifiedTime(stamp) : FileTime.fromMillis(0);
    Path next = Files.writeString(stamp.resolveSibling(stamp.getFileName() + ".next"), "");
    Formatter formatter = new Formatter();
    try (var paths = Files.walk(Path.of(args[0]))) {
      for (Path path : paths.filter(FormatSources::isSource).toList()) {
        if (Files.getLastModifiedTime(path).compareTo(last) >= 0) {
          format(formatter, path);
        }
      }
    }
    Files.move(next, stamp, StandardCopyOption.REPLACE_EXISTING);
  }

  private static boolean isSource(Path path) {
    String name = path.toString().replace('\\', '/');
    return name.endsWith(".java") && name.contains("/src/");
  }

  private static void format(Formatter formatter, Path path) throws IOException {
    String before = Files.readString(path);
    String after;
    try {
      after = formatter.formatSourceAndFixImports(before);
      if (!after.equals(before)) {
        // Removing imports can leave blank lines, which only a second pass removes.
        after = formatter.formatSourceAndFixImports(after);
      }
    } catch (com.google.googlejavaformat.java.FormatterException e) {
      throw new IOException(path + ": " + e.getMessage(), e);
    }
    if (!after.equals(before)) {
      Files.writeString(path, after);
      System.out.println("formatted " + path);
    }
  }
}
