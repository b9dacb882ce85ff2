package io.ottla.kafka.handler.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.kafka.handler.fetch.ServedTopics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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

/** What Kafka's own client for administrators learns about a cluster. */
class JavaAdminTest {
  @TempDir private static Path directory;
  private static ServedTopics served;
  private static Admin admin;

  @BeforeAll
  static void open() throws IOException {
    served = new ServedTopics(directory);
    admin = Admin.create(Map.of("bootstrap.servers", served.listen()));
  }

  @AfterAll
  static void close() throws IOException {
    admin.close();
    served.close();
  }

  /** MirrorMaker goes on quietly after this error, and after no other. */
  @Test
  void aclsAreRefusedAsByAKafkaWithoutAnAuthorizer() {
    var acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
            new AccessControlEntry("User:app", "*", AclOperation.READ, AclPermissionType.ALLOW));

    for (KafkaFuture<?> answer :
        List.of(
            admin.describeAcls(acl.toFilter()).values(),
            admin.createAcls(List.of(acl)).all(),
            admin.deleteAcls(List.of(acl.toFilter())).all())) {
      assertThatThrownBy(answer::get)
          .cause()
          .isInstanceOf(SecurityDisabledException.class)
          .hasMessageContaining("tokens");
    }
  }

  @Test
  void noPartitionIsBeingMoved() throws Exception {
    assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
  }

  @Test
  void anAdministratorMayDoAllThatKafkaKnowsOfAClusterAsAWhole() throws Exception {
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
  void aBrokersDirectoryHasTheSizeOfItsDisk() throws Exception {
    long totalBytes = directory.toFile().getTotalSpace();

    LogDirDescription described =
        admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).get("c1/broker-1");

    assertThat(described.totalBytes()).hasValue(totalBytes);
    assertThat(described.usableBytes().orElseThrow()).isStrictlyBetween(0L, totalBytes);
  }
}
