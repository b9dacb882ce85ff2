package io.ottla.torture.damage;

import io.ottla.driver.Api;
import io.ottla.driver.DirectoryTrees;
import io.ottla.torture.damage.BaseDeployment.Variant;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A test case that starts the server once on damaged files and verifies the outcome. Immutable once
 * built by {@link DamagePlan}.
 *
 * @param number the case number, used in its directory name
 * @param mode which part of the deployment is damaged; determines the acceptable outcomes
 * @param faults the injected faults
 */
record DamageCase(int number, Mode mode, Variant base, List<InjectedFault> faults) {
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration DEGRADED_READY_TIMEOUT = Duration.ofSeconds(20);

  /** The part of the deployment that is damaged. */
  enum Mode {
    /** One of three brokers; the other two are in sync. */
    ONE_BROKER,
    /** One of three brokers, while another was stopped before the last writes. */
    LAGGING,
    /** Two of three brokers, with the same kinds of damage to the same files. */
    TWO_BROKERS,
    /** The files common to all brokers of the process. */
    SHARED_FILES;

    String title() {
      return switch (this) {
        case ONE_BROKER -> "one broker";
        case LAGGING -> "one broker, another lags";
        case TWO_BROKERS -> "two brokers";
        case SHARED_FILES -> "shared";
      };
    }
  }

  /** Damage that was applied to a target. */
  record InjectedFault(DamageTarget target, Damage damage, String description) {
    @Override
    public String toString() {
      return target.path() + ": " + description;
    }
  }

  /** The result of a case. */
  sealed interface DamageResult {
    /**
     * All data is readable again and all replicas are in sync. The latter is not checked for {@link
     * Mode#TWO_BROKERS}.
     */
    record Recovered(Duration time) implements DamageResult {}

    /** The server reported a clear error and returned no wrong data. */
    record Rejected(String reason) implements DamageResult {}

    /** The server violated a guarantee or did not recover. */
    record Failed(String reason) implements DamageResult {}
  }

  /** Starts the server on the damaged copy and returns the result. */
  DamageResult verify(Workspace workspace) throws IOException, InterruptedException {
    Path directory = directory(workspace);
    try (DamagedServer server = DamagedServer.launch(directory, directory.resolve("data"))) {
      Optional<String> livenessError = server.await(server::checkLive, RECOVERY_TIMEOUT);
      if (livenessError.isPresent()) {
        return verifyStartupFailure(server, livenessError.get());
      }
      return mode == Mode.TWO_BROKERS ? verifyNoWrongData(server) : verifyRecovery(server);
    } catch (WrongDataException e) {
      return new DamageResult.Failed(e.getMessage());
    }
  }

  Path directory(Workspace workspace) {
    return workspace.resolve("case-" + number);
  }

  void remove(Workspace workspace) throws IOException {
    DirectoryTrees.delete(directory(workspace));
  }

  /**
   * Classifies a startup failure. It is acceptable only if a shared file is damaged and the
   * server's output names that file.
   */
  private DamageResult verifyStartupFailure(DamagedServer server, String reason)
      throws IOException {
    String output = server.output();
    if (mode == Mode.SHARED_FILES && server.hasExited() && server.exitCode() == 1) {
      String name = faults.getFirst().target().path().getFileName().toString();
      boolean mentionsFile = output.contains(name);
      return mentionsFile
          ? new DamageResult.Rejected("startup failed with a message that names " + name)
          : new DamageResult.Failed("startup failed without naming " + name + ": " + tail(output));
    }
    return new DamageResult.Failed("startup failed: " + reason + ": " + tail(output));
  }

  private static String tail(String output) {
    return output.substring(Math.max(0, output.length() - 600)).strip();
  }

