package io.ottla.service.search;

import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Searches several partitions at once, from the newest events to the oldest. The next event is
 * taken, or the next piece searched, in the partition whose events are the newest. One owner; used
 * once.
 */
final class TopicSearch {
  /** The size of an answer's events; a single one may exceed it. */
  private static final long MOST_BYTES = 1024 * 1024;

  /** The size of the events that partitions hold until their turn. */
  private static final long MOST_HELD_BYTES = 8 * MOST_BYTES;

  /** The number of damaged places after which an answer is given. */
  private static final int MOST_DAMAGED = 1_000;

  private static final Comparator<PartitionSearch> NEWEST_FIRST =
      Comparator.comparingLong(PartitionSearch::newestMs)
          .reversed()
          .thenComparingInt(PartitionSearch::partition);

  private final List<PartitionSearch> partitions;
  private final int maxEvents;
  private final long mostNanos;

  /** The partitions with something left to take or search. */
  private final PriorityQueue<PartitionSearch> open = new PriorityQueue<>(NEWEST_FIRST);

  private final List<FoundEvent> events = new ArrayList<>();
  private final List<DamagedOffsets> damaged = new ArrayList<>();
  private long eventBytes;
  private boolean isFull;

  /**
   * @param mostNanos the time after which no further piece is begun
   */
  TopicSearch(List<PartitionSearch> partitions, int maxEvents, long mostNanos) {
    this.mostNanos = mostNanos;
    this.partitions = partitions;
    this.maxEvents = maxEvents;
    partitions.forEach(this::addIfOpen);
  }

  private void addIfOpen(PartitionSearch partition) {
    if (!partition.isDone()) {
      open.add(partition);
    }
  }

  /** Returns the events that were found, the newest first. */
  List<FoundEvent> events() {
    return events;
  }

  /** Returns the size of the events' keys, values and headers. */
  long eventBytes() {
    return eventBytes;
  }

  /** Returns the damage that was met. */
  List<DamagedOffsets> damaged() {
    return damaged;
  }

  /** Returns the number of offsets that were searched, and whose events were taken. */
  long searched() {
    return partitions.stream().mapToLong(PartitionSearch::searched).sum();
  }

  /** Returns the number of offsets that are still to be searched. */
  long remaining() {
    return partitions.stream().mapToLong(PartitionSearch::remaining).sum();
  }

  /**
   * Searches until there are enough events, everything is searched, or the time is over. At least
   * one piece is searched.
   *
   * @throws IOException if a replica cannot answer now; what was found until then is kept
   */
  void run() throws IOException {
    long startNanos = System.nanoTime();
    takeNewest();
    do {
      searchNewest();
      takeNewest();
    } while (!isFull
        && !open.isEmpty()
        && damaged.size() < MOST_DAMAGED
        && System.nanoTime() - startNanos < mostNanos);
    if (searched() == 0) {
      takeHeld();
    }
  }

  /** Takes events as long as no partition that is still to be searched may have newer ones. */
  private void takeNewest() {
    while (!isFull && !open.isEmpty() && open.element().hasEvent()) {
      PartitionSearch newest = open.remove();
      StoredRecord event = newest.event();
      long sizeBytes = RecordCollector.sizeBytes(event);
      if (events.isEmpty() || eventBytes + sizeBytes <= MOST_BYTES) {
        newest.takeEvent();
        events.add(new FoundEvent(newest.partition(), event));
        eventBytes += sizeBytes;
        isFull = events.size() >= maxEvents;
      } else {
        isFull = true;
      }
      addIfOpen(newest);
    }
  }

  /**
   * Takes the events that are held, although there may be newer ones. Without this, a search of so
   * many partitions that the time is too short for one piece of each would never advance.
   */
  private void takeHeld() {
    takeNewest();
    while (!isFull && !open.isEmpty()) {
      open.remove();
      takeNewest();
    }
  }

  private void searchNewest() throws IOException {
    if (open.isEmpty()) {
      return;
    }
    PartitionSearch newest = open.remove();
    damaged.addAll(newest.searchPiece(maxEvents - events.size(), MOST_BYTES));
    addIfOpen(newest);
    makeRoom();
    giveWay();
  }

  /** Forgets the oldest of the events that are held if they take too much memory. */
  private void makeRoom() {
    long heldBytes = 0;
    for (PartitionSearch partition : open) {
      heldBytes += partition.heldBytes();
    }
    while (heldBytes > MOST_HELD_BYTES) {
      PartitionSearch oldest =
          open.stream().filter(PartitionSearch::hasEvent).max(NEWEST_FIRST).orElseThrow();
      heldBytes -= oldest.heldBytes();
      open.remove(oldest);
      oldest.forget();
      open.add(oldest);
    }
  }

  /** Lets other requests run, as a virtual thread keeps its processor until it waits. */
  @SuppressWarnings("ThreadPriorityCheck")
  private static void giveWay() {
    if (Thread.currentThread().isVirtual()) {
      Thread.yield();
    }
  }
}
