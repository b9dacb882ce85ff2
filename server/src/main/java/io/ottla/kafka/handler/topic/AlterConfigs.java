package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.admin.TopicSettings;
import io.ottla.state.metadata.TopicConfig;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.ApiError;

/**
 * Handles AlterConfigs, with which older clients replace a topic's entire config. Omitted configs
 * revert to their defaults. Stateless.
 */
final class AlterConfigs implements Handler<AlterConfigsRequestData> {
  @Override
  public Response handle(Call<AlterConfigsRequestData> call) {
    boolean namesBroker =
        call.body().resources().stream()
            .anyMatch(each -> SettingChanges.namesBroker(each.resourceType(), each.resourceName()));
    if (call.broker().isControllerRemote() && !namesBroker) {
      // Clients send this request to any broker, and try another only after a disconnect.
      return new Response.Close("the controller is on another node");
    }
    var response = new AlterConfigsResponseData();
    for (AlterConfigsResource resource : call.body().resources()) {
      call.budget().step();
      ApiError outcome =
          SettingChanges.alter(
              call,
              resource.resourceType(),
              resource.resourceName(),
              call.body().validateOnly(),
              current -> replaceConfig(resource, current));
      response
          .responses()
          .add(
              new AlterConfigsResourceResponse()
                  .setResourceType(resource.resourceType())
                  .setResourceName(resource.resourceName())
                  .setErrorCode(outcome.error().code())
                  .setErrorMessage(outcome.message()));
    }
    return new Response.Ready(new AlterConfigsResponse(response));
  }

  private static TopicConfig replaceConfig(AlterConfigsResource resource, TopicConfig current) {
    TopicConfig config = current.withoutOverrides();
    for (AlterableConfig setting : resource.configs()) {
      if (setting.value() != null) {
        config = TopicSettings.set(config, setting.name(), setting.value());
      }
    }
    return config;
  }
}
