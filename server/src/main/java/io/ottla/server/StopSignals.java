package io.ottla.server;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;

/**
 * Turns signals into calls. A shutdown hook would do the same, but with the wrong exit code. Java
 * would end with 143, which hides that the server has stopped cleanly. And a second signal could
 * not end the process at once, since Java ignores it while hooks run.
 *
 * <p>The class {@code sun.misc.Signal} is in every JDK, but not in its API. The compiler's warning
 * about it cannot be suppressed, so the class is looked up by its name.
 */
final class StopSignals {
  private StopSignals() {}

  /**
   * Makes each of these signals call {@code action} from now on, on a thread of the JVM. A signal
   * that the process was started to ignore, as by {@code nohup}, stays ignored.
   */
  static void handle(List<String> names, Runnable action) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      Object handler =
          Proxy.newProxyInstance(
              StopSignals.class.getClassLoader(),
              new Class<?>[] {handlerType},
              (proxy, method, arguments) -> {
                action.run();
                return null;
              });
      var handle = signal.getMethod("handle", signal, handlerType);
      for (String name : names) {
        handle.invoke(null, signal.getConstructor(String.class).newInstance(name), handler);
      }
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("signals cannot be handled", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("signals cannot be handled", e);
    }
  }
}
