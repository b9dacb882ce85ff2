package io.ottla.server;

import java.util.Optional;
import java.util.concurrent.Callable;

/** The hostile clients of one route or API, for {@link AvailabilityTest}. */
public interface Attack {
  /** The topic that attackers may use. Their groups and transactional ids start with its name. */
  String TOPIC = "mine";

  /** Whether the server has the smallest {@code memory} instead of the default heap. */
  boolean IS_SMALL = Boolean.getBoolean("ottla.small");

  /**
   * The server to attack.
   *
   * @param token the attacker's token, or empty if it has none
   * @param adminToken a token for preparations that the attacker may not make itself
   * @param clients how many connections send each kind of request at once
   */
  record Target(
      int httpPort, int kafkaPort, Optional<String> token, String adminToken, int clients) {}

  /** Returns the name of the route or API. */
  String name();

  /** Returns the weakest permissions that may call it, or empty if it needs no credentials. */
  Optional<String> permissions();

  /**
   * Runs the attack, and closes its connections.
   *
   * @param victim is called when all clients have started, and again when only stalled ones remain
   */
  void run(Target target, Callable<?> victim) throws Exception;
}
