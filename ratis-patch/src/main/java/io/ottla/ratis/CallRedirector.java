package io.ottla.ratis;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Makes released classes of Ratis call static methods of this module in a few places, and changes
 * nothing else. Maven runs it after compiling this module. Not thread-safe.
 */
public final class CallRedirector {
  private static final ClassDesc GATE = ClassDesc.of("org.apache.ratis.server.impl.ElectionGate");
  private static final ClassDesc BUFFERS = ClassDesc.of("org.apache.ratis.util.JournalBuffers");
  private static final ClassDesc NO_FILES =
      ClassDesc.of("org.apache.ratis.server.impl.NoConfigurationFiles");
  private static final String ORIGINAL_SUFFIX = ".orig";

  /**
   * Replaces the calls of {@code callee} in the method {@code caller}. The new method gets the same
   * arguments, preceded by the receiver if there is one.
   */
  private record Redirect(String caller, String callee, ClassDesc newOwner, String newName) {}

  private final List<Redirect> redirects;
  private final List<Redirect> applied = new ArrayList<>();

  private CallRedirector(Redirect... redirects) {
    this.redirects = List.of(redirects);
  }

  /**
   * Writes the changed class files next to their originals.
   *
   * @param arguments the directory of the module's classes
   * @throws IllegalStateException if a call does not occur
   */
  public static void main(String[] arguments) throws IOException {
    Path server = Path.of(arguments[0], "org/apache/ratis/server");
    new CallRedirector(
            new Redirect("roleChangeChecking", "RaftServerImpl.isRunning", GATE, "allowsElection"))
        .rewrite(server.resolve("impl"), "FollowerState");
    new CallRedirector(
            new Redirect("initialize", "RaftStorageImpl.readRaftConfiguration", NO_FILES, "read"),
            new Redirect(
                "initialize", "RaftStorageImpl.readBootstrapConfiguration", NO_FILES, "read"),
            new Redirect(
                "initialize", "RaftStorageImpl.writeBootstrapConfiguration", NO_FILES, "write"),
            new Redirect(
                "writeRaftConfiguration",
                "RaftStorageImpl.writeRaftConfiguration",
                NO_FILES,
                "write"))
        .rewrite(server.resolve("impl"), "ServerState");
    new CallRedirector(
            new Redirect("<init>", "ByteBuffer.allocateDirect", BUFFERS, "allocate"),
            new Redirect("close", "PlatformDependent.freeDirectBuffer", BUFFERS, "free"))
        .rewrite(server.resolve("raftlog/segmented"), "SegmentedRaftLogWorker");
  }

  private void rewrite(Path directory, String className) throws IOException {
    try (DirectoryStream<Path> originals =
        Files.newDirectoryStream(directory, className + "*" + ORIGINAL_SUFFIX)) {
      for (Path original : originals) {
        byte[] bytes = Files.readAllBytes(original);
        for (Redirect redirect : redirects) {
          bytes = transform(bytes, redirect);
        }
        String name = original.getFileName().toString().replace(ORIGINAL_SUFFIX, "");
        writeIfChanged(directory.resolve(name), bytes);
      }
    }
    for (Redirect redirect : redirects) {
      if (!applied.contains(redirect)) {
        throw new IllegalStateException(
            "found no call of %s in %s. Run mvn clean, or see docs/internals/ratis.md."
                .formatted(redirect.callee(), className));
      }
    }
  }

  private byte[] transform(byte[] original, Redirect redirect) {
    ClassFile format = ClassFile.of();
    return format.transformClass(
        format.parse(original),
        ClassTransform.transformingMethodBodies(
            method -> method.methodName().equalsString(redirect.caller()),
            (code, element) -> apply(redirect, code, element)));
  }

  private void apply(Redirect redirect, CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call
        && redirect
            .callee()
            .equals(call.owner().asSymbol().displayName() + "." + call.name().stringValue())) {
      MethodTypeDesc type =
          call.opcode() == Opcode.INVOKESTATIC
              ? call.typeSymbol()
              : call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol());
      code.invokestatic(redirect.newOwner(), redirect.newName(), type);
      applied.add(redirect);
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
