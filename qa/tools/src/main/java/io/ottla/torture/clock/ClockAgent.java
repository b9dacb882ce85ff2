package io.ottla.torture.clock;

import java.io.IOException;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Java agent that makes the server read {@link ShiftedClock} instead of the wall clock, by
 * installing the classes written by {@link ClockCallRewriter}. The agent argument is the directory
 * of a {@link ClockShifter}.
 */
public final class ClockAgent {
  /** Directory of the rewritten classes. Each file is named after its class. */
  static final String CLASSES_DIRECTORY = "clock-classes";

  /** File that contains the clock shift in milliseconds. */
  static final String SHIFT_FILE = "clock-shift";

  /** File that contains the total time of suspensions in milliseconds. */
  static final String SUSPENDED_FILE = "clock-suspended";

  private ClockAgent() {}

  /** Installs the agent. Called by the JVM before the server's main method. */
  public static void premain(String directory, Instrumentation instrumentation)
      throws IOException, ClassNotFoundException, UnmodifiableClassException {
    ShiftedClock.setShiftFile(Path.of(directory, SHIFT_FILE));
    SuspendedClock.setFile(Path.of(directory, SUSPENDED_FILE));
    List<ClassDefinition> definitions = new ArrayList<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(Path.of(directory, CLASSES_DIRECTORY))) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        Class<?> type = Class.forName(name, false, ClassLoader.getSystemClassLoader());
        definitions.add(new ClassDefinition(type, Files.readAllBytes(file)));
      }
    }
    instrumentation.redefineClasses(definitions.toArray(new ClassDefinition[0]));
  }
}
