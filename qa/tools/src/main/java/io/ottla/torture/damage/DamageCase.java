package io.ottla.torture.damage;

import io.ottla.testkit.Api;
import io.ottla.torture.damage.BaseDeployment.Variant;
import io.ottla.torture.run.Insistence;
import io.ottla.torture.run.Trees;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One start of the server on damaged files, and the judgement of its result. Immutable once {@link
 * DamagePlan} has made it.
 *
 * @param number the number in the name of the case's directory
 * @param mode the kind of case, which decides what may be expected
 * @param done the damages that were done
 */
record DamageCase(int number, DamagedPart mode, Variant base, List<Done> done) {
  private static final Duration HEAL_WITHIN = Duration.ofSeconds(60);
  private static final Duration REFUSE_WITHIN = Duration.ofSeconds(20);

  /** The part of the deployment that is damaged. */
  enum DamagedPart {
    /** One broker of three; the others have everything. */
    ONE,
    /** One broker of three, while another was stopped before the last writes. */
    LAGGING,
    /** Two brokers of three, with the same kinds of damage to the same files. */
    TWO,
    /** The files that all brokers of a process share. */
    PROCESS;

    String title() {
      return switch (this) {
        case ONE -> "one broker";
        case LAGGING -> "one broker, another lags";
        case TWO -> "two brokers";
        case PROCESS -> "shared";
      };
    }
  }

  /** A damage that was done. */
  record Done(DamageTarget target, Damage damage, String what) {
    @Override
    public String toString() {
      return target.path() + ": " + what;
    }
  }

  /** The result of a case. */
  sealed interface DamageResult {
    /**
     * Everything is there again. Every replica is whole, too, which is not checked for {@link
     * DamagedPart#TWO}.
     */
    record Healed(Duration time) implements DamageResult {}

    /** The server refuses with a clear message and has shown nothing wrong. */
    record Refused(String word) implements DamageResult {}

    /** The server has broken its promise, or does not heal. */
    record Failed(String what) implements DamageResult {}
  }

  /** Starts the server on the damaged copy and returns the result. */
  DamageResult judge(Workspace workspace) throws IOException, InterruptedException {
    Path directory = directory(workspace);
    try (DamagedServer server = DamagedServer.launch(directory, directory.resolve("data"))) {
      String notListening = server.await(server::notListening, HEAL_WITHIN);
      if (!notListening.isEmpty()) {
        return notStarted(server, notListening);
      }
      return mode == DamagedPart.TWO ? judgeTwo(server) : judgeOne(server);
    } catch (WrongException e) {
      return new DamageResult.Failed(e.getMessage());
    }
  }

  Path directory(Workspace workspace) {
    return workspace.resolve("case-" + number);
  }

  void remove(Workspace workspace) throws IOException {
    Trees.delete(directory(workspace));
  }

  /**
   * Judges a server that has not started. Only damage to a shared file may prevent a start, and the
   * server must name this file.
   */
  private DamageResult notStarted(DamagedServer server, String why) throws IOException {
    String printed = server.printed();
    if (mode == DamagedPart.PROCESS && server.hasEnded() && server.exitCode() == 1) {
      String name = done.getFirst().target().path().getFileName().toString();
      boolean named = printed.contains(name);
      return named
          ? new DamageResult.Refused("does not start, and names " + name)
          : new DamageResult.Failed(
              "does not start, and does not name " + name + ": " + tail(printed));
    }
    return new DamageResult.Failed("does not start: " + why + ": " + tail(printed));
  }

  private static String tail(String printed) {
    return printed.substring(Math.max(0, printed.length() - 600)).strip();
  }

  private DamageResult judgeOne(DamagedServer server) throws IOException, InterruptedException {
    String missing = server.await(server::notReady, HEAL_WITHIN);
    if (!missing.isEmpty()) {
      return new DamageResult.Failed("not ready: " + missing);
    }
    missing = server.await(() -> notRight(server.api()), HEAL_WITHIN);
    if (!missing.isEmpty()) {
      return new DamageResult.Failed(missing);
    }
    missing = server.await(server::notWhole, HEAL_WITHIN);
    if (!missing.isEmpty()) {
      return new DamageResult.Failed("not healed: " + missing);
    }
    Duration healed = server.age();
    String wrong = lastLook(server.api());
    return wrong.isEmpty() ? new DamageResult.Healed(healed) : new DamageResult.Failed(wrong);
  }

  /**
   * Returns the first refusal, which may pass, or an empty text. Throws a {@link WrongException}
   * for wrong content, which never becomes right.
   */
  private String notRight(Api api) throws IOException, InterruptedException {
    for (Expected.Shown shown : look(api)) {
      if (shown instanceof Expected.Shown.Wrong wrong) {
        throw new WrongException(wrong.what());
      }
      if (shown instanceof Expected.Shown.Refused refused) {
        return "refused: " + refused.word();
      }
    }
    return "";
  }

  private List<Expected.Shown> look(Api api) throws IOException, InterruptedException {
    List<Expected.Shown> shown = new ArrayList<>();
    for (var topic : BaseDeployment.TOPICS.entrySet()) {
      for (int partition = 0; partition < topic.getValue(); partition++) {
        shown.add(base.expected().show(api, topic.getKey(), partition));
      }
    }
    shown.add(base.expected().showCommits(api, BaseDeployment.GROUP, BaseDeployment.GROUP_TOPIC));
    return shown;
  }

  /**
   * Checks after healing that everything is still right and that every partition can be written.
   * Returns what is wrong; empty if nothing is.
   */
  private String lastLook(Api api) throws IOException, InterruptedException {
    String wrong = notRight(api);
    for (var topic : BaseDeployment.TOPICS.entrySet()) {
      for (int partition = 0; wrong.isEmpty() && partition < topic.getValue(); partition++) {
        var event =
            Api.object()
                .put("topic", topic.getKey())
                .put("partition", partition)
                .put("value", "after");
        Api.Reply reply = Insistence.post(api, "/events", event);
        long expected = base.expected().events().get(topic.getKey()).get(partition).size();
        if (reply.status() != 201) {
          wrong = topic.getKey() + "-" + partition + " cannot be written: " + reply;
        } else if (reply.body().path("offset").asLong() < expected) {
          wrong = topic.getKey() + "-" + partition + " gives an offset again: " + reply;
        }
      }
    }
    return wrong;
  }

  private DamageResult judgeTwo(DamagedServer server) throws IOException, InterruptedException {
    String notReady = server.await(server::notReady, REFUSE_WITHIN);
    String refused = notReady.isEmpty() ? "" : "not ready: " + notReady;
    for (Expected.Shown shown : look(server.api())) {
      switch (shown) {
        case Expected.Shown.Wrong wrong -> {
          return new DamageResult.Failed((notReady.isEmpty() ? "ready, and " : "") + wrong.what());
        }
        case Expected.Shown.Refused word -> refused = word.word();
        case Expected.Shown.Right _ -> {}
      }
    }
    return refused.isEmpty()
        ? new DamageResult.Healed(server.age())
        : new DamageResult.Refused(refused);
  }

  /** The failure of a server that has shown something wrong, which waiting does not make right. */
  private static final class WrongException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WrongException(String what) {
      super(what);
    }
  }
}