  private DamageResult verifyRecovery(DamagedServer server)
      throws IOException, InterruptedException {
    Optional<String> error = server.await(server::checkReady, RECOVERY_TIMEOUT);
    if (error.isPresent()) {
      return new DamageResult.Failed("not ready: " + error.get());
    }
    error = server.await(() -> checkContents(server.api()), RECOVERY_TIMEOUT);
    if (error.isPresent()) {
      return new DamageResult.Failed(error.get());
    }
    error = server.await(server::checkInSync, RECOVERY_TIMEOUT);
    if (error.isPresent()) {
      return new DamageResult.Failed("not recovered: " + error.get());
    }
    Duration recoveryTime = server.uptime();
    Optional<String> finalError = checkAfterRecovery(server.api());
    return finalError.isEmpty()
        ? new DamageResult.Recovered(recoveryTime)
        : new DamageResult.Failed(finalError.get());
  }

  /**
   * Compares all data with the expected state.
   *
   * @return the first rejection, which may be transient, or empty if everything matches
   * @throws WrongDataException if the server returns wrong data
   */
  private Optional<String> checkContents(Api api) throws IOException, InterruptedException {
    for (ExpectedState.Comparison comparison : compareAll(api)) {
      if (comparison instanceof ExpectedState.Comparison.Mismatch mismatch) {
        throw new WrongDataException(mismatch.reason());
      }
      if (comparison instanceof ExpectedState.Comparison.Rejected rejection) {
        return Optional.of("rejected: " + rejection.reason());
      }
    }
    return Optional.empty();
  }

  private List<ExpectedState.Comparison> compareAll(Api api)
      throws IOException, InterruptedException {
    List<ExpectedState.Comparison> comparisons = new ArrayList<>();
    for (var topic : BaseDeployment.TOPICS.entrySet()) {
      for (int partition = 0; partition < topic.getValue(); partition++) {
        comparisons.add(base.expected().comparePartition(api, topic.getKey(), partition));
      }
    }
    comparisons.add(
        base.expected().compareCommits(api, BaseDeployment.GROUP, BaseDeployment.GROUP_TOPIC));
    return comparisons;
  }

  /**
   * Verifies that the data is still correct after recovery and that every partition is writable.
   * Returns the first error.
   */
  private Optional<String> checkAfterRecovery(Api api) throws IOException, InterruptedException {
    Optional<String> error = checkContents(api);
    for (var topic : BaseDeployment.TOPICS.entrySet()) {
      for (int partition = 0; error.isEmpty() && partition < topic.getValue(); partition++) {
        var event =
            Api.object()
                .put("topic", topic.getKey())
                .put("partition", partition)
                .put("value", "after");
        Api.Reply reply = RetryingRequests.post(api, "/events", event);
        long expected = base.expected().events().get(topic.getKey()).get(partition).size();
        if (reply.status() != 201) {
          error = Optional.of(topic.getKey() + "-" + partition + " is not writable: " + reply);
        } else if (reply.body().path("offset").asLong() < expected) {
          error = Optional.of(topic.getKey() + "-" + partition + " reused an offset: " + reply);
        }
      }
    }
    return error;
  }

  private DamageResult verifyNoWrongData(DamagedServer server)
      throws IOException, InterruptedException {
    Optional<String> readinessError = server.await(server::checkReady, DEGRADED_READY_TIMEOUT);
    Optional<String> rejection = readinessError.map(error -> "not ready: " + error);
    for (ExpectedState.Comparison comparison : compareAll(server.api())) {
      switch (comparison) {
        case ExpectedState.Comparison.Mismatch mismatch -> {
          return new DamageResult.Failed(
              (readinessError.isEmpty() ? "ready, but " : "") + mismatch.reason());
        }
        case ExpectedState.Comparison.Rejected rejected ->
            rejection = Optional.of(rejected.reason());
        case ExpectedState.Comparison.Match _ -> {}
      }
    }
    return rejection.isEmpty()
        ? new DamageResult.Recovered(server.uptime())
        : new DamageResult.Rejected(rejection.get());
  }

  /** Thrown when the server returns wrong data, which fails the case without further retries. */
  private static final class WrongDataException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WrongDataException(String reason) {
      super(reason);
    }
  }
}
