package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;

/** Creates wrappers of the system disk that call a hook before or after each operation. */
public final class HookedDisk {
  private HookedDisk() {}

  /** Receives the name of the {@link Disk} method and its first path argument. */
  @FunctionalInterface
  public interface Hook {
    void onOperation(String operation, Path path) throws IOException;
  }

  public static Disk before(Hook hook) {
    return of(hook, (_, _) -> {});
  }

  static Disk after(Hook hook) {
    return of((_, _) -> {}, hook);
  }

  private static Disk of(Hook before, Hook after) {
    Disk delegate = new SystemDisk();
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (_, method, arguments) -> {
              before.onOperation(method.getName(), (Path) arguments[0]);
              try {
                Object result = method.invoke(delegate, arguments);
                after.onOperation(method.getName(), (Path) arguments[0]);
                return result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
