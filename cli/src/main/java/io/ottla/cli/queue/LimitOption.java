package io.ottla.cli.queue;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.client.admin.Listing;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --limit} option of lists that the server returns in pages. */
final class LimitOption {
  private static final int PAGE_SIZE = 100;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of entries. Default: 100.")
  private int limit = 100;

  /**
   * Reads pages up to the limit, and reports if the list continues.
   *
   * @param readPage takes the page size, and a cursor that is null for the first page
   */
  <T> List<T> read(Console console, BiFunction<Integer, @Nullable String, Listing<T>> readPage) {
    validate();
    List<T> items = new ArrayList<>();
    String cursor = null;
    do {
      Listing<T> page = readPage.apply(Math.min(PAGE_SIZE, limit - items.size()), cursor);
      items.addAll(page.items());
      cursor = page.nextCursor();
    } while (cursor != null && items.size() < limit);
    if (cursor != null) {
      reportMore(console);
    }
    return items;
  }

  /** Returns the items up to the limit, and reports if there are more. */
  <T> List<T> first(Console console, List<T> items) {
    validate();
    if (items.size() > limit) {
      reportMore(console);
    }
    return items.subList(0, Math.min(limit, items.size()));
  }

  private void validate() {
    if (limit < 1) {
      throw CommandFailure.usage("--limit must be positive");
    }
  }

  private void reportMore(Console console) {
    console.printMessage("ottla: stopped after " + limit + " entries; raise --limit to see more");
  }
}
