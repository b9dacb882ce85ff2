package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.RestoreRecord.Event;
import io.ottla.state.metadata.RestoreRecord.Event.Aborted;
import io.ottla.state.metadata.RestoreRecord.Event.BrokersStaged;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterCreated;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterNotReady;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterReady;
import io.ottla.state.metadata.RestoreRecord.Event.Completed;
import io.ottla.state.metadata.RestoreRecord.State.Committed;
import io.ottla.state.metadata.RestoreRecord.State.Succeeded;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RestoreRecordTest {
  private static final ServiceError ERROR = ServiceError.invalid("at", "no restore point");
  private static final UUID REPLACED = new UUID(1, 0);
  private static final RestoreRecord RUNNING = running(0);

  /** All transitions, as "state event" and the next state. */
  private static final Map<String, String> TRANSITIONS =
      Map.of(
          "Running BrokersStaged", "Fenced",
          "Fenced ClusterCreated", "Committed",
          "Fenced Aborted", "Failed",
          "Running ClusterCreated", "Committed",
          "Running Completed", "Succeeded",
          "Running Aborted", "Failed",
          "Committed ClusterReady", "Succeeded",
          "Committed ClusterNotReady", "Failed");

  @Test
  void committedRestoreKeepsItsReportWhenItsClusterFails() {
    RestoreRecord committed = RUNNING.after(new ClusterCreated("report"));

    RestoreRecord failed = committed.after(new ClusterNotReady(ERROR, false));

    assertThat(failed.report()).contains("report");
    assertThat(failed.failure().orElseThrow().toError()).isEqualTo(ERROR);
    assertThat(failed.hasEnded()).isTrue();
  }

  @Test
  void shutdownLeavesCommittedRestoreToTheNextStart() {
    RestoreRecord committed = RUNNING.after(new ClusterCreated("report"));

    RestoreRecord stopped =
        committed.after(new Aborted(ERROR)).after(new ClusterNotReady(ERROR, true));

    assertThat(stopped.state()).isEqualTo(new Committed("report"));
    assertThat(stopped.after(new ClusterReady()).state()).isEqualTo(new Succeeded("report"));
  }

  @Test
  void rewindFencesItsClusterUntilItFailsWithoutACommit() {
    RestoreRecord fenced = RUNNING.after(new BrokersStaged());
    RestoreRecord committed = fenced.after(new ClusterCreated("report"));
    RestoreRecord notReady = committed.after(new ClusterNotReady(ERROR, false));

    assertThat(List.of(RUNNING, fenced, committed, notReady, fenced.after(new Aborted(ERROR))))
        .map(record -> RestoreLog.EMPTY.with(record).fences(REPLACED))
        .containsExactly(false, true, true, true, false);
    assertThat(RestoreLog.EMPTY.with(fenced).fences(fenced.id())).isFalse();
    assertThat(RestoreLog.EMPTY.with(fenced).validate(RUNNING)).isPresent();
  }

  @Test
  void randomEventsMakeExactlyTheListedTransitions() {
    Random random = new Random(Seeds.current());
    Set<String> seen = new HashSet<>();

    for (int restore = 0; restore < 1000; restore++) {
      RestoreRecord record = running(restore);
      for (int step = 0; step < 6; step++) {
        Event event = randomEvent(random);
        String cause = nameOf(record.state()) + " " + nameOf(event);
        RestoreRecord next = record.after(event);

        if (TRANSITIONS.containsKey(cause) && !event.equals(new ClusterNotReady(ERROR, true))) {
          assertThat(nameOf(next.state())).as(cause).isEqualTo(TRANSITIONS.get(cause));
          seen.add(cause);
        } else {
          assertThat(next).as(cause).isEqualTo(record);
        }
        assertThat(RestoreLog.EMPTY.with(record).validate(next)).as(cause).isEmpty();
        record = next;
      }
    }

    assertThat(seen).isEqualTo(TRANSITIONS.keySet());
  }

  /** The node of a restore and the controller each act on a record that may be outdated. */
  @Test
  void eventsOnStaleRecordsNeverChangeTheReportOrTheOutcome() {
    Random random = new Random(Seeds.current());

    for (int restore = 0; restore < 1000; restore++) {
      List<RestoreRecord> history = new ArrayList<>(List.of(running(restore)));
      for (int step = 0; step < 10; step++) {
        RestoreRecord stored = history.getLast();
        RestoreRecord next = history.get(random.nextInt(history.size())).after(randomEvent(random));
        if (RestoreLog.EMPTY.with(stored).validate(next).isPresent()) {
          continue;
        }

        stored.report().ifPresent(report -> assertThat(next.report()).contains(report));
        if (stored.hasEnded()) {
          assertThat(next).isEqualTo(stored);
        }
        history.add(next);
      }
    }
  }

  private static RestoreRecord running(int number) {
    return RestoreRecord.running(new UUID(0, number), 1, 0, false, Optional.of(REPLACED));
  }

  private static Event randomEvent(Random random) {
    String report = "report " + random.nextInt(2);
    return switch (random.nextInt(6)) {
      case 0 -> new ClusterCreated(report);
      case 1 -> new Completed(report);
      case 2 -> new Aborted(ERROR);
      case 3 -> new ClusterReady();
      case 4 -> new BrokersStaged();
      default -> new ClusterNotReady(ERROR, random.nextBoolean());
    };
  }

  private static String nameOf(Object stateOrEvent) {
    return stateOrEvent.getClass().getSimpleName();
  }
}
