package io.ottla.kafka.server;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import java.util.Collection;
import java.util.Comparator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsResponse;

/**
 * Handles ApiVersions, which clients send first to discover the supported APIs and versions.
 * Immutable.
 *
 * <p>The only advertised feature is {@code transaction.version} 2 (KIP-890), which prevents a
 * delayed request from affecting the next transaction.
 */
final class ApiVersions implements Handler<ApiVersionsRequestData> {
  /** Version 5, in which clients specify the expected cluster (KIP-1242), is not supported. */
  static final short MAX_VERSION = 4;

  /** The first version that includes the client's software name and version. */
  private static final short SOFTWARE_NAME_VERSION = 3;

  private static final Pattern SOFTWARE_PATTERN =
      Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9\\-.]*[a-zA-Z0-9])?");

  /**
   * Produce is advertised from version 0, because some clients that predate Kafka 4.0 otherwise
   * disable compression (KAFKA-18659). Requests with these old versions are still rejected.
   */
  private static final short MIN_ADVERTISED_PRODUCE_VERSION = 0;

  private static final String TRANSACTION_FEATURE = "transaction.version";
  private static final short TRANSACTION_VERSION = 2;

  private final Collection<Api<?>> apis;

  ApiVersions(Collection<Api<?>> apis) {
    this.apis = apis;
  }

  @Override
  public Response handle(Call<ApiVersionsRequestData> call) {
    ApiVersionsRequestData request = call.body();
    if (call.version() >= SOFTWARE_NAME_VERSION
        && !(SOFTWARE_PATTERN.matcher(request.clientSoftwareName()).matches()
            && SOFTWARE_PATTERN.matcher(request.clientSoftwareVersion()).matches())) {
      return new Response.Ready(
          new ApiVersionsResponse(
              new ApiVersionsResponseData().setErrorCode(Errors.INVALID_REQUEST.code())));
    }
    ApiVersionCollection versions = new ApiVersionCollection();
    Stream.concat(Stream.of(apiVersionsRange()), apis.stream().map(ApiVersions::versionRange))
        .sorted(Comparator.comparingInt(ApiVersion::apiKey))
        .forEach(versions::mustAdd);
    var response = new ApiVersionsResponseData().setApiKeys(versions);
    if (call.version() >= SOFTWARE_NAME_VERSION) {
      response.setFinalizedFeaturesEpoch(0);
      response
          .supportedFeatures()
          .add(
              new ApiVersionsResponseData.SupportedFeatureKey()
                  .setName(TRANSACTION_FEATURE)
                  .setMinVersion(TRANSACTION_VERSION)
                  .setMaxVersion(TRANSACTION_VERSION));
      response
          .finalizedFeatures()
          .add(
              new ApiVersionsResponseData.FinalizedFeatureKey()
                  .setName(TRANSACTION_FEATURE)
                  .setMinVersionLevel(TRANSACTION_VERSION)
                  .setMaxVersionLevel(TRANSACTION_VERSION));
    }
    return new Response.Ready(new ApiVersionsResponse(response));
  }

  /**
   * Returns the response to an unsupported ApiVersions version. It is sent as version 0, which
   * every client can parse, and lists the versions to retry with (KIP-511).
   */
  static ApiVersionsResponseData unsupportedVersionResponse() {
    ApiVersionCollection versions = new ApiVersionCollection();
    versions.add(apiVersionsRange());
    return new ApiVersionsResponseData()
        .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
        .setApiKeys(versions);
  }

  private static ApiVersion apiVersionsRange() {
    return new ApiVersion()
        .setApiKey(ApiKeys.API_VERSIONS.id)
        .setMinVersion((short) 0)
        .setMaxVersion(MAX_VERSION);
  }

  private static ApiVersion versionRange(Api<?> api) {
    return new ApiVersion()
        .setApiKey(api.key().id)
        .setMinVersion(
            api.key() == ApiKeys.PRODUCE ? MIN_ADVERTISED_PRODUCE_VERSION : api.minVersion())
        .setMaxVersion(api.maxVersion());
  }
}
