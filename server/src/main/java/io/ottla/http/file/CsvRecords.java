package io.ottla.http.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.ottla.content.schema.FieldType;
import io.ottla.http.json.JsonBuffer;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads CSV (RFC 4180) with a header. Each row becomes a JSON object with the header's names. A
 * cell is a string unless its column has a type, and an empty cell of such a column is omitted.
 * Rows without content are ignored, as are columns with neither a name nor content.
 */
public final class CsvRecords extends FileRecords {
  /** Every event repeats the names. */
  private static final int MAX_NAME_CHARS = 256;

  private static final List<String> COMMON_SEPARATORS = List.of(",", ";", "tab", "|");

  private final Options options;
  private final Map<String, FieldType> schemaTypes;
  private final Iterator<CsvRecord> rows;
  private final List<Column> columns = new ArrayList<>();
  private final JsonBuffer out = new JsonBuffer(512);
  private List<String> header = List.of();
  private List<String> cells = List.of();

  /** A column, with the comma and the name that precede its cells in JSON. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Column(String name, FieldType type, byte[] prefix) {}

  /**
   * How the user wants a file to be read.
   *
   * @param isSeparatorGiven false if the separator is the default
   */
  public record Options(String separator, boolean isSeparatorGiven, Map<String, FieldType> types) {
    /**
     * Parses the options.
     *
     * @param given the separator: one character, which a space may follow, or {@code tab}; null for
     *     a comma
     * @param types such as {@code total:number,paid:boolean}; may be empty
     * @throws ServiceException if one of them is invalid
     */
    public static Options parse(@Nullable String given, String types) {
      String separator = given == null ? "," : given;
      if (!separator.matches("tab|[\\t -!#-~] ?")) {
        throw ServiceException.invalid("separator", "\"separator\" must be one character, or tab.");
      }
      Map<String, FieldType> parsed = new HashMap<>();
      for (String entry : types.isEmpty() ? new String[0] : types.split(",", -1)) {
        if (!entry.matches(".+:(text|number|boolean|json)")) {
          throw ServiceException.invalid(
              "types", "\"types\" must list COLUMN:TYPE, with text, number, boolean or json.");
        }
        int colon = entry.lastIndexOf(':');
        parsed.put(
            entry.substring(0, colon).strip(),
            FieldType.valueOf(entry.substring(colon + 1).toUpperCase(Locale.ROOT)));
      }
      return new Options(toText(separator), given != null, parsed);
    }
  }

  /**
   * Creates a reader.
   *
   * @param onRecordBytes is told how much of the current row has been read, and may throw
   * @param schemaTypes the types of the columns to which the options give none
   */
  public CsvRecords(
      InputStream in,
      LongConsumer onRecordBytes,
      Options options,
      Map<String, FieldType> schemaTypes) {
    super(in, onRecordBytes);
    this.options = options;
    this.schemaTypes = schemaTypes;
    this.rows =
        CsvReader.builder()
            .fieldSeparator(options.separator())
            .allowUnclosedQuote(false)
            .skipEmptyLines(false)
            .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
            .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
            .ofCsvRecord(text)
            .iterator();
  }

  private static String toText(String separator) {
    return separator.equals("tab") ? "\t" : separator;
  }

  @Override
  boolean advance() {
    for (line = beginRecord(); rows.hasNext(); line = beginRecord()) {
      CsvRecord row = rows.next();
      line = row.getStartingLineNumber();
      cells = row.getFields();
      // Concatenated files repeat their header.
      if (hasContent() && !(cells.size() > 1 && cells.equals(header))) {
        if (!columns.isEmpty()) {
          return true;
        }
        readHeader();
      }
    }
    return false;
  }

  private boolean hasContent() {
    return !cells.getFirst().isBlank() || !cells.stream().allMatch(String::isBlank);
  }

