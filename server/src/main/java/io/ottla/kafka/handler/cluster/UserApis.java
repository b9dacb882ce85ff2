package io.ottla.kafka.handler.cluster;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;

/**
 * The APIs for client quotas (KIP-546) and SCRAM credentials (KIP-554). Ottla has tokens instead of
 * both, so it describes none and rejects changes. Stateless.
 */
public final class UserApis {
  private static final String NO_QUOTAS =
      "Ottla does not support client quotas; set rate limits on tokens instead";
  private static final String NO_SCRAM =
      "Ottla does not support SCRAM users; create a token with ottla token create";

  private UserApis() {}

  /** Returns the API definitions. */
  public static List<Api<?>> all() {
    return List.of(
        Api.of(ApiKeys.DESCRIBE_CLIENT_QUOTAS, 0, 1, _ -> noQuotas()),
        Api.of(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1, UserApis::alterQuotas),
        Api.of(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, 0, UserApis::describeUsers),
        Api.of(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, 0, 0, UserApis::alterUsers));
  }

  private static Response noQuotas() {
    return new Response.Ready(
        new DescribeClientQuotasResponse(
            new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(List.of())));
  }

  private static Response alterQuotas(Call<AlterClientQuotasRequestData> call) {
    var response = new AlterClientQuotasResponseData();
    for (var entry : call.body().entries()) {
      var rejection =
          new EntryData().setErrorCode(Errors.POLICY_VIOLATION.code()).setErrorMessage(NO_QUOTAS);
      for (var part : entry.entity()) {
        rejection
            .entity()
            .add(
                new EntityData().setEntityType(part.entityType()).setEntityName(part.entityName()));
      }
      response.entries().add(rejection);
    }
    return new Response.Ready(new AlterClientQuotasResponse(response));
  }

  private static Response describeUsers(Call<DescribeUserScramCredentialsRequestData> call) {
    var response = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
    if (call.body().users() != null) {
      for (String user : call.body().users().stream().map(UserName::name).distinct().toList()) {
        response
            .results()
            .add(
                new DescribeUserScramCredentialsResult()
                    .setUser(user)
                    .setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                    .setErrorMessage(NO_SCRAM));
      }
    }
    return new Response.Ready(new DescribeUserScramCredentialsResponse(response));
  }

  private static Response alterUsers(Call<AlterUserScramCredentialsRequestData> call) {
    Set<String> users = new LinkedHashSet<>();
    call.body().deletions().forEach(deletion -> users.add(deletion.name()));
    call.body().upsertions().forEach(upsertion -> users.add(upsertion.name()));
    var response = new AlterUserScramCredentialsResponseData();
    for (String user : users) {
      response
          .results()
          .add(
              new AlterUserScramCredentialsResult()
                  .setUser(user)
                  .setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code())
                  .setErrorMessage(NO_SCRAM));
    }
    return new Response.Ready(new AlterUserScramCredentialsResponse(response));
  }
}
