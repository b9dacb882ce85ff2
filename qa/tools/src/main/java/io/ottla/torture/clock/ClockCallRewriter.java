package io.ottla.torture.clock;

import io.ottla.driver.PackagedServer;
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
 * Rewrites the server classes that read the wall clock to call {@link ShiftedClock} instead, and
 * the time source of the guarded clock to call {@link SuspendedClock}. Runs once in the torture
 * process, so that it does not slow down server startup. Stateless.
 */
final class ClockCallRewriter {
  private static final ClassDesc SHIFTED_CLOCK = ClassDesc.of(ShiftedClock.class.getName());
  private static final Set<String> CLOCK_METHODS =
      Set.of(
          "java/time/Clock.systemUTC()Ljava/time/Clock;",
          "java/time/Instant.now()Ljava/time/Instant;",
          "java/lang/System.currentTimeMillis()J");

  private static final ClassDesc SUSPENDED_CLOCK = ClassDesc.of(SuspendedClock.class.getName());
  private static final String TIME_SOURCE =
      "io/ottla/platform/time/GuardedClock$TimeSource$SystemTimeSource";

  private ClockCallRewriter() {}

  /** Writes each rewritten class to a file in {@code directory} that is named after the class. */
  static void rewrite(PackagedServer server, Path directory) throws IOException {
    Files.createDirectories(directory);
    for (Path path : server.ottlaJars()) {
      try (JarFile jar = new JarFile(path.toFile())) {
        for (JarEntry entry : Collections.list(jar.entries())) {
          if (entry.getName().startsWith("io/ottla/") && entry.getName().endsWith(".class")) {
            try (InputStream in = jar.getInputStream(entry)) {
              rewriteIfReadsClock(ClassFile.of().parse(in.readAllBytes()), directory);
            }
          }
        }
      }
    }
  }

  private static void rewriteIfReadsClock(ClassModel type, Path directory) throws IOException {
    if (type.thisClass().asInternalName().equals(TIME_SOURCE)) {
      write(
          type,
          ClassTransform.transformingMethodBodies(ClockCallRewriter::redirectNanoTime),
          directory);
    } else if (type.methods().stream().anyMatch(ClockCallRewriter::readsClock)) {
      ClassTransform transform =
          ClassTransform.transformingMethodBodies(
              ClockCallRewriter::readsClock, ClockCallRewriter::redirectClockCall);
      write(type, transform, directory);
    }
  }

  private static void write(ClassModel type, ClassTransform transform, Path directory)
      throws IOException {
    Files.write(
        directory.resolve(type.thisClass().asInternalName().replace('/', '.')),
        ClassFile.of().transformClass(type, transform));
  }

  private static void redirectNanoTime(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call && call.name().equalsString("nanoTime")) {
      code.invokestatic(SUSPENDED_CLOCK, "nanoTime", call.typeSymbol());
    } else {
      code.with(element);
    }
  }

  private static boolean readsClock(MethodModel method) {
    return method.code().stream()
        .anyMatch(code -> code.elementStream().anyMatch(ClockCallRewriter::isClockCall));
  }

  private static boolean isClockCall(CodeElement element) {
    return element instanceof InvokeInstruction call
        && CLOCK_METHODS.contains(
            call.owner().asInternalName()
                + "."
                + call.name().stringValue()
                + call.type().stringValue());
  }

  private static void redirectClockCall(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call && isClockCall(element)) {
      code.invokestatic(SHIFTED_CLOCK, call.name().stringValue(), call.typeSymbol());
    } else {
      code.with(element);
    }
  }
}
