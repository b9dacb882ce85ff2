package io.ottla.replication.journal;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.NoSuchFileException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs a test method against Ratis as it was released, in a class loader that restores the classes
 * that {@code ratis-patch} replaces. The method runs on a new instance without lifecycle callbacks,
 * so it must take its temporary directory as a parameter.
 */
final class UnpatchedRatis implements InvocationInterceptor {
  private static final ClassLoader PATCHED = UnpatchedRatis.class.getClassLoader();
  private static final ClassLoader UNPATCHED = new UnpatchedLoader();

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> call,
      ExtensionContext context)
      throws Throwable {
    invocation.skip();
    Class<?> type = UNPATCHED.loadClass(call.getTargetClass().getName());
    Constructor<?> constructor = type.getDeclaredConstructor();
    Method method =
        type.getDeclaredMethod(
            call.getExecutable().getName(), call.getExecutable().getParameterTypes());
    constructor.setAccessible(true);
    method.setAccessible(true);
    ClassLoader previous = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(UNPATCHED);
    try {
      method.invoke(constructor.newInstance(), call.getArguments().toArray());
    } catch (InvocationTargetException e) {
      throw e.getCause();
    } finally {
      Thread.currentThread().setContextClassLoader(previous);
    }
  }

  /** Returns the class file of the given class, as it was before any patch. */
  static byte[] classFile(String className) throws IOException {
    String path = className.replace('.', '/') + ".class";
    boolean isReplaced = PATCHED.getResource(path + ".orig") != null;
    try (InputStream in = PATCHED.getResourceAsStream(isReplaced ? path + ".orig" : path)) {
      if (in == null) {
        throw new NoSuchFileException(path);
      }
      return in.readAllBytes();
    }
  }

  private static final class UnpatchedLoader extends ClassLoader {
    private static final Pattern RELOADED =
        Pattern.compile("io\\.ottla\\.|org\\.apache\\.ratis\\.(?!thirdparty\\.|proto\\.)");

    UnpatchedLoader() {
      super(PATCHED);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!RELOADED.matcher(name).lookingAt()) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try {
        byte[] bytes = classFile(name);
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
