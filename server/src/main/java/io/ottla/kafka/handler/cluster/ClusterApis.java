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

/** The rows of the table of APIs by which clients find their way in a cluster. */
public final class ClusterApis {
  private ClusterApis() {}

  /** Returns the rows. */
  public static List<Api<?>> all(AutoTopicCreation firstUse) {
    return List.of(
        Api.ofRead(ApiKeys.METADATA, 0, 13, new Metadata(firstUse)),
        Api.ofRead(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0, 0, new DescribeTopicPartitions()),
        Api.of(ApiKeys.DESCRIBE_CLUSTER, 0, 2, Api.SMALL, new DescribeCluster()),
        Api.of(ApiKeys.FIND_COORDINATOR, 0, 6, Api.SMALL, new FindCoordinator()),
        Api.of(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0, 0, Api.SMALL, _ -> noReassignments()),
        Api.of(ApiKeys.DESCRIBE_ACLS, 1, 3, Api.SMALL, Acls::describe),
        Api.of(ApiKeys.CREATE_ACLS, 1, 3, Api.SMALL, Acls::create),
        Api.of(ApiKeys.DELETE_ACLS, 1, 3, Api.SMALL, Acls::delete));
  }

  /** Answers that no partition is being moved. A partition keeps its replicas for ever. */
  private static Response noReassignments() {
    return new Response.Ready(
        new ListPartitionReassignmentsResponse(
            new ListPartitionReassignmentsResponseData().setErrorMessage(null)));
  }

  /**
   * Refuses all requests about lists of rights, as a Kafka without an authorizer does. Tools know
   * this answer and go on. Stateless.
   */
  private static final class Acls {
    private static final short ERROR = Errors.SECURITY_DISABLED.code();
    private static final String REASON = "Ottla has no ACLs: rights belong to tokens";

    private Acls() {}

    static Response describe(Call<DescribeAclsRequestData> call) {
      return new Response.Ready(
          new DescribeAclsResponse(
              new DescribeAclsResponseData().setErrorCode(ERROR).setErrorMessage(REASON),
              call.version()));
    }

    static Response create(Call<CreateAclsRequestData> call) {
      var refused = new AclCreationResult().setErrorCode(ERROR).setErrorMessage(REASON);
      return new Response.Ready(
          new CreateAclsResponse(
              new CreateAclsResponseData()
                  .setResults(Collections.nCopies(call.body().creations().size(), refused))));
    }

    static Response delete(Call<DeleteAclsRequestData> call) {
      var refused = new DeleteAclsFilterResult().setErrorCode(ERROR).setErrorMessage(REASON);
      return new Response.Ready(
          new DeleteAclsResponse(
              new DeleteAclsResponseData()
                  .setFilterResults(Collections.nCopies(call.body().filters().size(), refused)),
              call.version()));
    }
  }
}
