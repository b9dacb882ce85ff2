package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.BiConsumer;

/** Edits a sample source, and compares its surfaces before and after. */
record Changes(String source, BiConsumer<Surface, String> reader) {
  /** Returns the incompatible changes that one replacement causes. */
  List<String> after(String text, String replacement) {
    return read(edit(text, replacement)).breakingChangesSince(read(source).lines());
  }

  /** Returns the faults of the declarations after one replacement. */
  List<String> errorsAfter(String text, String replacement) {
    Surface surface = new Surface();
    reader.accept(surface, edit(text, replacement));
    return surface.errors();
  }

  private String edit(String text, String replacement) {
    assertThat(source).containsOnlyOnce(text);
    return source.replace(text, replacement.replace("\\n", "\n"));
  }

  private Surface read(String code) {
    Surface surface = new Surface();
    reader.accept(surface, code);
    assertThat(surface.errors()).isEmpty();
    return surface;
  }
}
