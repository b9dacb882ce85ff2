package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads the fields {@code limit} and {@code cursor} of a list, and encodes its {@code next_cursor}.
 * A cursor is the name of the list and a key, in URL-safe Base64. Immutable.
 *
 * @param list distinguishes the cursors of this list from those of others
 */
public record Paging(String list) {
  private static final int DEFAULT_LIMIT = 100;
  public static final int MAX_LIMIT = 1_000;

  /** Returns the paging of this list in one queue or webhook, whose cursors no other accepts. */
  public Paging of(String name) {
    return new Paging(list + "/" + name);
  }

  /** Returns the {@code limit} field, or its default. */
  public static int parseLimit(Fields fields) {
    return fields.integer("limit", 1, MAX_LIMIT).orElse(DEFAULT_LIMIT);
  }

  /** Returns the page that a request asks for. */
  public PageRequest parse(Fields fields) {
    return new PageRequest(parseLimit(fields), parseCursor(fields, Optional::of));
  }

  /**
   * Returns the position in the {@code cursor} field, or empty if it is absent.
   *
   * @param parseKey converts the key of a page, or returns empty if it is invalid
   */
  public <T> Optional<T> parseCursor(Fields fields, Function<String, Optional<T>> parseKey) {
    Optional<String> cursor = fields.text("cursor");
    Optional<T> position = cursor.flatMap(this::decode).flatMap(parseKey);
    if (cursor.isPresent() && position.isEmpty()) {
      throw fields.invalid("cursor", "must be the \"next_cursor\" of the previous page");
    }
    return position;
  }

  /** Returns the {@code next_cursor} of a page, which is empty for the last one. */
  public Optional<String> nextCursor(Page<?> page) {
    return page.nextKey().map(this::cursorOf);
  }

  /** Returns the cursor that continues at a key. */
  public String cursorOf(String key) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString((prefix() + key).getBytes(UTF_8));
  }

  private Optional<String> decode(String cursor) {
    try {
      return Optional.of(new String(Base64.getUrlDecoder().decode(cursor), UTF_8))
          .filter(text -> text.startsWith(prefix()))
          .map(text -> text.substring(prefix().length()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private String prefix() {
    return list + ":";
  }
}
