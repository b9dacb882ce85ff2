package io.ottla.kafka.handler.topic;

import io.ottla.kafka.handler.topic.SettingChanges.ResourceOutcome;
import io.ottla.kafka.handler.topic.TopicSetting.Shown;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;

/** Changes single settings of topics and of queues. The others stay as they are. Stateless. */
final class IncrementalAlterConfigs implements Handler<IncrementalAlterConfigsRequestData> {
  private static final byte SET = 0;
  static final byte DELETE = 1;
  private static final byte APPEND = 2;
  private static final byte SUBTRACT = 3;

  @Override
  public Response handle(Call<IncrementalAlterConfigsRequestData> call) {
    if (call.seat().isLedElsewhere()) {
      // Clients send this to any broker, and try another one only if the connection ends.
      return new Response.Close("another node leads the cluster");
    }
    var answer = new IncrementalAlterConfigsResponseData();
    for (AlterConfigsResource resource : call.body().resources()) {
      ResourceOutcome outcome =
          resource.resourceType() == GroupSettings.GROUP
              ? SettingChanges.outcome(
                  GroupSettings.alter(call, resource, call.body().validateOnly()))
              : SettingChanges.alter(
                  call,
                  resource.resourceType(),
                  resource.resourceName(),
                  call.body().validateOnly(),
                  (present, cluster) -> changed(resource, present, cluster));
      answer
          .responses()
          .add(
              new AlterConfigsResourceResponse()
                  .setResourceType(resource.resourceType())
                  .setResourceName(resource.resourceName())
                  .setErrorCode(outcome.error().code())
                  .setErrorMessage(outcome.message()));
    }
    return new Response.Ready(new IncrementalAlterConfigsResponse(answer));
  }

  private static ServiceResult<TopicConfig> changed(
      AlterConfigsResource resource, TopicConfig present, ClusterDescription cluster) {
    ServiceResult<TopicConfig> config = ServiceResult.ok(present);
    Set<String> names = new HashSet<>();
    for (AlterableConfig setting : resource.configs()) {
      if (!names.add(setting.name())) {
        return Administration.twice();
      }
      if (setting.configOperation() == DELETE
          && TopicSettings.find(setting.name()) instanceof ServiceResult.Rejected) {
        continue; // no topic has it. MirrorMaker deletes all that its source has not chosen
      }
      config = config.then(before -> applySetting(setting, before, cluster));
    }
    return config;
  }

  private static ServiceResult<TopicConfig> applySetting(
      AlterableConfig setting, TopicConfig before, ClusterDescription cluster) {
    return TopicSettings.find(setting.name())
        .then(known -> changed(known, setting, before, cluster));
  }

  private static ServiceResult<TopicConfig> changed(
      TopicSetting known, AlterableConfig asked, TopicConfig before, ClusterDescription cluster) {
    byte operation = asked.configOperation();
    if (operation == DELETE) {
      Shown usual = new Shown(SettingValue.usualOf(cluster), cluster.replicationFactor());
      return known.set(before, known.value().apply(usual));
    }
    String given = asked.value();
    if (given == null || operation < SET || operation > SUBTRACT) {
      return ServiceResult.rejected(
          ErrorCode.INVALID_REQUEST, "setting " + known.name() + " needs a value, and a change");
    }
    if (operation == SET) {
      return known.set(before, given);
    }
    if (known.type() != SettingType.LIST) {
      return ServiceResult.rejected(
          TopicSetting.bad(known.name(), "is no list, to which values can be added"));
    }
    String present = known.value().apply(new Shown(before, cluster.replicationFactor()));
    Set<String> values = new LinkedHashSet<>(Arrays.asList(present.split(",", -1)));
    if (operation == APPEND) {
      values.addAll(Arrays.asList(given.split(",", -1)));
    } else {
      values.removeAll(Arrays.asList(given.split(",", -1)));
    }
    return known.set(before, String.join(",", values));
  }
}
