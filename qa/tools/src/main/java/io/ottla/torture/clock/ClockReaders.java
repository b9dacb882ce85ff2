package io.ottla.torture.clock;

import io.ottla.testkit.PackagedServer;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * Finds the server's classes that read the wall clock, and makes them read {@link ShiftedClock}.
 * The attacker does this once, so that no start of the server pays for it. Stateless.
 */
final class ClockReaders {
  private static final ClassDesc SHIFTED = ClassDesc.of(ShiftedClock.class.getName());
  private static final Set<String> CLOCKS =
      Set.of(
          "java/time/Clock.systemUTC()Ljava/time/Clock;",
          "java/time/Instant.now()Ljava/time/Instant;",
          "java/lang/System.currentTimeMillis()J");

  private ClockReaders() {}

  /** Writes each changed class into the directory, as a file that has the class's name. */
  static void write(PackagedServer server, Path directory) throws IOException {
    Files.createDirectories(directory);
    for (Path path : server.ottlaJars()) {
      try (JarFile jar = new JarFile(path.toFile())) {
        for (JarEntry entry : Collections.list(jar.entries())) {
          if (entry.getName().startsWith("io/ottla/") && entry.getName().endsWith(".class")) {
            try (InputStream in = jar.getInputStream(entry)) {
              writeIfReader(ClassFile.of().parse(in.readAllBytes()), directory);
            }
          }
        }
      }
    }
  }

  private static void writeIfReader(ClassModel type, Path directory) throws IOException {
    if (type.methods().stream().anyMatch(ClockReaders::readsClock)) {
      ClassTransform shifting =
          ClassTransform.transformingMethodBodies(ClockReaders::readsClock, ClockReaders::shift);
      Files.write(
          directory.resolve(type.thisClass().asInternalName().replace('/', '.')),
          ClassFile.of().transformClass(type, shifting));
    }
  }

  private static boolean readsClock(MethodModel method) {
    return method.code().stream()
        .anyMatch(code -> code.elementStream().anyMatch(ClockReaders::isCallOfClock));
  }

  private static boolean isCallOfClock(CodeElement element) {
    return element instanceof InvokeInstruction call
        && CLOCKS.contains(
            call.owner().asInternalName()
                + "."
                + call.name().stringValue()
                + call.type().stringValue());
  }

  private static void shift(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call && isCallOfClock(element)) {
      code.invokestatic(SHIFTED, call.name().stringValue(), call.typeSymbol());
    } else {
      code.with(element);
    }
  }
}
