package io.ottla.replication.model;

import io.ottla.replication.model.RecoveryModel.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/** Visits every state that a model can reach, the nearest first. */
final class Explorer {
  private Explorer() {}

  /**
   * What was found.
   *
   * @param states the number of different states
   * @param counterexample the shortest way to a state that is broken; empty if there is none
   */
  record Found(int states, List<Step> counterexample) {}

  static Found explore(RecoveryModel model) {
    Map<Group, Group> before = new HashMap<>();
    Map<Replica, Replica> replicas = new HashMap<>(); // most groups share theirs with others
    Queue<Group> next = new ArrayDeque<>();
    before.put(model.start(), model.start());
    next.add(model.start());
    while (!next.isEmpty()) {
      Group now = next.remove();
      for (Step step : model.steps(now)) {
        if (!before.containsKey(step.after())) {
          Group reached = step.after().with(replicas);
          before.put(reached, now);
          if (!reached.broken().isEmpty()) {
            return new Found(before.size(), way(model, before, reached));
          }
          next.add(reached);
        }
      }
    }
    return new Found(before.size(), List.of());
  }

  private static List<Step> way(RecoveryModel model, Map<Group, Group> before, Group end) {
    List<Step> way = new ArrayList<>();
    Group at = end;
    while (!at.equals(model.start())) {
      Group reached = at;
      Group from = before.get(at);
      way.add(
          model.steps(from).stream()
              .filter(step -> step.after().equals(reached))
              .findFirst()
              .orElseThrow());
      at = from;
    }
    Collections.reverse(way);
    return way;
  }
}
