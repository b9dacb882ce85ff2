package io.ottla.broker.administer;

/**
 * A node of the deployment, as one of them sees it. Immutable.
 *
 * @param url where clients reach it; empty while it does not answer
 * @param isLeading whether it leads the deployment, as far as is known
 * @param isAsked whether it is the node that gives this description
 */
public record NodeDescription(
    int id, String url, boolean isUp, boolean isLeading, boolean isAsked) {}
