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
 * Tells clients which APIs there are, in which versions. Clients ask this first. Immutable.
 *
 * <p>The only feature is {@code transaction.version} 2 (KIP-890), so that a late request cannot hit
 * the next transaction.
 */
final class ApiVersions implements Handler<ApiVersionsRequestData> {
  /** From version 5 on, clients name the cluster that they want (KIP-1242). */
  static final short HIGHEST = 4;

  /** The first version in which clients say which software they are. */
  private static final short NAMES_SOFTWARE = 3;

  private static final Pattern SOFTWARE =
      Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9\\-.]*[a-zA-Z0-9])?");

  /**
   * Clients of versions before 4.0 take a server without the oldest versions for one without
   * compression (KAFKA-18659). Requests of these versions are refused all the same.
   */
  private static final short OLDEST_PRODUCE = 0;

  private static final String TRANSACTIONS = "transaction.version";
  private static final short TRANSACTION_VERSION = 2;

  private final Collection<Api<?>> apis;

  ApiVersions(Collection<Api<?>> apis) {
    this.apis = apis;
  }

  @Override
  public Response handle(Call<ApiVersionsRequestData> call) {
    ApiVersionsRequestData asked = call.body();
    if (call.version() >= NAMES_SOFTWARE
        && !(SOFTWARE.matcher(asked.clientSoftwareName()).matches()
            && SOFTWARE.matcher(asked.clientSoftwareVersion()).matches())) {
      return new Response.Ready(
          new ApiVersionsResponse(
              new ApiVersionsResponseData().setErrorCode(Errors.INVALID_REQUEST.code())));
    }
    ApiVersionCollection versions = new ApiVersionCollection();
    Stream.concat(Stream.of(own()), apis.stream().map(ApiVersions::versions))
        .sorted(Comparator.comparingInt(ApiVersion::apiKey))
        .forEach(versions::mustAdd);
    var answer = new ApiVersionsResponseData().setApiKeys(versions);
    if (call.version() >= NAMES_SOFTWARE) {
      answer.setFinalizedFeaturesEpoch(0);
      answer
          .supportedFeatures()
          .add(
              new ApiVersionsResponseData.SupportedFeatureKey()
                  .setName(TRANSACTIONS)
                  .setMinVersion(TRANSACTION_VERSION)
                  .setMaxVersion(TRANSACTION_VERSION));
      answer
          .finalizedFeatures()
          .add(
              new ApiVersionsResponseData.FinalizedFeatureKey()
                  .setName(TRANSACTIONS)
                  .setMinVersionLevel(TRANSACTION_VERSION)
                  .setMaxVersionLevel(TRANSACTION_VERSION));
    }
    return new Response.Ready(new ApiVersionsResponse(answer));
  }

  /**
   * Returns the answer to a request of an unknown version. It has the form of version 0, which each
   * client understands, and tells in which version to ask again (KIP-511).
   */
  static ApiVersionsResponseData unknownVersion() {
    ApiVersionCollection versions = new ApiVersionCollection();
    versions.add(own());
    return new ApiVersionsResponseData()
        .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
        .setApiKeys(versions);
  }

  private static ApiVersion own() {
    return new ApiVersion()
        .setApiKey(ApiKeys.API_VERSIONS.id)
        .setMinVersion((short) 0)
        .setMaxVersion(HIGHEST);
  }

  private static ApiVersion versions(Api<?> api) {
    return new ApiVersion()
        .setApiKey(api.key().id)
        .setMinVersion(api.key() == ApiKeys.PRODUCE ? OLDEST_PRODUCE : api.lowest())
        .setMaxVersion(api.highest());
  }
}
