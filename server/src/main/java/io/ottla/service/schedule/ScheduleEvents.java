package io.ottla.service.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Builds the events of schedules, and checks their destinations. Stateless. */
final class ScheduleEvents {
  private ScheduleEvents() {}

  static Event eventOf(Schedule schedule, Occurrence occurrence) {
    List<Header> headers = new ArrayList<>();
    schedule.headers().forEach((name, text) -> headers.add(header(name, text)));
    headers.add(header("ottla-schedule", schedule.name()));
    headers.add(header("ottla-scheduled-at", Instant.ofEpochMilli(occurrence.timeMs()).toString()));
    headers.add(header("ottla-missed", Long.toString(occurrence.missed())));
    return new Event(
        null,
        schedule.key().map(ScheduleEvents::utf8).orElse(null),
        schedule.value().map(ScheduleEvents::utf8).orElse(null),
        headers,
        Event.NO_TIMESTAMP);
  }

  /** Returns an event that is at least as large as any that the schedule will publish. */
  static Event largestEventOf(Schedule schedule) {
    return eventOf(schedule, new Occurrence(schedule.id(), /* timeMs= */ 1, Integer.MAX_VALUE));
  }

  private static Header header(String name, String value) {
    return new Header(name, value.getBytes(UTF_8));
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }

  /** Returns the schedule's topic, or fails with {@code TOPIC_NOT_FOUND}. */
  static Topic topicOf(ClusterView view, Schedule schedule) {
    return view.topic(schedule.topic())
        .orElseThrow(() ->
            ServiceError.of(
                    ErrorCode.TOPIC_NOT_FOUND,
                    "topic " + ServiceError.abbreviate(schedule.topic()) + " does not exist")
                .inField("topic")
                .exception());
  }

  /** Rejects a data group that has no leader or no disk space. Never blocks. */
  static void requireWritable(DataGroup group) {
    Optional<String> diskFullReason = group.diskFullReason();
    if (diskFullReason.isPresent()) {
      throw ServiceError.diskFull(diskFullReason.get()).exception();
    }
    if (group.leader().isEmpty()) {
      throw DataGroup.noLeader(group.number());
    }
  }
}
