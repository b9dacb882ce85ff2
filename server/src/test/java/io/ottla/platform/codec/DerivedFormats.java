package io.ottla.platform.codec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the server's codecs, so that neither the golden file nor the fuzzer needs a list. */
final class DerivedFormats {
  private static final Path SOURCES = Path.of("src/main/java");

  private DerivedFormats() {}

  /** Returns the source code of each class that declares or derives a codec, by class name. */
  static Map<String, String> sources() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String text = Files.readString(file);
        if (text.contains("import io.ottla.platform.codec.")) {
          String name = SOURCES.relativize(file).toString().replace(".java", "");
          sources.put(name.replace('/', '.'), text);
        }
      }
    }
    return sources;
  }

  /** Returns the codecs in static fields, by names that do not depend on the package. */
  static SortedMap<String, BinaryCodec<?>> all() {
    SortedMap<String, BinaryCodec<?>> codecs = new TreeMap<>();
    try {
      for (String name : sources().keySet()) {
        for (Class<?> type : Class.forName(name).getNestMembers()) {
          addFields(type, codecs);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    return codecs;
  }

  private static void addFields(Class<?> type, Map<String, BinaryCodec<?>> codecs)
      throws IllegalAccessException {
    for (Field field : type.getDeclaredFields()) {
      if (field.getType() == BinaryCodec.class && Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        String owner = type.getName().substring(type.getPackageName().length() + 1);
        String name = owner.replace('$', '.') + "." + field.getName();
        if (codecs.put(name, (BinaryCodec<?>) field.get(null)) != null) {
          throw new IllegalStateException("two codecs have the name " + name);
        }
      }
    }
  }
}
