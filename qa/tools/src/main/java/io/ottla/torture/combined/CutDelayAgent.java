package io.ottla.torture.combined;

import io.ottla.torture.run.AgentJar;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Java agent that delays each node's part in a consistent cut by a random time. On one machine, the
 * nodes would otherwise report their positions so close together that almost every cut is
 * consistent even without a barrier.
 */
public final class CutDelayAgent {
  private static final String TARGET_CLASS = "io.ottla.cluster.backup.BackupRequest$Hold";
  private static final String TARGET_METHOD = "execute";

  /** Exceeds the initial timeout of the barrier, so that it expires in some cuts. */
  private static final int MAX_DELAY_MS = 300;

  private CutDelayAgent() {}

  /** Writes the agent's jar to a directory, and returns the JVM option that installs it. */
  static String jvmOption(Path directory) throws IOException {
    Path jar = Files.createDirectories(directory).resolve("cut-delay-agent.jar");
    AgentJar.write(jar, CutDelayAgent.class, PrependDelay.class);
    return "-javaagent:" + jar.toAbsolutePath();
  }

  /** Installs the agent. Called by the JVM before the server's main method. */
  public static void premain(String arguments, Instrumentation instrumentation)
      throws IOException, ClassNotFoundException, UnmodifiableClassException {
    Class<?> target = Class.forName(TARGET_CLASS, false, ClassLoader.getSystemClassLoader());
    ClassModel model;
    try (InputStream in =
        target.getResourceAsStream("/" + TARGET_CLASS.replace('.', '/') + ".class")) {
      model = ClassFile.of().parse(in.readAllBytes());
    }
    Predicate<MethodModel> isTarget = method -> method.methodName().equalsString(TARGET_METHOD);
    if (model.methods().stream().noneMatch(isTarget)) {
      throw new IllegalStateException(TARGET_CLASS + " has no method " + TARGET_METHOD);
    }
    ClassTransform transform =
        ClassTransform.transformingMethodBodies(isTarget, new PrependDelay());
    instrumentation.redefineClasses(
        new ClassDefinition(target, ClassFile.of().transformClass(model, transform)));
  }

  /** Called by the modified method. */
  public static void delay() {
    int delayMs = ThreadLocalRandom.current().nextInt(MAX_DELAY_MS);
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMs));
  }

  private static final class PrependDelay implements CodeTransform {
    @Override
    public void atStart(CodeBuilder code) {
      code.invokestatic(
          ClassDesc.of(CutDelayAgent.class.getName()), "delay", ConstantDescs.MTD_void);
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      code.with(element);
    }
  }
}
