package io.ottla.cli.terminal;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A text table with aligned columns. Numeric columns are right-aligned, all others left-aligned.
 * Not thread-safe.
 */
public final class Table {
  private static final String GAP = "  ";
  private static final Pattern LINE_BREAK_OR_TAB = Pattern.compile("\\R|\\t");

  private final String[] header;
  private final List<String[]> rows = new ArrayList<>();

  /** Creates an empty table with the given column headers. */
  public Table(String... header) {
    this.header = header;
  }

  /**
   * Adds a row, which must have one cell per column. A null cell is printed as a dash, and line
   * breaks and tabs as spaces.
   */
  public Table addRow(@Nullable Object... cells) {
    String[] row = new String[header.length];
    for (int i = 0; i < row.length; i++) {
      row[i] =
          cells[i] == null ? "-" : LINE_BREAK_OR_TAB.matcher(cells[i].toString()).replaceAll(" ");
    }
    rows.add(row);
    return this;
  }

  /** Prints the header and the rows, without trailing spaces. */
  public void print(Console console) {
    int[] widths = new int[header.length];
    boolean[] numeric = new boolean[header.length];
    for (int i = 0; i < header.length; i++) {
      widths[i] = header[i].length();
      numeric[i] = !rows.isEmpty();
      for (String[] row : rows) {
        widths[i] = Math.max(widths[i], row[i].length());
        numeric[i] &= isNumber(row[i]);
      }
    }
    console.printHeading(formatRow(header, widths, numeric));
    rows.forEach(row -> console.printLine(formatRow(row, widths, numeric)));
  }

  /** Prints an empty line and the table, unless it has no rows. */
  public void printSection(Console console) {
    if (!rows.isEmpty()) {
      console.printLine("");
      print(console);
    }
  }

  private static String formatRow(String[] cells, int[] widths, boolean[] numeric) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < cells.length; i++) {
      String padding = " ".repeat(widths[i] - cells[i].length());
      line.append(i == 0 ? "" : GAP);
      line.append(numeric[i] ? padding + cells[i] : cells[i] + padding);
    }
    return line.toString().stripTrailing();
  }

  private static boolean isNumber(String cell) {
    return cell.equals("-") || cell.chars().allMatch(c -> c >= '0' && c <= '9');
  }
}
