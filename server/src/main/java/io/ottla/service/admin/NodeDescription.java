package io.ottla.service.admin;

import java.util.List;

/**
 * A node of the deployment, as one of them sees it. Immutable; it is also the JSON of {@code GET
 * /node}.
 *
 * @param url where clients reach it; empty while it does not answer
 * @param state {@code up} or {@code unreachable}
 * @param leading whether it leads the deployment, as far as is known
 * @param asked whether it is the node that gives this description
 * @param voter whether it is one of the three that replicate the list of clusters and nodes
 * @param brokers the brokers whose home it is
 */
public record NodeDescription(
    int id,
    String url,
    String state,
    boolean leading,
    boolean asked,
    boolean voter,
    boolean draining,
    String zone,
    List<HostedBroker> brokers) {
  /**
   * A broker at its home.
   *
   * @param inSync whether the broker is running and all its replicas are in sync
   */
  public record HostedBroker(String cluster, int id, long sizeBytes, boolean inSync) {}

  /**
   * A broker on its way.
   *
   * @param step {@code copying} while the broker runs, and {@code handing} while it stands still
   */
  public record MoveDescription(
      String cluster, int broker, int from, int to, String step, int percent) {}

  /** All nodes by number, and the brokers that move between them. */
  public record NodeList(List<NodeDescription> nodes, List<MoveDescription> moves) {}
}
