package io.ottla.kafka.handler.topic;

import io.ottla.kafka.handler.topic.SettingChanges.ResourceOutcome;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.requests.AlterConfigsResponse;

/**
 * Replaces the settings of topics, as older clients do. A setting that is not given gets its usual
 * value, but the cleanup policy stays: otherwise retention would empty a table whose owner left it
 * out. Stateless.
 */
final class AlterConfigs implements Handler<AlterConfigsRequestData> {
  @Override
  public Response handle(Call<AlterConfigsRequestData> call) {
    if (call.seat().isLedElsewhere()) {
      // Clients send this to any broker, and try another one only if the connection ends.
      return new Response.Close("another node leads the cluster");
    }
    var answer = new AlterConfigsResponseData();
    for (AlterConfigsResource resource : call.body().resources()) {
      ResourceOutcome outcome =
          SettingChanges.alter(
              call,
              resource.resourceType(),
              resource.resourceName(),
              call.body().validateOnly(),
              (present, cluster) -> replaced(resource, present, cluster));
      answer
          .responses()
          .add(
              new AlterConfigsResourceResponse()
                  .setResourceType(resource.resourceType())
                  .setResourceName(resource.resourceName())
                  .setErrorCode(outcome.error().code())
                  .setErrorMessage(outcome.message()));
    }
    return new Response.Ready(new AlterConfigsResponse(answer));
  }

  private static ServiceResult<TopicConfig> replaced(
      AlterConfigsResource resource, TopicConfig present, ClusterDescription cluster) {
    ServiceResult<TopicConfig> config =
        ServiceResult.ok(SettingValue.usualOf(cluster).withCleanupPolicy(present.cleanupPolicy()));
    for (AlterableConfig setting : resource.configs()) {
      if (setting.value() != null) {
        config = config.then(before -> TopicSettings.set(before, setting.name(), setting.value()));
      }
    }
    return config;
  }
}
