package io.ottla.fuzz;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The class that {@code qa/checks/fuzz} gives to Jazzer, which finds its methods by name and calls
 * them on one thread. The first byte of an input selects the target, and the rest is that target's
 * input.
 */
public final class JazzerEntry {
  private static List<FuzzTarget> targets = List.of();
  private static Path directory = Path.of("");

  private JazzerEntry() {}

  /**
   * Adds the seeds and the kept inputs to the corpus.
   *
   * @param arguments the fuzzer's id, and a directory that contains the directory {@code corpus}
   */
  public static void fuzzerInitialize(String[] arguments) throws Exception {
    Fuzzer fuzzer = Fuzzer.valueOf(arguments[0].toUpperCase(Locale.ROOT));
    targets = fuzzer.targets();
    directory = Path.of(arguments[1]);
    for (int selector = 0; selector < targets.size(); selector++) {
      FuzzTarget target = targets.get(selector);
      List<byte[]> inputs = new ArrayList<>(target.seeds().call());
      for (Path file : fuzzer.keptInputs()) {
        if (Fuzzer.targetOf(file).equals(target.name())) {
          inputs.add(Files.readAllBytes(file));
        }
      }
      for (int i = 0; i < inputs.size(); i++) {
        byte[] input = inputs.get(i);
        Files.write(
            directory.resolve("corpus").resolve(target.name() + "-" + i),
            ByteBuffer.allocate(1 + input.length).put((byte) selector).put(input).array());
      }
    }
  }

  /** Checks one input. If it fails, writes it to a file that can be kept as a test. */
  public static void fuzzerTestOneInput(byte[] data) throws IOException {
    if (data.length == 0) {
      return;
    }
    FuzzTarget target = targets.get(Byte.toUnsignedInt(data[0]) % targets.size());
    byte[] input = Arrays.copyOfRange(data, 1, data.length);
    try {
      target.check(input);
    } catch (Error e) {
      Path file = directory.resolve("%s.%08x".formatted(target.name(), Arrays.hashCode(input)));
      System.err.println("The failing input is in " + Files.write(file, input));
      throw e;
    }
  }
}
