package io.ottla.cli.consume;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionProgress;
import io.ottla.client.consumer.GroupPage;
import io.ottla.client.consumer.JsonEvent;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Consumes and prints events as a member of a consumer group. Commits the offsets of printed events
 * before each poll and on exit. Not thread-safe, except for {@link #stop}.
 */
final class GroupConsumeLoop {
  private final OttlaReader reader;
  private final OttlaAdmin admin;
  private final ReadRequest request;
  private final Retrier retrier;
  private final Printer printer;
  private final Console console;
  private final Map<TopicPartition, Long> uncommittedOffsets = new LinkedHashMap<>();
  private boolean allCommitted = true;
  private int emptyPolls;
  private boolean printedAll = true;
  private @Nullable GroupPage lastPage;
  private volatile boolean stopped;

  GroupConsumeLoop(
      OttlaReader reader,
      OttlaAdmin admin,
      ReadRequest request,
      Retrier retrier,
      Printer printer,
      Console console) {
    this.reader = reader;
    this.admin = admin;
    this.request = request;
    this.retrier = retrier;
    this.printer = printer;
    this.console = console;
  }

  /**
   * Joins the group, consumes, commits and leaves. Consuming ends when {@link #stop} is called, the
   * printer's event limit is reached, or all assigned partitions have reached their end offsets.
   *
   * @param from start position if the group has no committed offset
   * @param endOffsets exclusive end offset by partition; null to keep waiting for new events
   * @return whether the offsets of all printed events were committed
   */
  boolean run(String group, String from, @Nullable Map<Integer, Long> endOffsets)
      throws InterruptedException {
    lastPage = retrier.call(() -> reader.join(request, group, from));
    try {
      while (print(lastPage, endOffsets)
          || endOffsets == null
          || hasRemainingEvents(group, endOffsets)) {
        commit();
        if (printer.isDone() || stopped) {
          break;
        }
        String cursor = lastPage.cursor();
        lastPage = retrier.call(() -> reader.poll(request, lastPage()));
        boolean isEmpty = lastPage.events().isEmpty();
        emptyPolls = isEmpty && !lastPage.scanLimitReached() ? emptyPolls + 1 : 0;
        if (endOffsets == null
            && isEmpty
            && (emptyPolls == 1 || !Objects.equals(cursor, lastPage.cursor()))) {
          skipGaps(assignedProgress(group));
        }
      }
    } finally {
      commit();
      leave();
    }
    return allCommitted;
  }

  /** Returns the last poll response. Valid only after joining the group. */
  private GroupPage lastPage() {
    return Objects.requireNonNull(lastPage, "not joined");
  }

  /** Signals {@link #run} to return. Does not wait for it. */
  void stop() {
    stopped = true;
    retrier.cancel();
  }

  /** Prints the events below the end offsets, and returns whether any were printed. */
  private boolean print(GroupPage page, @Nullable Map<Integer, Long> endOffsets) {
    printer.reportFilterErrors(page);
    Map<TopicPartition, Long> nextOffsets = new LinkedHashMap<>();
    for (JsonEvent event : page.events()) {
      int partition = event.record().partition();
      long offset = event.record().offset();
      boolean inRange =
          endOffsets == null || offset < endOffsets.getOrDefault(partition, Long.MAX_VALUE);
      if (inRange && !printer.isDone()) {
        printer.print(event);
        nextOffsets.put(new TopicPartition(request.topic(), partition), offset + 1);
      } else {
        printedAll = false;
      }
    }
    printer.flush();
    // Offsets may be committed only after the output is flushed.
    uncommittedOffsets.putAll(nextOffsets);
    return !nextOffsets.isEmpty();
  }

  /**
   * Returns whether an assigned partition has not yet reached its end offset. The last poll is not
   * conclusive: it may have been filled with events past the end offsets of other partitions, and
   * it omits leaderless partitions.
   */
  private boolean hasRemainingEvents(String group, Map<Integer, Long> endOffsets)
      throws InterruptedException {
    List<PartitionProgress> assigned = assignedProgress(group);
    skipGaps(assigned);
    List<PartitionProgress> unfinished =
        assigned.stream()
            .filter(
                progress ->
                    isBeforeEnd(progress, endOffsets.getOrDefault(progress.partition(), 0L)))
            .toList();
    for (PartitionProgress progress : unfinished) {
      if (hasOpenTransaction(progress) && lastPage().events().isEmpty()) {
        printer.reportOpenTransaction(progress.partition());
        emptyPolls = 0;
      }
    }
    boolean hasRemaining = !unfinished.isEmpty();
    if (hasRemaining && emptyPolls > PartitionSource.MAX_EMPTY_RESPONSES) {
      throw CommandFailure.failed(
          "a partition has unread events but polls return none; it may have no leader, or a"
              + " transaction may have a pending offset commit for it");
    }
    return hasRemaining;
  }

  /**
   * Returns whether the partition has unread events below the end offset. A leaderless partition
   * may have no position yet, so zero lag also counts as finished, unless a transaction is open.
   */
  private static boolean isBeforeEnd(PartitionProgress progress, long endOffset) {
    return Objects.requireNonNullElse(progress.position(), 0L) < endOffset
        && (!Objects.equals(progress.lag(), 0L) || hasOpenTransaction(progress));
  }

  private static boolean hasOpenTransaction(PartitionProgress progress) {
    return !Objects.equals(progress.lastStableOffset(), progress.endOffset());
  }

  private List<PartitionProgress> assignedProgress(String group) throws InterruptedException {
    return retrier.call(() -> admin.describeGroup(request.cluster(), group)).partitions().stream()
        .filter(progress -> progress.topic().equals(request.topic()))
        .filter(progress -> Objects.equals(progress.consumerId(), lastPage().consumerId()))
        .toList();
  }

  /**
   * Adds the aborted, compacted or filtered offsets after the last printed event to the next
   * commit, so that they do not remain as lag. Does nothing if a delivered event was not printed.
   */
  private void skipGaps(List<PartitionProgress> assigned) {
    for (PartitionProgress progress : assigned) {
      Long position = progress.position();
      if (printedAll
          && position != null
          && Objects.requireNonNullElse(progress.lag(), 0L) > 0
          && position > Objects.requireNonNullElse(progress.committed(), 0L)) {
        uncommittedOffsets.put(new TopicPartition(request.topic(), progress.partition()), position);
      }
    }
  }

  private void commit() throws InterruptedException {
    if (uncommittedOffsets.isEmpty()) {
      return;
    }
    try {
      retrier.call(() -> admin.commitOffsets(lastPage().consumerId(), uncommittedOffsets));
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned") || uncommittedOffsets.size() == 1) {
        reportCommitFailure(e);
      } else {
        commitIndividually();
      }
    }
    uncommittedOffsets.clear();
  }

  /**
   * Commits each partition separately, so that partitions reassigned to another member do not fail
   * the commit for the rest.
   */
  private void commitIndividually() {
    uncommittedOffsets.forEach(
        (partition, offset) -> {
          try {
            admin.commitOffsets(lastPage().consumerId(), Map.of(partition, offset));
          } catch (OttlaException e) {
            reportCommitFailure(e);
          }
        });
  }

  private void reportCommitFailure(OttlaException e) {
    allCommitted = false;
    console.printMessage("ottla: offset commit failed: " + e.getMessage() + " (" + e.code() + ")");
  }

  private void leave() {
    try {
      reader.leave(lastPage().consumerId());
    } catch (OttlaException e) {
      console.printMessage(
          "ottla: failed to leave the group: " + e.getMessage() + " (" + e.code() + ")");
    }
  }
}
