package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.handler.cluster.ClusterApis;
import io.ottla.kafka.handler.fetch.FetchApis;
import io.ottla.kafka.handler.group.GroupApis;
import io.ottla.kafka.handler.produce.ProduceApis;
import io.ottla.kafka.handler.share.ShareGroups;
import io.ottla.kafka.handler.topic.TopicApis;
import io.ottla.kafka.handler.transaction.TransactionApis;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** All APIs of this server, by their keys. Immutable. */
public final class ApiTable {
  private final Map<Short, Api<?>> byKey;

  private ApiTable(Map<Short, Api<?>> byKey) {
    this.byKey = byKey;
  }

  /** Returns a table of these APIs, and of the one that tells clients which there are. */
  public static ApiTable of(Collection<Api<?>> apis) {
    List<Api<?>> all = new ArrayList<>(apis);
    all.add(Api.of(ApiKeys.SASL_HANDSHAKE, 0, 1, Api.SMALL, ApiTable::answeredByConnection));
    all.add(Api.of(ApiKeys.SASL_AUTHENTICATE, 0, 2, Api.SMALL, ApiTable::answeredByConnection));
    ApiVersions versions = new ApiVersions(List.copyOf(all));
    all.add(Api.of(ApiKeys.API_VERSIONS, 0, ApiVersions.HIGHEST, Api.SMALL, versions));
    all.forEach(api -> ApiPermission.of(api.key())); // each has one, or this server does not start
    return new ApiTable(
        all.stream()
            .collect(Collectors.toUnmodifiableMap(api -> api.key().id, Function.identity())));
  }

  private static Response answeredByConnection(Call<? extends ApiMessage> call) {
    throw new IllegalStateException("the caller's connection has to answer " + call.body());
  }

  /** Returns the table of all APIs that this server has. */
  static ApiTable ofThisServer(AutoTopicCreation firstUse) {
    return of(
        Stream.of(
                ClusterApis.all(firstUse),
                ProduceApis.all(),
                FetchApis.all(),
                TransactionApis.all(),
                GroupApis.all(),
                ShareGroups.apis(),
                TopicApis.all(firstUse.createsTopics()))
            .<Api<?>>flatMap(List::stream)
            .toList());
  }

  /** Returns the API with this key; null if there is none. */
  @Nullable Api<?> find(short key) {
    return byKey.get(key);
  }

  /** Returns the size of the largest request with this key; 0 if there is no such API. */
  int mostBytes(short key) {
    Api<?> api = byKey.get(key);
    return api == null ? 0 : api.maxFrameBytes();
  }

  /** All APIs, in no order. */
  Collection<Api<?>> all() {
    return byKey.values();
  }
}
