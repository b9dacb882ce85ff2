package io.ottla.cli;

import picocli.CommandLine.Command;

/** The root command, whose usage message is the output of {@code ./ottla help}. */
@Command(
    name = "./ottla",
    customSynopsis = "./ottla COMMAND [OPTION...]",
    description = "A replicated, partitioned log with an HTTP API and Kafka protocol support.",
    footer = {
      "",
      "Run ./ottla help COMMAND for the options of a command.",
      "Client commands connect to --url or OTTLA_URL. Default: http://127.0.0.1:8080.",
      "Each option of serve has an environment variable, such as OTTLA_PORT.",
      "OTTLA_JAVA_OPTS overrides the JVM options of the server and the tools."
    },
    mixinStandardHelpOptions = true,
    subcommandsRepeatable = false)
final class OttlaCommand {}
