package io.ottla.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The programs that {@code ./ottla} runs beside the command line. Completion needs their options,
 * but the command line cannot depend on them.
 */
final class Programs {
  /** The options of a server's settings. */
  private static final String SETTINGS =
      """
       --allowed-hosts= --allowed-origins= --config= --data-dir= --disk-reserve-mib= --disk-reserve= --host= --insecure=true,false \
      --join= --kafka-advertised= --kafka-auto-create-topics=true,false --kafka-port=off \
      --limits-connections-per-address= --limits-connections= --limits-idle-timeout= \
      --limits-proxies= --limits-reader-timeout= --limits-request-body= --limits-request-timeout= \
      --limits-streams-per-address= --limits-streams= --limits-topic-partitions= \
      --log-access=off,log --log-audit=off,log --log-format=text,json --log-level=off,error,warn,info,debug,trace --log-levels= --memory= \
      --node-lost-after= \
      --oidc-audience= --oidc-claim= --oidc-issuer= --oidc-keys= --oidc-rights= --peer-tls= --peer= --port= --tls-cert= \
      --tls-client-ca= --tls-client-rights= --tls-key= --tokens= --webhook-hosts= --zone=
      """;

  /**
   * A line for each command: its words and then its options, without {@code --help} and {@code
   * --version}. An option that takes a value has {@code =} behind it, and then the possible values
   * if there are few. A test compares the lines with the programs.
   */
  static final String LINES =
      ("serve" + SETTINGS + "config" + SETTINGS)
          + """
          recover --adopt= --all-groups --broker= --cluster= --data-dir= --execute --from-broker= --group= --log-directory= --standalone
          demo --keep --nodes= --url=
          bench --brokers= --keyed --partitions= --scenario= --seconds= --url= --value-size= --warm-up=
          bench upload --brokers= --connections= --events= --form= --partitions= --rounds= --url=
          bench client --brokers= --partitions= --rate= --seconds= --url= --warm-up=
          bench read --brokers= --events= --partitions= --url= --value-size=
          bench tail --brokers= --partitions= --rate= --seconds= --subscribers= --url= --warm-up=
          bench idle --brokers= --partitions= --subscribers= --url=
          bench producers --brokers= --partitions= --producers= --requests=
          bench transact --brokers= --partitions= --rounds= --seconds= --url=
          bench restart --brokers= --gigabytes= --partitions= --rest= --restarts= --segment-bytes=
          bench nodes --at-once --cpu= --nodes= --rate= --rounds= --seconds=
          torture --brokers= --damages= --dir= --events= --faults=kill,damage,clock,full,heap,pause,clients,requests,idle,nodes --keep \
          --kills= --minutes= --nodes= --requests= --seed=
          """;

  private Programs() {}

  /** Adds the programs to the commands. They have options and subcommands, but cannot run. */
  static void addTo(CommandLine commands) {
    for (String line : LINES.lines().toList()) {
      CommandLine parent = commands;
      CommandSpec command = CommandSpec.create().mixinStandardHelpOptions(true);
      for (String word : line.split(" ", -1)) {
        if (word.startsWith("--")) {
          command.addOption(option(word));
        } else if (parent.getSubcommands().containsKey(word)) {
          parent = parent.getSubcommands().get(word);
        } else {
          parent.addSubcommand(word, command);
        }
      }
    }
  }

  private static OptionSpec option(String word) {
    int equals = word.indexOf('=');
    if (equals < 0) {
      return OptionSpec.builder(word).arity("0").build();
    }
    String values = word.substring(equals + 1);
    return OptionSpec.builder(word.substring(0, equals))
        .arity("1")
        .completionCandidates(values.isEmpty() ? null : List.of(values.split(",")))
        .build();
  }
}
