package io.ottla.http.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Bytes;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KeyPointer;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts events, as {@code GET /events} returns them, to the records of a file. A record has no
 * terminator, and is malformed without its last byte. Immutable.
 */
public sealed interface ExportFormat {
  /** Returns the record that precedes the events; empty if the format has none. */
  byte[] header();

  /** Returns the record for the JSON of an event. */
  byte[] format(byte[] event);

  /**
   * Returns the last line of a file that was cut short. It is not UTF-8, because DuckDB takes an
   * unclosed quote in a small file for another dialect. Without quotes, it completes no record.
   */
  static byte[] incompleteNotice(String reason) {
    byte[] text = ("The export is incomplete: " + reason.replace('"', '\'') + "\n").getBytes(UTF_8);
    return Bytes.concat(new byte[] {'\n', (byte) 0xff}, text);
  }

  /** One event per line. A value that is valid JSON is a {@code value}, whatever its layout. */
  final class Ndjson implements ExportFormat {
    private static final String BASE64_FIELD = "\"value_base64\":";
    private static final KeyPointer BASE64 = KeyPointer.parse("", "/value_base64");

    @Override
    public byte[] header() {
      return new byte[0];
    }

    @Override
    public byte[] format(byte[] event) {
      JsonBuffer out = new JsonBuffer(event.length);
      ByteBuffer field = BASE64.locate(event, 0, event.length);
      // A read returns JSON with surrounding white space as Base64, to preserve its bytes.
      byte[] value =
          field == null ? new byte[0] : Base64.getDecoder().decode(KeyPointer.textOf(field));
      int from = Json.skipWhitespace(value, 0, value.length);
      int to = Json.skipTrailingWhitespace(value, from, value.length);
      ScanResult scan = Json.scanEmbeddable(value, from, to);
      if (field == null || scan == ScanResult.NOT_JSON || scan == ScanResult.UNPAIRED_SURROGATE) {
        out.raw(event, 0, event.length);
      } else {
        out.raw(event, 0, field.position() - BASE64_FIELD.length()).raw("\"value\":");
        out.raw(value, from, to).raw(event, field.limit(), event.length);
      }
      out.replaceLineBreaks(0);
      return out.toByteArray();
    }
  }

  /** CSV with a header. A cell has the text of a string, and the JSON of anything else. */
  final class Csv implements ExportFormat {
    /** The fields of an event that can be columns, which are also the default columns. */
    public static final String EVENT_COLUMNS = "partition,offset,timestamp,key,value,headers,uid";

    private static final int MAX_COLUMNS = 256;

    private static final String SIGNED_NUMBER = "[-+]\\d++(\\.\\d++)?([eE][-+]?\\d++)?";
    private static final String INVISIBLE = "\\s\\h\\p{Cc}\\p{Cf}";
    private static final String OPERATOR = "[-+=@\uff0d\uff0b\uff1d\uff20]";

    /**
     * A cell that a spreadsheet may evaluate (OWASP's CSV injection). A signed number is harmless.
     */
    private static final Pattern FORMULA =
        Pattern.compile(
            "(?!%s\\z)([\\t\\r]|[%s]*+%s)".formatted(SIGNED_NUMBER, INVISIBLE, OPERATOR));

    /**
     * A break within a cell, before such text. A spreadsheet that splits at semicolons or tabs
     * overlooks the cell's quotes, and begins another cell there.
     */
    private static final Pattern BREAK_BEFORE_FORMULA =
        Pattern.compile(
            "[;\\t\\r\\n](?!\\h*+%s([;\\t\\r\\n]|\\z))(?=[%s\"&&[^\\t\\r\\n]]*+%s)"
                .formatted(SIGNED_NUMBER, INVISIBLE, OPERATOR));

    private static final CharMatcher JSON_LAYOUT = CharMatcher.anyOf("\t\r\n");
    private static final Ndjson NDJSON = new Ndjson();

    /** The last three replace a key, a value or headers that JSON cannot hold. */
    private static final List<String> FIELDS =
        List.of((EVENT_COLUMNS + ",key_base64,value_base64,header_list").split(",", -1));

    private static final List<KeyPointer> FIELD_POINTERS =
        FIELDS.stream().map(name -> KeyPointer.parse("", "/" + name)).toList();
    private static final int KEY = FIELDS.indexOf("key");
    private static final int VALUE = FIELDS.indexOf("value");
    private static final int HEADERS = FIELDS.indexOf("headers");
    private static final int TO_REPLACEMENT = FIELDS.indexOf("key_base64") - KEY;

    private final List<Column> columns = new ArrayList<>();
    private final List<KeyPointer> valuePointers = new ArrayList<>();

    /**
     * A column.
     *
     * @param index its position among the pointers into the value, or else in {@link #FIELDS}
     */
    private record Column(String name, boolean isOfValue, int index) {}

