package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A model of two servers that write one backup, with failovers, clones, restores, offloading and
 * garbage collection. Any step can be delayed indefinitely. It shows that the rules of decision 93
 * are sufficient, and that none is redundant. {@link BackupCoordinatorTest} tests their
 * implementation.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>Each restore point from the low-water mark on has all its objects, including the offloaded
 *       ones, and replays to the log of the server that wrote it.
 *   <li>A writer considers a restore point committed only if it was the newest when it was created.
 *   <li>No server from before a restore continues the backup after it.
 * </ol>
 */
@Tag("merge")
class BackupModelTest {
  private static final int SEEDS = 2_000;
  private static final int STEPS = 250;

  enum Rule {
    CREATE_RESTORE_POINT_ONLY_IF_ABSENT,
    UPLOAD_BEFORE_RESTORE_POINT,
    CONTINUE_ONLY_KNOWN_WRITER,
    CONTINUE_ONLY_OWN_HISTORY,
    KEEP_FIRST_RESTORE_POINTS,
    CONFIRM_FIRST_RESTORE_POINT,
    COMMIT_MARK_BEFORE_DELETING,
    KEEP_GENERATIONS_FROM_MARK,
    KEEP_OBJECTS_OF_RETAINED_RESTORE_POINTS,
    STOP_AT_UNREADABLE_RESTORE_POINT,
    DISCARD_UPLOADS_BELOW_MARK,
    RESTORE_ONLY_FROM_MARK,
    OFFLOAD_ONLY_COMMITTED_OBJECTS,
    SEGMENT_KEEPS_ITS_OBJECT
  }

