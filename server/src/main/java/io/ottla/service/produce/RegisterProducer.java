package io.ottla.service.produce;

import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Producer;
import java.time.Duration;
import java.util.Optional;

/** Registers producers. Each registration creates a new producer. Thread-safe. */
public final class RegisterProducer {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final TopicResolver resolver;

  public RegisterProducer(TopicResolver resolver) {
    this.resolver = resolver;
  }

  /**
   * Registers a producer, and blocks until the registration is committed.
   *
   * @param cluster empty for the default cluster
   * @param name a label of 1 to 249 printable characters, which need not be unique
   */
  public Producer register(Optional<String> cluster, String name) {
    if (!Names.isLabel(name)) {
      throw ServiceException.invalid("name", "name must have 1 to 249 printable characters");
    }
    var command = new MetadataCommand.RegisterProducer(name, resolver.authorization().owner());
    MetadataResult result = resolver.cluster(cluster).submit(command, TIMEOUT);
    if (!(result instanceof MetadataResult.ProducerRegistered(Producer producer))) {
      throw new ServiceException(ErrorCode.NOT_READY, "the cluster is not ready");
    }
    return producer;
  }
}
