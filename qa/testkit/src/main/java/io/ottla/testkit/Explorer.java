package io.ottla.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;

/** Visits every state that a model of a protocol can reach, the nearest first. Stateless. */
public final class Explorer {
  private Explorer() {}

  /** A protocol with a finite number of states, which are immutable values. */
  public interface Model<S> {
    S start();

    List<? extends Transition<S>> steps(S now);

    boolean isBroken(S state);

    /** Returns an equal state, which may share its parts with others to save memory. */
    default S shared(S state) {
      return state;
    }
  }

  /** One step. Its text appears in a counterexample. */
  public interface Transition<S> {
    S after();
  }

  /**
   * What was found.
   *
   * @param states the number of different states
   * @param counterexample the shortest way to a state that is broken; empty if there is none
   */
  public record Found(int states, List<String> counterexample) {}

  public static <S> Found explore(Model<S> model) {
    Map<S, S> before = new HashMap<>();
    Queue<S> next = new ArrayDeque<>();
    before.put(model.start(), model.start());
    next.add(model.start());
    while (!next.isEmpty()) {
      S now = next.remove();
      for (Transition<S> step : model.steps(now)) {
        if (!before.containsKey(step.after())) {
          S reached = model.shared(step.after());
          before.put(reached, now);
          if (model.isBroken(reached)) {
            return new Found(before.size(), way(model, before, reached));
          }
          next.add(reached);
        }
      }
    }
    return new Found(before.size(), List.of());
  }

  private static <S> List<String> way(Model<S> model, Map<S, S> before, S end) {
    List<String> way = new ArrayList<>();
    S at = end;
    while (!at.equals(model.start())) {
      S reached = at;
      at = Objects.requireNonNull(before.get(at));
      way.add(
          model.steps(at).stream()
              .filter(step -> step.after().equals(reached))
              .findFirst()
              .orElseThrow()
              .toString());
    }
    return way.reversed();
  }
}
