package io.ottla.cli.terminal;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Handles the signals that ask a process to stop. A shutdown hook cannot do this, because the JVM
 * ignores a second signal while hooks run.
 *
 * <p>{@code sun.misc.Signal} is accessed by reflection, because the compiler's warning about it
 * cannot be suppressed.
 */
final class StopSignals {
  private StopSignals() {}

  /** See {@link Console#onStopSignals}. */
  static void install(List<Runnable> actions) {
    AtomicInteger received = new AtomicInteger();
    try {
      Class<?> signalType = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      Object handler =
          Proxy.newProxyInstance(
              StopSignals.class.getClassLoader(),
              new Class<?>[] {handlerType},
              (_, _, _) -> {
                int index = received.getAndIncrement();
                if (index < actions.size()) {
                  actions.get(index).run();
                } else {
                  Runtime.getRuntime().halt(ExitCode.FAILED);
                }
                return null;
              });
      for (String name : List.of("INT", "TERM", "HUP")) {
        Object signal = signalType.getConstructor(String.class).newInstance(name);
        signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, handler);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot install signal handlers", e);
    }
  }
}
