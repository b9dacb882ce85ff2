package io.ottla.torture.nodes;

import io.ottla.driver.Api;
import io.ottla.torture.nodes.ScheduleChecker.Event;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Runs schedules during the faults of {@link NodeFaults}. Schedules are due only at whole minutes,
 * so all clocks are stepped to the end of a minute before each fault. Confined to the fault
 * injection thread.
 */
public final class Schedules {
  private static final String TOPIC = "scheduled";
  private static final int PARTITIONS = 3;
  private static final int SCHEDULES = 120;
  private static final List<Integer> PERIOD_MINUTES = List.of(1, 1, 2, 5);

  /**
   * The steps of the clocks, in turn, as minutes after the current one begins. 1 skips no time, 4
   * and 8 make schedules miss times, and -1 repeats times that have been published.
   */
  private static final List<Integer> STEP_MINUTES = List.of(1, 4, 1, -1, 8, 1);

  /** The time from a step to the next minute, in which the nodes learn of each other's clocks. */
  private static final Duration LEAD = Duration.ofSeconds(2);

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Run run;
  private final NodeFaults faults;
  private final List<ScheduleChecker> checkers = new ArrayList<>();
  private Instant latestClock = Instant.MIN;
  private int steps;

  private Schedules(Run run, NodeFaults faults) {
    this.run = run;
    this.faults = faults;
  }

  /** Creates the schedules and their topic through a node that is ready. */
  public static Schedules create(Run run, NodeFaults faults, NodeUnderTest node)
      throws IOException, InterruptedException {
    var schedules = new Schedules(run, faults);
    try (Api api = new Api(node.url())) {
      RetryingRequests.post(
              api, "/topic", Api.object().put("name", TOPIC).put("partitions", PARTITIONS))
          .expect(201);
      for (int i = 0; i < SCHEDULES; i++) {
        schedules.add(api, "schedule-" + i, PERIOD_MINUTES.get(i % PERIOD_MINUTES.size()));
      }
    }
    return schedules;
  }

  private void add(Api api, String name, int periodMinutes)
      throws IOException, InterruptedException {
    JsonNode definition =
        Api.object()
            .put("name", name)
            .put("cron", "*/" + periodMinutes + " * * * *")
            .put("topic", TOPIC)
            .put("key", name)
            .put("value", 0);
    Instant requestedAt = readClock();
    Api.Reply reply = RetryingRequests.post(api, "/schedule", definition);
    reply.expect(reply.status() == 200 ? 200 : 201);
    checkers.add(
        new ScheduleChecker(name, Duration.ofMinutes(periodMinutes), requestedAt, readClock()));
  }

  /**
   * Steps all clocks, and blocks until a random moment around the start of the next minute, when
   * the schedules are being published.
   */
  public void approachNextTime(NodeUnderTest node) throws IOException, InterruptedException {
    Instant now = readClock();
    int minutes = STEP_MINUTES.get(steps++ % STEP_MINUTES.size());
    Instant nextTime = now.truncatedTo(ChronoUnit.MINUTES).plus(Duration.ofMinutes(minutes));
    faults.stepAllClocks(Duration.between(now, nextTime.minus(LEAD)));
    Thread.sleep(LEAD.dividedBy(2));
    changeOne(node);
    Instant faultTime = nextTime.plusMillis(run.random().nextInt(-300, 200));
    Thread.sleep(Duration.between(readClock(), faultTime));
  }

  /**
   * Changes the value of a schedule, which must neither repeat nor lose a time. It also makes the
   * server read its clock, which it otherwise does only once a minute. It may be rejected.
   */
  private void changeOne(NodeUnderTest node) throws IOException, InterruptedException {
    String name = checkers.get(run.random().nextInt(SCHEDULES)).name();
    try (Api api = new Api(node.url())) {
      var _ = api.patch("/schedule/" + name, Api.object().put("value", steps));
    }
  }

  private Instant readClock() {
    Instant now = faults.majorityClock();
    latestClock = Collections.max(List.of(latestClock, now));
    return now;
  }

  /** Waits until the schedules have caught up, checks all their events, and prints the counts. */
  public void verify(NodeUnderTest node) throws IOException, InterruptedException {
    Instant dueUntil = readClock();
    long deadlineNanos = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
    Map<String, List<Event>> events = readEvents(node);
    while (!haveCaughtUp(events, dueUntil) && System.nanoTime() - deadlineNanos < 0) {
      Thread.sleep(POLL_INTERVAL);
      events = readEvents(node);
    }
    readClock();
    for (ScheduleChecker checker : checkers) {
      checker.verify(eventsOf(checker, events), dueUntil, latestClock, run.findings());
    }
    List<Event> all = events.values().stream().flatMap(List::stream).toList();
    Run.print(
        "%d schedules, %d steps of all clocks: %,d times with an event, %,d counted as missed",
        SCHEDULES, steps, all.size(), all.stream().mapToLong(Event::missed).sum());
  }

  private boolean haveCaughtUp(Map<String, List<Event>> events, Instant now) {
    return checkers.stream().allMatch(each -> each.hasCaughtUp(eventsOf(each, events), now));
  }

  private static List<Event> eventsOf(ScheduleChecker checker, Map<String, List<Event>> events) {
    return events.getOrDefault(checker.name(), List.of());
  }

  /** Returns all events of the topic, by the name of their schedule. */
  private static Map<String, List<Event>> readEvents(NodeUnderTest node)
      throws IOException, InterruptedException {
    Map<String, List<Event>> events = new HashMap<>();
    try (Api api = new Api(node.url())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        long offset = 0;
        JsonNode page;
        do {
          String path =
              "/events?topic=%s&partition=%d&offset=%d".formatted(TOPIC, partition, offset);
          page = RetryingRequests.get(api, path).expect(200);
          for (JsonNode event : page.required("events")) {
            JsonNode headers = event.required("headers");
            events
                .computeIfAbsent(
                    headers.required("ottla-schedule").asString(), _ -> new ArrayList<>())
                .add(
                    new Event(
                        Instant.parse(headers.required("ottla-scheduled-at").asString()),
                        Long.parseLong(headers.required("ottla-missed").asString())));
          }
          offset = page.required("next_offset").asLong();
        } while (!page.required("events").isEmpty());
      }
    }
    return events;
  }
}
