package io.ottla.cli.queue;

import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.client.admin.JobSelector;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select jobs by conditions. Each is null if it was omitted. */
final class ConditionOptions {
  enum State {
    READY,
    SCHEDULED,
    IN_FLIGHT,
    RETRYING,
    BLOCKED,
    UNSCANNED,
    DEAD
  }

  static final class StateConverter extends LowerCaseEnumConverter<State> {
    StateConverter() {
      super(State.class);
    }
  }

  @Option(
      names = "--state",
      paramLabel = "STATE",
      converter = StateConverter.class,
      completionCandidates = StateConverter.class,
      description = "Select the jobs in a state: ${COMPLETION-CANDIDATES}.")
  @Nullable State state;

  @Option(names = "--key", paramLabel = "KEY", description = "Select the jobs with this key.")
  private @Nullable String key;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description = "Select the jobs whose events match this filter.")
  private @Nullable String filter;

  @Option(
      names = "--error",
      paramLabel = "TEXT",
      description = "Select the jobs whose last error contains this text.")
  private @Nullable String error;

  boolean isEmpty() {
    return state == null && key == null && filter == null && error == null;
  }

  /** Returns a selector for the jobs that meet all conditions. */
  JobSelector selector() {
    JobSelector selector = JobSelector.all();
    if (state != null) {
      selector = selector.withState(state.name().toLowerCase(Locale.ROOT));
    }
    if (key != null) {
      selector = selector.withKey(key.getBytes(StandardCharsets.UTF_8));
    }
    if (filter != null) {
      selector = selector.withFilter(filter);
    }
    return error == null ? selector : selector.withError(error);
  }
}
