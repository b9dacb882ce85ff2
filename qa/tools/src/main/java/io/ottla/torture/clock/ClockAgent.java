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
 * Makes the server's classes read {@link ShiftedClock} instead of the wall clock. It replaces them
 * by those that {@link ClockReaders} wrote. Its argument is the directory of a {@link WallClock}.
 */
public final class ClockAgent {
  /** The directory with the changed classes, each in a file that has the class's name. */
  static final String CLASSES = "clock-classes";

  /** The file with the shift, in milliseconds. */
  static final String SHIFT = "clock-shift";

  private ClockAgent() {}

  /** Installs the agent. Java calls this method before the server's main method. */
  public static void premain(String directory, Instrumentation instrumentation)
      throws IOException, ClassNotFoundException, UnmodifiableClassException {
    ShiftedClock.follow(Path.of(directory, SHIFT));
    List<ClassDefinition> changed = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of(directory, CLASSES))) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        Class<?> type = Class.forName(name, false, ClassLoader.getSystemClassLoader());
        changed.add(new ClassDefinition(type, Files.readAllBytes(file)));
      }
    }
    instrumentation.redefineClasses(changed.toArray(new ClassDefinition[0]));
  }
}
