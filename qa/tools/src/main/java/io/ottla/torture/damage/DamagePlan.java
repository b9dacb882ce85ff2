package io.ottla.torture.damage;

import io.ottla.driver.DirectoryTrees;
import io.ottla.torture.damage.BaseDeployment.Variant;
import io.ottla.torture.damage.DamageCase.InjectedFault;
import io.ottla.torture.damage.DamageCase.Mode;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Generates damage cases, preferring the faults that have been injected least often. A case has up
 * to 14 independent faults: at most one for each group's journal, each group's checkpoints and each
 * partition. Not thread-safe.
 */
final class DamagePlan {
  private static final int BROKERS = 3;
  private static final int MAX_FAULTS_PER_CASE = 14;

  /**
   * One in this many cases may damage a broker-wide target. Such a fault is the only one in its
   * case.
   */
  private static final int EXCLUSIVE_ONE_IN = 4;

  private final Workspace workspace;
  private final BaseDeployment base;
  private final SplittableRandom random;
  private final Map<String, Integer> useCounts = new HashMap<>();
  private int caseCount;

  /** A candidate fault: a target and the kind of damage to apply. */
  private record Choice(DamageTarget target, Damage damage, int uses, int tieBreaker) {}

  DamagePlan(Workspace workspace, BaseDeployment base, SplittableRandom random) {
    this.workspace = workspace;
    this.base = base;
    this.random = random;
  }

  /** Creates the next case, including its damaged copy of the deployment. */
  DamageCase next() throws IOException {
    int roll = random.nextInt(20);
    if (roll < 2) {
      return createCase(Mode.SHARED_FILES, base.inSync(), List.of(0));
    }
    if (roll < 5) {
      int first = random.nextInt(BROKERS);
      int second = (first + 1 + random.nextInt(BROKERS - 1)) % BROKERS;
      return createCase(Mode.TWO_BROKERS, base.inSync(), List.of(first + 1, second + 1));
    }
    boolean lagging = roll < 12;
    Variant variant = lagging ? base.lagging() : base.inSync();
    int broker = 1 + random.nextInt(BROKERS);
    while (broker == variant.laggingBroker()) {
      broker = 1 + random.nextInt(BROKERS);
    }
    return createCase(lagging ? Mode.LAGGING : Mode.ONE_BROKER, variant, List.of(broker));
  }

  private DamageCase createCase(Mode mode, Variant variant, List<Integer> brokers)
      throws IOException {
    DamageCase damageCase = new DamageCase(caseCount++, mode, variant, new ArrayList<>());
    Path data = damageCase.directory(workspace).resolve("data");
    DirectoryTrees.copy(variant.data(), data);
    DamageTargets targets = new DamageTargets(data, BaseDeployment.CLUSTER);
    List<DamageTarget> candidates =
        mode == Mode.SHARED_FILES ? targets.ofProcess() : targets.ofBroker(brokers.getFirst());
    for (Choice choice : choose(mode, candidates)) {
      inject(damageCase, data, choice, brokers);
    }
    return damageCase;
  }

  /** Chooses the least used faults, breaking ties randomly. */
  private List<Choice> choose(Mode mode, List<DamageTarget> targets) {
    List<Choice> candidates = new ArrayList<>();
    for (DamageTarget target : targets) {
      for (Damage damage : Damage.values()) {
        if (!target.isDirectory() || damage.appliesToDirectories()) {
          int uses = useCounts.getOrDefault(key(mode, target, damage), 0);
          candidates.add(new Choice(target, damage, uses, random.nextInt()));
        }
      }
    }
    candidates.sort((a, b) ->
        a.uses() != b.uses()
            ? Integer.compare(a.uses(), b.uses())
            : Integer.compare(a.tieBreaker(), b.tieBreaker()));
    return selectIndependent(mode, candidates);
  }

  private List<Choice> selectIndependent(Mode mode, List<Choice> ordered) {
    boolean allowExclusive = mode == Mode.SHARED_FILES || random.nextInt(EXCLUSIVE_ONE_IN) == 0;
    List<Choice> chosen = new ArrayList<>();
    Set<String> scopes = new HashSet<>();
    Set<String> kinds = new HashSet<>();
    for (Choice choice : ordered) {
      DamageTarget target = choice.target();
      boolean exclusive = target.isShared();
      if (exclusive && !allowExclusive) {
        continue;
      }
      boolean duplicate = !kinds.add(key(mode, target, choice.damage()));
      if (duplicate || (exclusive && !chosen.isEmpty()) || !scopes.add(target.scope())) {
        continue;
      }
      chosen.add(choice);
      if (exclusive || chosen.size() == MAX_FAULTS_PER_CASE) {
        break;
      }
    }
    return chosen;
  }

  private static String key(Mode mode, DamageTarget target, Damage damage) {
    return mode + " " + target.kind() + " " + damage;
  }

  /**
   * Applies the damage to the same file on each of the brokers, skipping those that lack the file.
   */
  private void inject(DamageCase damageCase, Path data, Choice choice, List<Integer> brokers)
      throws IOException {
    useCounts.merge(key(damageCase.mode(), choice.target(), choice.damage()), 1, Integer::sum);
    for (int broker : brokers) {
      DamageTarget target = onBroker(choice.target(), brokers.getFirst(), broker);
      Path path = data.resolve(target.path());
      if (Files.exists(path)) {
        Optional<String> description =
            choice.damage().apply(path, base.staleCopy().resolve(target.path()), random);
        description.ifPresent(
            text -> damageCase.faults().add(new InjectedFault(target, choice.damage(), text)));
      }
    }
  }

  private static DamageTarget onBroker(DamageTarget target, int fromBroker, int toBroker) {
    String path = target.path().toString().replace("broker-" + fromBroker, "broker-" + toBroker);
    return new DamageTarget(target.kind(), target.scope(), Path.of(path), target.isDirectory());
  }

  /** Returns a copy of a failed case with only the given faults, reproduced byte for byte. */
  DamageCase isolate(DamageCase failed, List<InjectedFault> faults) throws IOException {
    DamageCase damageCase = new DamageCase(caseCount++, failed.mode(), failed.base(), faults);
    Path data = damageCase.directory(workspace).resolve("data");
    DirectoryTrees.copy(failed.base().data(), data);
    Path damaged = failed.directory(workspace).resolve("damaged");
    for (InjectedFault fault : faults) {
      Path path = fault.target().path();
      DirectoryTrees.delete(data.resolve(path));
      if (Files.exists(damaged.resolve(path))) {
        DirectoryTrees.copy(damaged.resolve(path), data.resolve(path));
      }
    }
    return damageCase;
  }

  /** Saves the damaged files before the server starts, so that the faults can be reproduced. */
  void saveDamagedFiles(DamageCase damageCase) throws IOException {
    Path directory = damageCase.directory(workspace);
    for (InjectedFault fault : damageCase.faults()) {
      Path from = directory.resolve("data").resolve(fault.target().path());
      Path to = directory.resolve("damaged").resolve(fault.target().path());
      if (Files.exists(from)) {
        Files.createDirectories(to.getParent());
        DirectoryTrees.copy(from, to);
      }
    }
  }
}
