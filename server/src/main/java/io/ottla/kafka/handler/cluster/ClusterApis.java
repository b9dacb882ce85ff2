package io.ottla.kafka.handler.cluster;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.ListPartitionReassignmentsResponse;

/** The cluster discovery APIs, and stubs for the ACL and reassignment APIs. */
public final class ClusterApis {
  private ClusterApis() {}

  /** Returns the API definitions. */
  public static List<Api<?>> all(AutoTopicCreation autoCreation) {
    return List.of(
        Api.ofRead(ApiKeys.METADATA, 0, 13, new Metadata(autoCreation)),
        Api.ofRead(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0, 0, new DescribeTopicPartitions()),
        Api.of(ApiKeys.DESCRIBE_CLUSTER, 0, 2, new DescribeCluster()),
        Api.ofRead(ApiKeys.DESCRIBE_QUORUM, 0, 2, new DescribeQuorum()),
        Api.ofListing(ApiKeys.ELECT_LEADERS, 0, 2, new ElectLeaders()),
        Api.of(ApiKeys.FIND_COORDINATOR, 0, 6, new FindCoordinator()),
        Api.of(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0, 0, _ -> noReassignments()),
        Api.of(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, 1, new AlterPartitionReassignments()),
        Api.of(ApiKeys.DESCRIBE_ACLS, 1, 3, Acls::describe),
        Api.of(ApiKeys.CREATE_ACLS, 1, 3, Acls::create),
        Api.of(ApiKeys.DELETE_ACLS, 1, 3, Acls::delete));
  }

  /** Reports no ongoing reassignments, because a partition's replica set never changes. */
  private static Response noReassignments() {
    return new Response.Ready(
        new ListPartitionReassignmentsResponse(
            new ListPartitionReassignmentsResponseData().setErrorMessage(null)));
  }

  /**
   * Rejects all ACL requests, like a Kafka broker without an authorizer. Kafka tools tolerate this
   * error. Stateless.
   */
  private static final class Acls {
    private static final short ERROR = Errors.SECURITY_DISABLED.code();
    private static final String MESSAGE =
        "Ottla does not support ACLs; permissions are granted to tokens";

    private Acls() {}

    static Response describe(Call<DescribeAclsRequestData> call) {
      return new Response.Ready(
          new DescribeAclsResponse(
              new DescribeAclsResponseData().setErrorCode(ERROR).setErrorMessage(MESSAGE),
              call.version()));
    }

    static Response create(Call<CreateAclsRequestData> call) {
      var rejection = new AclCreationResult().setErrorCode(ERROR).setErrorMessage(MESSAGE);
      return new Response.Ready(
          new CreateAclsResponse(
              new CreateAclsResponseData()
                  .setResults(Collections.nCopies(call.body().creations().size(), rejection))));
    }

    static Response delete(Call<DeleteAclsRequestData> call) {
      var rejection = new DeleteAclsFilterResult().setErrorCode(ERROR).setErrorMessage(MESSAGE);
      return new Response.Ready(
          new DeleteAclsResponse(
              new DeleteAclsResponseData()
                  .setFilterResults(Collections.nCopies(call.body().filters().size(), rejection)),
              call.version()));
    }
  }
}
