package io.ottla.service.monitoring;

import io.ottla.platform.text.Shell;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A condition of one resource that may need attention. It is computed from the current state for
 * each request, and is never stored. Immutable.
 *
 * @param summary a sentence that names the resource and says what is wrong
 * @param remedy what to do about it, in whole sentences
 * @param commands command lines that show its cause and then cure it. None deletes anything
 * @param since the recorded time that {@link ProblemKind} names for this kind, in whole seconds;
 *     empty if there is no such record. It is never the time of the check
 */
public record HealthProblem(
    ProblemKind kind,
    Resource resource,
    String summary,
    String remedy,
    List<String> commands,
    Optional<Instant> since) {
  /**
   * The most urgent first. The order does not depend on the node that found a problem, and equal
   * elements are reports of the same problem.
   */
  static final Comparator<HealthProblem> BY_URGENCY =
      Comparator.comparing((HealthProblem problem) -> problem.kind.severity())
          .thenComparing(HealthProblem::kind)
          .thenComparing(problem -> problem.resource.cluster.orElse(""))
          .thenComparing(problem -> problem.resource.name)
          .thenComparing(HealthProblem::summary);

  /** The kinds of resources that can have a problem. */
  public enum ResourceType {
    DEPLOYMENT,
    NODE,
    CLUSTER,
    BACKUP,
    TOPIC,
    GROUP,
    QUEUE,
    WEBHOOK,
    INCOMING_WEBHOOK,
    SCHEDULE
  }

  /**
   * The resource that has a problem.
   *
   * @param cluster empty for the deployment and its nodes
   * @param name a node's id, the cluster's name for a backup, and empty for the deployment
   */
  public record Resource(ResourceType type, Optional<String> cluster, String name) {
    public static final Resource DEPLOYMENT =
        new Resource(ResourceType.DEPLOYMENT, Optional.empty(), "");

    static Resource of(ResourceType type, String cluster, String name) {
      return new Resource(type, Optional.of(cluster), name);
    }

    static Resource ofCluster(String name) {
      return of(ResourceType.CLUSTER, name, name);
    }

    static Resource ofNode(int id) {
      return new Resource(ResourceType.NODE, Optional.empty(), Integer.toString(id));
    }
  }

  /** Returns a problem with the usual remedy of its kind, and no command or start. */
  static HealthProblem of(ProblemKind kind, Resource resource, String summary) {
    return new HealthProblem(kind, resource, summary, kind.remedy(), List.of(), Optional.empty());
  }

  /** Returns the problem that some resources of a cluster, such as its queues, are unchecked. */
  static HealthProblem notChecked(String cluster, String resources) {
    return of(
        ProblemKind.NOT_CHECKED,
        Resource.ofCluster(cluster),
        "Some %s of cluster %s could not be checked.".formatted(resources, cluster));
  }

  /** Returns a number with its noun, for a summary. */
  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Of two reports of one problem, returns the one with the earlier known start. */
  static HealthProblem earlier(HealthProblem one, HealthProblem other) {
    return other.since.orElse(Instant.MAX).isBefore(one.since.orElse(Instant.MAX)) ? other : one;
  }

  HealthProblem withRemedy(String text) {
    return new HealthProblem(kind, resource, summary, text, commands, since);
  }

  HealthProblem withSince(Optional<Instant> time) {
    Optional<Instant> rounded = time.map(exact -> exact.truncatedTo(ChronoUnit.SECONDS));
    return new HealthProblem(kind, resource, summary, remedy, commands, rounded);
  }

  /** Adds a command, given without the program's name. It must not contain a client's text. */
  HealthProblem withCommand(String arguments) {
    List<String> extended =
        Stream.concat(commands.stream(), Stream.of("ottla " + arguments)).toList();
    return new HealthProblem(kind, resource, summary, remedy, extended, since);
  }

  /** Adds a command, followed by the resource's cluster and name, quoted for a POSIX shell. */
  HealthProblem withCommandOnResource(String arguments) {
    String separator = resource.name.startsWith("-") ? "-- " : "";
    return withCommand(
        "%s --cluster %s %s%s"
            .formatted(
                arguments,
                Shell.quote(resource.cluster.orElseThrow()),
                separator,
                Shell.quote(resource.name)));
  }
}
