package io.ottla.torture.hostile;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * All kinds of hostile clients at once, each on threads of its own, during an attack. One owner,
 * the attacker.
 */
public final class HostileClients {
  private static final int THREADS_EACH = 2;
  private static final long RECONNECT_NANOS = 20_000_000;

  private final List<Abuse> abuses = new ArrayList<>();
  private final Map<String, LongAdder> taken = new TreeMap<>();
  private final InetSocketAddress server;
  private final String topic;
  private final Answers answers;
  private final SplittableRandom random;

  /**
   * @param topic the topic that the clients read and write; nobody else uses it
   * @param findings gets the answers that show a failure of the server
   * @param random the source of every choice
   */
  public HostileClients(
      InetSocketAddress server, String topic, Findings findings, SplittableRandom random) {
    this.server = server;
    this.topic = topic;
    this.answers = new Answers(findings);
    this.random = random;
    abuses.addAll(BadBodies.all());
    abuses.addAll(BadGrammar.all());
    abuses.addAll(Stallers.all());
    abuses.addAll(StateMakers.all());
    abuses.forEach(abuse -> taken.put(abuse.title(), new LongAdder()));
  }

  /**
   * Starts all clients. They stop when the returned attack is closed.
   *
   * @param token what the clients show to be let in
   * @param rest the pause of each client after each action
   */
  public Attack begin(String token, Duration rest) {
    Attack attack = new Attack();
    Victim victim = new Victim(server, token, topic, answers, attack.over::get);
    for (Abuse abuse : abuses) {
      for (int i = 0; i < THREADS_EACH; i++) {
        SplittableRandom own = random.split();
        attack.threads.add(Thread.startVirtualThread(() -> repeat(abuse, victim, rest, own)));
      }
    }
    return attack;
  }

  private void repeat(Abuse abuse, Victim victim, Duration rest, SplittableRandom own) {
    while (!victim.isOver().getAsBoolean()) {
      try {
        abuse.step().take(victim, abuse.title(), own);
        taken.get(abuse.title()).increment();
      } catch (IOException e) {
        // The server, or this process, has no connection left at the moment.
        LockSupport.parkNanos(RECONNECT_NANOS);
      }
      LockSupport.parkNanos(rest.toNanos());
    }
  }

  /** Returns the number of completed actions of each kind of client, by title. */
  public Map<String, Long> counts() {
    Map<String, Long> counts = new TreeMap<>();
    taken.forEach((title, count) -> counts.put(title, count.sum()));
    return counts;
  }

  /** Returns the number of answers by status and code. */
  public Map<String, Integer> answers() {
    return answers.counts();
  }

  /** An attack that is under way. One owner. */
  public static final class Attack implements AutoCloseable {
    private final AtomicBoolean over = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();

    private Attack() {}

    /** Ends the attack and waits until every client has stopped. */
    @Override
    public void close() {
      over.set(true);
      for (Thread thread : threads) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
    }
  }
}
