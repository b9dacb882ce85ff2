package io.ottla.kafka.handler.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.server.KafkaClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests cluster-level requests with the Kafka Java admin client. */
class JavaAdminTest {
  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static Admin admin;

  @BeforeAll
  static void open() throws IOException {
    broker = new SingleBrokerFixture(directory);
    admin = Admin.create(KafkaClients.config(broker.listen()));
  }

  @AfterAll
  static void close() throws IOException {
    admin.close();
    broker.close();
  }

  /** SECURITY_DISABLED is the only error that MirrorMaker silently ignores. */
  @Test
  void aclRequestsFailAsInKafkaWithoutAuthorizer() {
    var acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
            new AccessControlEntry("User:app", "*", AclOperation.READ, AclPermissionType.ALLOW));

    for (KafkaFuture<?> future :
        List.of(
            admin.describeAcls(acl.toFilter()).values(),
            admin.createAcls(List.of(acl)).all(),
            admin.deleteAcls(List.of(acl.toFilter())).all())) {
      assertThatThrownBy(future::get)
          .cause()
          .isInstanceOf(SecurityDisabledException.class)
          .hasMessageContaining("tokens");
    }
  }

  @Test
  void listsNoPartitionReassignments() throws Exception {
    assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
  }

  @Test
  void adminIsAuthorizedForAllClusterOperations() throws Exception {
    var options = new DescribeClusterOptions().includeAuthorizedOperations(true);

    assertThat(admin.describeCluster(options).authorizedOperations().get())
        .containsExactlyInAnyOrder(
            AclOperation.ALTER,
            AclOperation.ALTER_CONFIGS,
            AclOperation.CLUSTER_ACTION,
            AclOperation.CREATE,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.IDEMPOTENT_WRITE);
  }

  @Test
  void logDirReportsDiskCapacity() throws Exception {
    long totalBytes = directory.toFile().getTotalSpace();

    LogDirDescription logDir =
        admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).get("c1/broker-1");

    assertThat(logDir.totalBytes()).hasValue(totalBytes);
    assertThat(logDir.usableBytes().orElseThrow()).isStrictlyBetween(0L, totalBytes);
  }
}
