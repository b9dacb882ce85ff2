package io.ottla.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;

/**
 * An explicit-state model checker, which explores all reachable states of a protocol model
 * breadth-first. Stateless.
 */
public final class ModelChecker {
  private ModelChecker() {}

  /** A finite-state model of a protocol. States must be immutable and compare by value. */
  public interface Model<S> {
    S initialState();

    List<? extends Transition<S>> transitions(S state);

    boolean violatesInvariant(S state);

    /** Returns an equal state, optionally with interned components to save memory. */
    default S intern(S state) {
      return state;
    }
  }

  /** A state transition. Its {@code toString()} appears in counterexamples. */
  public interface Transition<S> {

    /** Returns the state after this transition. */
    S after();
  }

  /**
   * The result of a search.
   *
   * @param states the number of distinct states visited
   * @param counterexample the shortest trace to an invariant violation; empty if there is none
   */
  public record Result(int states, List<String> counterexample) {}

  /** Searches until a state violates the invariant or all reachable states have been visited. */
  public static <S> Result explore(Model<S> model) {
    Map<S, S> predecessors = new HashMap<>();
    Queue<S> frontier = new ArrayDeque<>();
    predecessors.put(model.initialState(), model.initialState());
    frontier.add(model.initialState());
    while (!frontier.isEmpty()) {
      S state = frontier.remove();
      for (Transition<S> transition : model.transitions(state)) {
        if (!predecessors.containsKey(transition.after())) {
          S reached = model.intern(transition.after());
          predecessors.put(reached, state);
          if (model.violatesInvariant(reached)) {
            return new Result(predecessors.size(), trace(model, predecessors, reached));
          }
          frontier.add(reached);
        }
      }
    }
    return new Result(predecessors.size(), List.of());
  }

  private static <S> List<String> trace(Model<S> model, Map<S, S> predecessors, S end) {
    List<String> trace = new ArrayList<>();
    S current = end;
    while (!current.equals(model.initialState())) {
      S reached = current;
      current = Objects.requireNonNull(predecessors.get(current));
      trace.add(
          model.transitions(current).stream()
              .filter(transition -> transition.after().equals(reached))
              .findFirst()
              .orElseThrow()
              .toString());
    }
    return trace.reversed();
  }
}
