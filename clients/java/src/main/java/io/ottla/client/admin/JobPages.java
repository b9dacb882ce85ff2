package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.function.Function;

/** The responses to the requests of one change of jobs. There is at least one. Immutable. */
record JobPages(List<Fields> pages) {
  long sum(String name) {
    return pages.stream().mapToLong(page -> page.count(name)).sum();
  }

  <T> List<T> objects(String name, Function<Fields, T> mapper) {
    return pages.stream().flatMap(page -> page.objects(name, mapper).stream()).toList();
  }

  /** Returns the only response, or else the totals. */
  String json() {
    String filtered = pages.get(0).has("filtered") ? ",\"filtered\":" + sum("filtered") : "";
    return pages.size() == 1
        ? pages.get(0).json()
        : "{\"count\":" + sum("count") + ",\"skipped\":" + sum("skipped") + filtered + "}";
  }
}
