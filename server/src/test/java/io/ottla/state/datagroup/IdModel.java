package io.ottla.state.datagroup;

import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow.JobLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** The events that one partition has stored under ids, as a plain list. */
final class IdModel {
  static final long WINDOW_MS = 7 * 86_400_000L;

  final List<Stored> events = new ArrayList<>();

  record Stored(Fingerprint id, long offset, long timeMs, JobLoss loss) {}

  IdModel copy() {
    var copy = new IdModel();
    copy.events.addAll(events);
    return copy;
  }

  /** Returns the event that keeps an id from being stored. Times must be whole seconds. */
  Optional<Stored> original(Fingerprint id, long nowMs) {
    List<Stored> known = new ArrayList<>();
    for (Stored event : events.reversed()) {
      if (event.timeMs() + WINDOW_MS < nowMs) {
        break;
      }
      if (event.id().idHash() == id.idHash() && event.id().hashExtension() == id.hashExtension()) {
        known.add(event);
      }
    }
    boolean isRetry = known.stream().anyMatch(event -> event.id().equals(id));
    return known.stream()
        .findFirst()
        .filter(newest -> newest.loss() != JobLoss.EVENT_LOST)
        .filter(newest -> newest.loss() != JobLoss.CANCELLED || isRetry);
  }

  /** Removes the jobs at {@code [first, end)} that are still in the queue. */
  void removeJobs(long first, long end, JobLoss loss) {
    UnaryOperator<Stored> remove =
        event ->
            event.offset() >= first && event.offset() < end && event.loss() == JobLoss.NONE
                ? new Stored(event.id(), event.offset(), event.timeMs(), loss)
                : event;
    events.replaceAll(remove);
  }
}