  /** Rejects a header in which another separator is at least as frequent. */
  private void checkSeparator() {
    if (cells.getFirst().startsWith("sep=")) {
      throw invalid("Remove the line that begins with sep=, and set \"separator\" instead.");
    }
    String allNames = String.join("", cells);
    boolean isTrusted = options.isSeparatorGiven() && cells.size() > 1;
    for (String other : COMMON_SEPARATORS) {
      int count = CharMatcher.anyOf(toText(other)).countIn(allNames);
      // The file's own separator remains only in quoted names.
      boolean isOther = !options.separator().startsWith(toText(other));
      if (!isTrusted && isOther && count >= Math.max(1, cells.size() - 1)) {
        throw wrongSeparator(other);
      }
    }
    if (cells.size() > 1 && cells.stream().skip(1).allMatch(name -> name.startsWith(" "))) {
      throw wrongSeparator(options.separator() + " ");
    }
  }

  private void readHeader() {
    checkSeparator();
    header = cells;
    Set<String> names = new HashSet<>();
    for (String cell : cells) {
      String name = cell.strip();
      if (name.length() > MAX_NAME_CHARS
          || name.indexOf('\0') >= 0
          || !(names.add(name) || name.isEmpty())) {
        throw invalid(
            "The first row must be a header in UTF-8, with distinct names of up to 256 characters, but has \"%s\"."
                .formatted(ServiceError.abbreviate(name)));
      }
      FieldType type =
          options.types().getOrDefault(name, schemaTypes.getOrDefault(name, FieldType.TEXT));
      columns.add(
          new Column(name, type, new JsonBuffer(0).raw(',').string(name).raw(':').toByteArray()));
    }
    for (String name : options.types().keySet()) {
      if (!names.contains(name)) {
        throw invalid(
            "The first row must be the header, but lacks the column \"%s\" of \"types\"."
                .formatted(name));
      }
    }
  }

  private static ServiceException wrongSeparator(String actual) {
    return invalid(
        "The header seems to be separated by '%1$s'. Set \"separator\" to '%1$s'."
            .formatted(actual));
  }

  @Override
  public byte[] toJson() {
    if (cells.size() != columns.size()) {
      throw invalid(
          "The row has %s cells, but the header has %s.".formatted(cells.size(), columns.size()));
    }
    // With one column, a repeated header is as likely as a cell that equals it.
    if (cells.equals(header) && options.types().isEmpty()) {
      throw invalid(
          "The row repeats the header. Remove it, or if it is data, set \"types\" to '%s:text'."
              .formatted(columns.getFirst().name()));
    }
    out.truncateTo(0);
    out.raw('{');
    for (int i = 0; i < cells.size(); i++) {
      Column column = columns.get(i);
      String cell = cells.get(i);
      if (column.name().isEmpty() && !cell.isBlank()) {
        throw invalid("Column " + (i + 1) + " has content, but no name in the header.");
      }
      if (!column.name().isEmpty() && (column.type() == FieldType.TEXT || !cell.isBlank())) {
        out.raw(column.prefix(), out.lengthBytes() > 1 ? 0 : 1, column.prefix().length);
        write(column, cell);
      }
    }
    return out.raw('}').toByteArray();
  }

  /** Writes a typed cell as it stands, so that no number is rounded. */
  private void write(Column column, String cell) {
    if (column.type() == FieldType.TEXT) {
      out.string(cell);
      return;
    }
    // Spreadsheets write TRUE and FALSE.
    String text = column.type() == FieldType.BOOLEAN ? cell.toLowerCase(Locale.ROOT) : cell;
    byte[] json = text.strip().getBytes(UTF_8);
    boolean hasType =
        switch (column.type()) {
          case NUMBER -> json[0] == '-' || Character.isDigit(json[0]);
          case BOOLEAN -> json[0] == 't' || json[0] == 'f';
          case TEXT, JSON -> true;
        };
    if (!hasType || JsonScanner.scan(json, 0, json.length) == ScanResult.NOT_JSON) {
      throw invalid(
          "The column \"%s\" has the type %s, but its cell is \"%s\"."
              .formatted(column.name(), column.type().text(), ServiceError.abbreviate(cell)));
    }
    int from = out.lengthBytes();
    out.raw(json, 0, json.length).replaceLineBreaks(from);
  }

  @Override
  RuntimeException translate(RuntimeException failure) {
    String advice = columns.isEmpty() ? " Is \"separator\" that of the file?" : "";
    return failure instanceof CsvParseException
        ? invalid("The CSV is not valid: " + failure.getMessage() + "." + advice)
        : failure;
  }
}
