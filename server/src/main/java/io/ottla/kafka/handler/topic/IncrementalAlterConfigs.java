package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TopicSettings;
import io.ottla.state.metadata.SettingType;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;

/**
 * Handles IncrementalAlterConfigs for topics and queues. Configs that are not listed keep their
 * values. Stateless.
 */
final class IncrementalAlterConfigs implements Handler<IncrementalAlterConfigsRequestData> {
  static final byte SET = 0;
  static final byte DELETE = 1;
  private static final byte APPEND = 2;
  private static final byte SUBTRACT = 3;

  @Override
  public Response handle(Call<IncrementalAlterConfigsRequestData> call) {
    boolean namesBroker =
        call.body().resources().stream()
            .anyMatch(each -> SettingChanges.namesBroker(each.resourceType(), each.resourceName()));
    if (call.broker().isControllerRemote() && !namesBroker) {
      // Clients send this request to any broker, and try another only after a disconnect.
      return new Response.Close("the controller is on another node");
    }
    var response = new IncrementalAlterConfigsResponseData();
    for (AlterConfigsResource resource : call.body().resources()) {
      call.budget().step();
      ApiError outcome =
          resource.resourceType() == ShareGroupConfigs.GROUP
              ? alterGroup(call, resource)
              : SettingChanges.alter(
                  call,
                  resource.resourceType(),
                  resource.resourceName(),
                  call.body().validateOnly(),
                  current -> applyChanges(resource, current));
      response
          .responses()
          .add(
              new AlterConfigsResourceResponse()
                  .setResourceType(resource.resourceType())
                  .setResourceName(resource.resourceName())
                  .setErrorCode(outcome.error().code())
                  .setErrorMessage(outcome.message()));
    }
    return new Response.Ready(new IncrementalAlterConfigsResponse(response));
  }

  private static ApiError alterGroup(
      Call<IncrementalAlterConfigsRequestData> call, AlterConfigsResource resource) {
    try {
      ShareGroupConfigs.alter(call, resource, call.body().validateOnly());
      return ApiError.NONE;
    } catch (ServiceException e) {
      return Administration.errorOf(e, Errors.GROUP_AUTHORIZATION_FAILED);
    }
  }

  private static TopicConfig applyChanges(AlterConfigsResource resource, TopicConfig current) {
    Set<String> names = new HashSet<>();
    if (!resource.configs().stream().allMatch(change -> names.add(change.name()))) {
      throw Administration.duplicateEntry();
    }
    TopicConfig config = current;
    for (AlterableConfig change : resource.configs()) {
      config = applyChange(change, config);
    }
    return config;
  }

  private static TopicConfig applyChange(AlterableConfig change, TopicConfig before) {
    byte operation = change.configOperation();
    if (operation == DELETE) {
      // An unknown config is ignored, because MirrorMaker deletes all configs not set on its
      // source.
      return TopicSetting.named(change.name()).map(before::without).orElse(before);
    }
    TopicSetting setting = TopicSettings.find(change.name());
    String name = setting.kafkaName();
    String value = change.value();
    if (value == null || operation < SET || operation > SUBTRACT) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST, "config " + name + " requires a value and a valid operation");
    }
    if (operation == SET) {
      return TopicSettings.set(before, name, value);
    }
    if (setting.type() != SettingType.LIST) {
      throw TopicSettings.invalid(name, "is not a list, so it does not support APPEND or SUBTRACT");
    }
    Set<String> values = new LinkedHashSet<>(TopicSetting.splitList(before.text(setting)));
    if (operation == APPEND) {
      values.addAll(TopicSetting.splitList(value));
    } else {
      TopicSetting.splitList(value).forEach(values::remove);
    }
    return TopicSettings.set(before, name, String.join(",", values));
  }
}
