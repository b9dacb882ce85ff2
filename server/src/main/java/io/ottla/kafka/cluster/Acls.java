package io.ottla.kafka.cluster;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import java.util.Collections;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;

/**
 * Refuses all requests about lists of rights, as a Kafka without an authorizer does. Tools know
 * this answer and go on. Stateless.
 */
final class Acls {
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
