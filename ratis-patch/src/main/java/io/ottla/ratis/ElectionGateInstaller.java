package io.ottla.ratis;

import static java.lang.constant.ConstantDescs.CD_boolean;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Makes the released election timer of Ratis call {@code ElectionGate.allowsElection(server)}
 * instead of {@code server.isRunning()}, and changes nothing else. Maven runs it after compiling
 * this module. Not thread-safe.
 */
public final class ElectionGateInstaller {
  private static final String PACKAGE = "org.apache.ratis.server.impl";
  private static final ClassDesc SERVER = ClassDesc.of(PACKAGE, "RaftServerImpl");
  private static final ClassDesc GATE = ClassDesc.of(PACKAGE, "ElectionGate");
  private static final String ORIGINAL_SUFFIX = ".orig";

  private int redirectedCalls;

  private ElectionGateInstaller() {}

  /**
   * Writes the timer's class files next to their originals.
   *
   * @param arguments the directory of the module's classes
   * @throws IllegalStateException unless the timer has exactly one such call
   */
  public static void main(String[] arguments) throws IOException {
    var installer = new ElectionGateInstaller();
    Path directory = Path.of(arguments[0], PACKAGE.split("\\.", -1));
    try (DirectoryStream<Path> originals =
        Files.newDirectoryStream(directory, "FollowerState*" + ORIGINAL_SUFFIX)) {
      for (Path original : originals) {
        String name = original.getFileName().toString().replace(ORIGINAL_SUFFIX, "");
        writeIfChanged(directory.resolve(name), installer.transform(Files.readAllBytes(original)));
      }
    }
    if (installer.redirectedCalls != 1) {
      throw new IllegalStateException(
          "expected one call of isRunning() in FollowerState, but found "
              + installer.redirectedCalls
              + ". See docs/internals/ratis.md.");
    }
  }

  private byte[] transform(byte[] original) {
    ClassFile format = ClassFile.of();
    return format.transformClass(
        format.parse(original),
        ClassTransform.transformingMethodBodies(
            method -> method.methodName().equalsString("roleChangeChecking"), this::redirect));
  }

  private void redirect(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call
        && call.owner().asSymbol().equals(SERVER)
        && call.name().equalsString("isRunning")) {
      code.invokestatic(GATE, "allowsElection", MethodTypeDesc.of(CD_boolean, SERVER));
      redirectedCalls++;
    } else {
      code.with(element);
    }
  }

  /** A newer class file would make Maven recompile every module that depends on this one. */
  private static void writeIfChanged(Path file, byte[] bytes) throws IOException {
    if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), bytes)) {
      Files.write(file, bytes);
    }
  }
}