  @Test
  void invariantsHoldWithAllRules() {
    assertThat(findViolation(EnumSet.allOf(Rule.class))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void invariantIsViolatedWithout(Rule rule) {
    assertThat(findViolation(EnumSet.complementOf(EnumSet.of(rule)))).isPresent();
  }

  private static Optional<String> findViolation(Set<Rule> rules) {
    for (int seed = 0; seed < SEEDS; seed++) {
      Model model = new Model(rules, new SplittableRandom(seed));
      for (int step = 0; step < STEPS; step++) {
        model.step();
        if (model.violation != null) {
          return Optional.of("seed " + seed + ", step " + step + ": " + model.violation);
        }
      }
    }
    return Optional.empty();
  }

  private record Blob(int id, int generation) {}

  /** A snapshot. Each entry of the log is a closed segment. */
  private record Base(List<Integer> log, Blob checkpoint, Map<Integer, Blob> segments) {}

  /**
   * The contents of a restore point.
   *
   * @param offloaded the objects that the replayed state names, which a collection cannot see
   */
  private record Cut(
      Base base, List<Blob> wal, List<Integer> replayed, Map<Integer, Blob> offloaded) {
    List<Blob> references() {
      List<Blob> references = new ArrayList<>(wal);
      references.add(base.checkpoint());
      references.addAll(base.segments().values());
      return references;
    }
  }

  /** A restore point. {@code restores} counts the restores in its writer's past. */
  private record Point(int number, int writer, boolean isFirst, int mark, int restores, Cut cut) {}

  private static final class Server {
    final List<Integer> log;
    final Map<Integer, Blob> offloaded;
    final Set<Integer> knownWriters;
    final int restores;
    int writer;

    // Each is null if there is none.
    Point last;
    Point inFlight;
    Base upload;
    Map.Entry<Integer, Blob> proposedOffload;

    Server(
        List<Integer> log, Map<Integer, Blob> offloaded, Set<Integer> knownWriters, int restores) {
      this.log = new ArrayList<>(log);
      this.offloaded = new HashMap<>(offloaded);
      this.knownWriters = new HashSet<>(knownWriters);
      this.restores = restores;
    }
  }

  private static final class Model {
    private final Set<Rule> rules;
    private final SplittableRandom random;
    private final NavigableMap<Integer, Point> restorePoints = new TreeMap<>();
    private final Set<Blob> objects = new LinkedHashSet<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private final Server[] servers = new Server[2];

    /** The server that runs while the other is paused. */
    private int running;

    private int lastId;
    private String violation;

    Model(Set<Rule> rules, SplittableRandom random) {
      this.rules = rules;
      this.random = random;
      var base = new Base(List.of(), upload(0), Map.of());
      restorePoints.put(
          1, new Point(1, 0, true, 1, 0, new Cut(base, List.of(), List.of(), Map.of())));
      Arrays.setAll(servers, _ -> new Server(List.of(), Map.of(), Set.of(0), 0));
    }

    void step() {
      Server server = servers[running];
      switch (random.nextInt(40)) {
        case 0 -> running = 1 - running;
        case 1 -> disrupt(server);
        case 2, 3 -> server.log.add(++lastId);
        case 4, 5, 6, 7, 8 -> deliverOne();
        default -> {
          if (server.last == null) {
            register(server);
          } else {
            work(server);
          }
        }
      }
    }

    private void disrupt(Server server) {
      switch (random.nextInt(3)) {
        case 0 -> failOver(server);
        case 1 ->
            servers[1 - running] =
                new Server(server.log, server.offloaded, server.knownWriters, server.restores);
        default -> beginRestore();
      }
    }

    private void work(Server server) {
      switch (random.nextInt(8)) {
        case 0 -> uploadSnapshot(server);
        case 1 -> offload(server);
        case 2 -> collect(server);
        default -> {
          if (server.inFlight == null) {
            prepareRestorePoint(server);
          } else {
            commitRestorePoint(server);
          }
        }
      }
    }

    private void deliverOne() {
      if (!delayed.isEmpty()) {
        delayed.remove(random.nextInt(delayed.size())).run();
        checkRetainedPoints();
      }
    }

    private Point newest() {
      return restorePoints.lastEntry().getValue();
    }

    /** Returns whether a step may proceed: its condition holds, or its rule has been removed. */
    private boolean passes(Rule rule, boolean condition) {
      return condition || !rules.contains(rule);
    }

    private void check(boolean invariant, String otherwise) {
      if (!invariant) {
        violation = otherwise;
      }
    }

    private Blob upload(int generation) {
      Blob blob = new Blob(++lastId, generation);
      if (passes(Rule.UPLOAD_BEFORE_RESTORE_POINT, false) && generation > 0) {
        delayed.add(() -> objects.add(blob));
      } else {
        objects.add(blob);
      }
      return blob;
    }

    private void register(Server server) {
      if (passes(Rule.CONTINUE_ONLY_KNOWN_WRITER, server.knownWriters.contains(newest().writer()))
          && passes(
              Rule.CONTINUE_ONLY_OWN_HISTORY,
              Collections.indexOfSubList(server.log, newest().cut().replayed()) == 0)) {
        server.writer = ++lastId;
        server.knownWriters.add(server.writer);
        server.last = newest();
      } else if (random.nextInt(4) == 0) {
        running = 1 - running;
      }
    }

    private void failOver(Server server) {
      Point inFlight = server.inFlight;
      if (inFlight != null) {
        delayed.add(() -> create(inFlight));
      }
      server.last = null;
      server.inFlight = null;
      server.upload = null;
    }

    private void uploadSnapshot(Server server) {
      if (server.inFlight != null) {
        return;
      }
      Map<Integer, Blob> segments = new TreeMap<>();
      if (rules.contains(Rule.SEGMENT_KEEPS_ITS_OBJECT)) {
        segments.putAll(server.last.cut().base().segments());
      }
      segments.putAll(server.offloaded);
      server.log.forEach(
          segment -> segments.computeIfAbsent(segment, _ -> upload(server.last.number())));
      server.upload = new Base(List.copyOf(server.log), upload(server.last.number()), segments);
    }

    private void offload(Server server) {
      if (server.proposedOffload != null) {
        server.offloaded.putIfAbsent(
            server.proposedOffload.getKey(), server.proposedOffload.getValue());
        server.proposedOffload = null;
      } else if (server.last.writer() == server.writer) {
        Base source =
            server.upload == null || rules.contains(Rule.OFFLOAD_ONLY_COMMITTED_OBJECTS)
                ? server.last.cut().base()
                : server.upload;
        server.proposedOffload =
            source.segments().entrySet().stream()
                .filter(segment -> !server.offloaded.containsKey(segment.getKey()))
                .findFirst()
                .orElse(null);
      }
    }

    private void prepareRestorePoint(Server server) {
      Point last = server.last;
      Base base = last.cut().base();
      List<Blob> wal = new ArrayList<>(last.cut().wal());
      List<Integer> replayed = new ArrayList<>(last.cut().replayed());
      if (server.upload != null && random.nextBoolean()) {
        if (passes(
            Rule.DISCARD_UPLOADS_BELOW_MARK,
            server.upload.checkpoint().generation() >= last.mark())) {
          base = server.upload;
          wal.clear();
          replayed = new ArrayList<>(base.log());
        }
        server.upload = null;
      }
      wal.add(upload(last.number()));
      replayed.addAll(server.log.stream().skip(replayed.size()).toList());
      check(replayed.equals(server.log), "a restore point mixes two histories");
      boolean isFirst = last.writer() != server.writer;
      int mark = isFirst ? last.mark() : Math.max(last.mark(), last.number() - random.nextInt(4));
      server.inFlight =
          new Point(
              last.number() + 1,
              server.writer,
              isFirst,
              mark,
              server.restores,
              new Cut(base, wal, replayed, Map.copyOf(server.offloaded)));
    }

    private void commitRestorePoint(Server server) {
      Point point = server.inFlight;
      server.inFlight = null;
      if (create(point)) {
        server.last = point;
      } else {
        failOver(server);
      }
      checkRetainedPoints();
    }

    /** Returns whether the writer considers the restore point committed. */
    private boolean create(Point point) {
      Point previous = newest();
      if (!passes(
          Rule.CREATE_RESTORE_POINT_ONLY_IF_ABSENT, !restorePoints.containsKey(point.number()))) {
        return false;
      }
      restorePoints.put(point.number(), point);
      if (point.isFirst()
          && !passes(Rule.CONFIRM_FIRST_RESTORE_POINT, newest().number() == point.number())) {
        return false;
      }
      check(point.number() == previous.number() + 1, "two writers have committed the same number");
      check(point.restores() >= previous.restores(), "an old server has continued after a restore");
      return true;
    }

    private void beginRestore() {
      Point newest = newest();
      Point chosen = restorePoints.get(newest.number() - random.nextInt(6));
      if (chosen == null
          || !passes(Rule.RESTORE_ONLY_FROM_MARK, chosen.number() >= newest.mark())) {
        return;
      }
      var takeOver =
          new Point(
              newest.number() + 1,
              ++lastId,
              true,
              newest.mark(),
              newest.restores() + 1,
              chosen.cut());
      delayed.add(() -> {
        if (create(takeOver)) {
          servers[1 - running] =
              new Server(
                  chosen.cut().replayed(),
                  chosen.cut().offloaded(),
                  Set.of(takeOver.writer()),
                  takeOver.restores());
        }
      });
    }

    private void collect(Server server) {
      Point last = server.last;
      if (last.writer() != server.writer || newest().mark() > last.mark()) {
        return;
      }
      int mark =
          server.inFlight == null || rules.contains(Rule.COMMIT_MARK_BEFORE_DELETING)
              ? last.mark()
              : server.inFlight.mark();
      int firstRead =
          rules.contains(Rule.KEEP_OBJECTS_OF_RETAINED_RESTORE_POINTS) ? mark : last.number();
      Set<Blob> garbage = new HashSet<>(objects);
      garbage.removeIf(blob -> !passes(Rule.KEEP_GENERATIONS_FROM_MARK, blob.generation() < mark));
      for (Point retained : restorePoints.subMap(firstRead, true, last.number(), true).values()) {
        boolean isReadable = random.nextInt(20) > 0;
        if (isReadable) {
          retained.cut().references().forEach(garbage::remove);
        } else if (rules.contains(Rule.STOP_AT_UNREADABLE_RESTORE_POINT)) {
          return;
        }
      }
      List<Integer> expired =
          restorePoints.headMap(mark).values().stream()
              .filter(point -> passes(Rule.KEEP_FIRST_RESTORE_POINTS, !point.isFirst()))
              .map(Point::number)
              .toList();
      delayed.add(() -> {
        objects.removeAll(garbage);
        expired.forEach(restorePoints::remove);
      });
    }

    private void checkRetainedPoints() {
      for (int number = newest().mark(); number <= newest().number(); number++) {
        Point point = restorePoints.get(number);
        check(
            point != null
                && objects.containsAll(point.cut().references())
                && objects.containsAll(point.cut().offloaded().values()),
            "a retained restore point has lost an object");
      }
    }
  }
}
