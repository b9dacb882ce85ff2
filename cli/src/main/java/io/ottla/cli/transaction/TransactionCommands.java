package io.ottla.cli.transaction;

import io.ottla.cli.produce.TransactionPublish;
import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.TransactionListing;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla transaction}. */
@Command(
    name = "transaction",
    description = "Publishes events atomically, and manages Kafka transactions.",
    mixinStandardHelpOptions = true,
    subcommands = {
      TransactionPublish.class,
      TransactionCommands.TransactionList.class,
      TransactionCommands.TransactionAbort.class,
      TransactionCommands.TransactionDeleteId.class
    })
public final class TransactionCommands {
  private TransactionCommands() {}

  @Command(
      name = "list",
      description = {"Lists the open transactions of Kafka producers.", "Stability: stable."})
  static final class TransactionList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<TransactionListing> transactions = admin.listTransactions(cluster.name());
      Table table = new Table("TRANSACTIONAL ID", "CLUSTER", "SINCE", "PARTITIONS");
      for (TransactionListing transaction : transactions) {
        table.addRow(
            transaction.transactionalId(),
            transaction.cluster(),
            transaction.since(),
            String.join(" ", transaction.partitions()));
      }
      print(jsonList("transactions", transactions, TransactionListing::json), table);
    }
  }

  @Command(
      name = "abort",
      description = {"Aborts an open transaction and fences its producer.", "Stability: stable."})
  static final class TransactionAbort extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "Transactional id.")
    private String id;

    @Mixin private ClusterOption cluster;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions));
      admin.abortTransaction(cluster.name(), id);
      report("aborted the transaction of " + id);
    }
  }

  @Command(
      name = "delete-id",
      description = {
        "Deletes transactional ids that have no open transaction.",
        "Stability: experimental."
      })
  static final class TransactionDeleteId extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "Transactional id.")
    private String id;

    @Option(names = "--prefix", description = "Delete all ids that start with ID.")
    private boolean isPrefix;

    @Option(
        names = "--idle",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description = "Delete only ids that have been unused for this long, such as 1h.")
    private long idleMs;

    @Mixin private ClusterOption cluster;

    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      String ids =
          (isPrefix ? "finished transactional ids that start with " : "transactional id ") + id;
      confirm(confirmation, () -> "delete " + ids + "?");
      admin.deleteTransactionalIds(cluster.name(), id, isPrefix, Duration.ofMillis(idleMs));
      report("deleted " + ids);
    }
  }
}
