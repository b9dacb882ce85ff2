package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;

/**
 * An open transaction of a Kafka producer. Immutable.
 *
 * @param transactionalId the producer's {@code transactional.id}
 * @param cluster the cluster name
 * @param since the time at which the transaction began
 * @param partitions the partitions whose readers it blocks, each as {@code topic-partition}
 * @param json the JSON returned by the server
 */
@Experimental
public record TransactionListing(
    String transactionalId, String cluster, Instant since, List<String> partitions, String json) {

  static TransactionListing of(Fields fields) {
    return new TransactionListing(
        fields.text("transactional_id"),
        fields.text("cluster"),
        fields.instant("since"),
        fields.objects(
            "partitions", blocked -> blocked.text("topic") + "-" + blocked.integer("partition")),
        fields.json());
  }
}
