/**
 * Tests whole programs that are built on Kafka clients, each in its own process. {@code
 * qa/checks/ecosystem} installs them and runs the tests. All tests share one {@link
 * io.ottla.compatibility.ecosystem.Deployment}, so they use distinct topic and group names.
 */
package io.ottla.compatibility.ecosystem;
