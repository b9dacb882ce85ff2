package io.ottla.system.groups;

import io.ottla.system.History;
import io.ottla.system.History.Position;
import io.ottla.system.groups.GroupHistory.DeliveredEvent;
import io.ottla.system.groups.GroupHistory.Response;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that delivered events match the produced values and positions, and that every acknowledged
 * event below the committed offset was delivered.
 */
record ContentCheck(List<Response> responses, Map<Integer, Long> committed) {
  List<String> findViolations(History produced) {
    List<String> violations = new ArrayList<>();
    Map<Position, String> delivered = new HashMap<>();
    for (Response response : responses) {
      for (DeliveredEvent event : response.events()) {
        Position position = new Position(event.partition(), event.offset());
        String previous = delivered.putIfAbsent(position, event.value());
        if (previous == null) {
          produced.checkRead(event.value(), position).ifPresent(violations::add);
        } else if (!previous.equals(event.value())) {
          violations.add(
              "inconsistent offset: %s was delivered as both %s and %s"
                  .formatted(position, previous, event.value()));
        }
      }
    }
    produced
        .acked()
        .forEach((value, position) -> {
          long committedOffset =
              Optional.ofNullable(committed.get(position.partition())).orElse(0L);
          if (position.offset() < committedOffset && !delivered.containsKey(position)) {
            violations.add(
                "missed: %s at %s, committed up to %d".formatted(value, position, committedOffset));
          }
        });
    return violations;
  }
}
