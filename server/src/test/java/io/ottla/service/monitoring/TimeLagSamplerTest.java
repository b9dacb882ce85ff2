package io.ottla.service.monitoring;

import static io.ottla.cluster.runtime.Interceptors.intercept;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.storage.log.Logs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimeLagSamplerTest {
  private final AtomicLong nowMs = new AtomicLong(3_000);
  private final IdleTracker tracker = new IdleTracker(Duration.ZERO);
  private final AtomicInteger lookups = new AtomicInteger();

  @Test
  void lagOfAnIdleClusterGrowsWithoutReads(@TempDir Path data) throws IOException {
    try (var deployment = TestDeployment.open(new TestTime(nowMs::get), data)) {
      ServingCluster cluster =
          intercept(ServingCluster.class, createLaggingGroup(deployment), this::filter);
      var sampler =
          new TimeLagSampler(
              intercept(
                  TopicResolver.class,
                  deployment.deployment(),
                  (method, result) -> method.equals("clusters") ? List.of(cluster) : result));
      nowMs.addAndGet(2_000);
      sampler.sample();
      assertThat(sampler.lagMs(cluster, "g", "t")).hasValue(2_000);
      lookups.set(0);

      nowMs.addAndGet(10_000);
      sampler.sample();

      assertThat(sampler.lagMs(cluster, "g", "t")).hasValue(12_000);
      assertThat(lookups).hasValue(0);

      tracker.markActive();
      sampler.sample();

      assertThat(sampler.lagMs(cluster, "g", "t")).hasValue(12_000);
      assertThat(lookups).hasPositiveValue();
    }
  }

  private Object filter(String method, Object result) {
    if (method.startsWith("dataGroup")) {
      lookups.incrementAndGet();
    }
    return method.equals("stateTracker") ? tracker : result;
  }

  private static ServingCluster createLaggingGroup(TestDeployment deployment) {
    deployment.createCluster("c", 1);
    UUID topicId = deployment.createTopic("t", 1).topicId();
    ServingCluster cluster = deployment.deployment().clusters().getFirst();
    var append = new DataCommand.Append(topicId, 0, Logs.batch(1_000, "x"), Optional.empty());
    cluster.dataGroup(1).accumulator().submitAndAwait(List.of(append));
    try (var coordinators = GroupCoordinators.start(deployment.deployment())) {
      var settings =
          new ConsumerSettings(
              List.of("t"), new StartFrom.Earliest(), 45_000, false, Optional.empty());
      var consumer =
          new Consumers.NewConsumer(
              Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN);
      new Consumers(deployment.deployment(), coordinators).create(consumer);
    }
    return cluster;
  }
}
