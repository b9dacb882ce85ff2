package io.ottla.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules for the types that applications can use. */
class ExportedApiTest {
  private static final String INTERNAL_PACKAGE = "io.ottla.client.wire";

  @Test
  void noSignatureMentionsTheInternalPackage() throws Exception {
    assertThat(exportedTypes().stream().flatMap(ExportedApiTest::signatures))
        .isNotEmpty()
        .noneMatch(signature -> signature.contains(INTERNAL_PACKAGE));
  }

  /** A new component would break a record's canonical constructor and its record patterns. */
  @Test
  void stableTypeIsRecordOnlyIfItCannotGrow() throws Exception {
    assertThat(exportedTypes())
        .filteredOn(type -> type.isRecord() && isStable(type))
        .containsExactlyInAnyOrder(Header.class, TopicPartition.class);
  }

  /** Reads the class file, because the annotation is not retained at run time. */
  private static boolean isStable(Class<?> type) {
    try (InputStream in =
        type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
      return ClassFile.of()
          .parse(in.readAllBytes())
          .findAttribute(Attributes.runtimeInvisibleAnnotations())
          .stream()
          .flatMap(attribute -> attribute.annotations().stream())
          .anyMatch(
              annotation -> annotation.className().equalsString(Stable.class.descriptorString()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Stream<String> signatures(Class<?> type) {
    return Stream.of(
            Stream.of(type.getConstructors()).map(Constructor::toGenericString),
            Stream.of(type.getMethods()).map(Method::toGenericString),
            Stream.of(type.getFields()).map(Field::toGenericString),
            Stream.of(type.getGenericInterfaces()).map(Type::getTypeName))
        .flatMap(signatures -> signatures);
  }

  private static List<Class<?>> exportedTypes()
      throws IOException, URISyntaxException, ClassNotFoundException {
    Path root = Path.of(Header.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<Class<?>> types = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root.resolve("io"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        String name = root.relativize(file).toString().replace(".class", "").replace('/', '.');
        Class<?> type = Class.forName(name, false, Header.class.getClassLoader());
        if (Modifier.isPublic(type.getModifiers()) && !name.startsWith(INTERNAL_PACKAGE)) {
          types.add(type);
        }
      }
    }
    return types;
  }
}