    /**
     * Creates a format.
     *
     * @param columns separated by commas: any of {@link #EVENT_COLUMNS}, and JSON pointers into the
     *     value
     * @throws ServiceException if a column is neither, or contains another
     */
    public Csv(String columns) {
      var names = new LinkedHashSet<>(List.of(columns.split(",", -1)));
      for (String name : names) {
        boolean isOfValue = name.startsWith("/");
        if (this.columns.size() == MAX_COLUMNS
            || !(isOfValue || List.of(EVENT_COLUMNS.split(",", -1)).contains(name))) {
          throw ServiceException.invalid(
              "columns",
              "\"columns\" must list up to 256 pointers into the value, such as /total, or any of "
                  + EVENT_COLUMNS
                  + ".");
        }
        // Nested columns could make a row hundreds of times larger than its event.
        if (names.stream().anyMatch(other -> other.startsWith(name + "/"))) {
          throw ServiceException.invalid(
              "columns", "\"columns\" must not list a field and one within it.");
        }
        if (isOfValue) {
          this.columns.add(new Column(name.substring(1), true, valuePointers.size()));
          valuePointers.add(KeyPointer.parse("columns", name));
        } else {
          this.columns.add(new Column(name, false, FIELDS.indexOf(name)));
        }
      }
    }

    @Override
    public byte[] header() {
      var row = new JsonBuffer(0);
      columns.forEach(column -> writeText(row, column.name()));
      return row.toByteArray();
    }

    @Override
    public byte[] format(byte[] event) {
      byte[] json = event;
      @Nullable ByteBuffer[] fields = KeyPointer.locateAll(FIELD_POINTERS, json, 0, json.length);
      if (fields[VALUE] == null) {
        json = NDJSON.format(event);
        fields = KeyPointer.locateAll(FIELD_POINTERS, json, 0, json.length);
      }
      ByteBuffer value = fields[VALUE];
      @Nullable ByteBuffer[] members =
          value == null || valuePointers.isEmpty()
              ? new ByteBuffer[valuePointers.size()]
              : KeyPointer.locateAll(valuePointers, json, value.position(), value.limit());
      var row = new JsonBuffer(json.length + json.length / 8);
      for (Column column : columns) {
        ByteBuffer field = (column.isOfValue() ? members : fields)[column.index()];
        if (field != null || column.isOfValue()) {
          writeJson(row, json, field);
        } else if (column.index() == HEADERS) {
          writeJson(row, json, fields[HEADERS + TO_REPLACEMENT]);
        } else {
          writeText(row, decode(requireNonNull(fields[column.index() + TO_REPLACEMENT])));
        }
      }
      return row.toByteArray();
    }

    private static String decode(ByteBuffer field) {
      String base64 = KeyPointer.textOf(field);
      byte[] bytes = Base64.getDecoder().decode(base64);
      String text = new String(bytes, UTF_8);
      return Utf8.isValid(bytes, 0, bytes.length) && text.indexOf('\0') < 0
          ? text
          : "base64:" + base64;
    }

    private static void writeJson(JsonBuffer row, byte[] json, @Nullable ByteBuffer field) {
      if (field == null || json[field.position()] == 'n') {
        writeCell(row, json, 0, 0);
        return;
      }
      int quotes = json[field.position()] == '"' ? 1 : 0;
      int from = field.position() + quotes;
      int to = field.limit() - quotes;
      if (isPlain(json, from, to, quotes == 1)) {
        writeCell(row, json, from, to);
      } else {
        String text = KeyPointer.textOf(field);
        writeText(row, quotes == 1 ? text : JSON_LAYOUT.replaceFrom(text, ' '));
      }
    }

    /** Returns true only if the bytes are their own text, and cannot contain a formula. */
    private static boolean isPlain(byte[] json, int from, int to, boolean isString) {
      for (int i = from; i < to; i++) {
        byte b = json[i];
        if (b == ';' || (b >= 0 && b < ' ') || (b == '\\' && isString)) {
          return false;
        }
      }
      byte first = json[from];
      return !isString || (first > ' ' && "-+=@\177".indexOf(first) < 0);
    }

    private static void writeText(JsonBuffer row, String text) {
      String rest = BREAK_BEFORE_FORMULA.matcher(text).replaceAll("$0'");
      byte[] utf8 = ((FORMULA.matcher(text).lookingAt() ? "'" : "") + rest).getBytes(UTF_8);
      writeCell(row, utf8, 0, utf8.length);
    }

    /** Quotes every cell, so that a row without its last byte is malformed. */
    private static void writeCell(JsonBuffer row, byte[] utf8, int from, int to) {
      row.raw(row.lengthBytes() == 0 ? "\"" : ",\"");
      int start = from;
      for (int i = from; i < to; i++) {
        if (utf8[i] == '"') {
          row.raw(utf8, start, i + 1);
          start = i; // doubles the quote
        }
      }
      row.raw(utf8, start, to).raw('"');
    }
  }
}
