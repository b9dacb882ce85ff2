package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.handler.cluster.ClusterApis;
import io.ottla.kafka.handler.cluster.UserApis;
import io.ottla.kafka.handler.fetch.FetchApis;
import io.ottla.kafka.handler.group.GroupApis;
import io.ottla.kafka.handler.produce.ProduceApis;
import io.ottla.kafka.handler.share.ShareGroups;
import io.ottla.kafka.handler.share.ShareSessions;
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

/** The supported APIs, indexed by API key. Immutable. */
public final class ApiTable {
  private final Map<Short, Api<?>> byKey;

  private ApiTable(Map<Short, Api<?>> byKey) {
    this.byKey = byKey;
  }

  /** Returns a table of the given APIs, plus ApiVersions and the SASL APIs. */
  public static ApiTable of(Collection<Api<?>> apis) {
    List<Api<?>> allApis = new ArrayList<>(apis);
    allApis.add(Api.of(ApiKeys.SASL_HANDSHAKE, 0, 1, ApiTable::handledByConnection));
    allApis.add(Api.of(ApiKeys.SASL_AUTHENTICATE, 0, 2, ApiTable::handledByConnection));
    ApiVersions versions = new ApiVersions(List.copyOf(allApis));
    allApis.add(Api.of(ApiKeys.API_VERSIONS, 0, ApiVersions.MAX_VERSION, versions));
    allApis.forEach(api -> ApiPermission.of(api.key())); // fail at startup if one is undefined
    return new ApiTable(
        allApis.stream()
            .collect(Collectors.toUnmodifiableMap(api -> api.key().id, Function.identity())));
  }

  private static Response handledByConnection(Call<? extends ApiMessage> call) {
    throw new IllegalStateException(
        "SASL request must be handled by the connection: " + call.body());
  }

  /** Returns the table of all supported APIs. */
  static ApiTable standard(AutoTopicCreation autoCreation, ShareSessions shareSessions) {
    return of(
        Stream.of(
                ClusterApis.all(autoCreation),
                UserApis.all(),
                ProduceApis.all(),
                FetchApis.all(),
                TransactionApis.all(),
                GroupApis.all(),
                ShareGroups.apis(shareSessions),
                TopicApis.all(autoCreation.isEnabled()))
            .<Api<?>>flatMap(List::stream)
            .toList());
  }

  /** Returns the API with the given key, or null if it is not supported. */
  @Nullable Api<?> find(short key) {
    return byKey.get(key);
  }
}
