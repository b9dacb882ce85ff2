<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.ottla</groupId>
  <artifactId>ottla</artifactId>
  <version>1.0.0-rc.1</version>
  <packaging>pom</packaging>
  <name>Ottla</name>
  <description>A replicated, partitioned log that is spoken to over plain HTTP.</description>

  <!-- A module may need only modules above it; ARCHITECTURE.md says what each one is. -->
  <modules>
    <module>qa/testkit</module>
    <module>ratis-patch</module>
    <module>console</module>
    <module>server</module>
    <module>clients/java</module>
    <module>qa/tools</module>
    <module>cli</module>
    <module>qa/system-tests</module>
    <module>qa/architecture</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <!-- Every dependency's and plugin's version stands here and nowhere else. -->
    <ratis.version>3.3.0</ratis.version>
    <helidon.version>4.5.0</helidon.version>
    <jackson.version>3.1.0</jackson.version>
    <re2j.version>1.8</re2j.version>
    <sqlite-jdbc.version>3.53.2.0</sqlite-jdbc.version>
    <lz4-java.version>1.13.0</lz4-java.version>
    <zstd-jni.version>1.5.7-28</zstd-jni.version>
    <snappy-java.version>1.1.10.12</snappy-java.version>
    <pcollections.version>5.0.0</pcollections.version>
    <caffeine.version>3.2.4</caffeine.version>
    <bucket4j.version>8.21.0</bucket4j.version>
    <nimbus-jose-jwt.version>10.10</nimbus-jose-jwt.version>
    <slf4j.version>2.0.18</slf4j.version>
    <logback.version>1.5.37</logback.version>
    <logstash-logback-encoder.version>9.0</logstash-logback-encoder.version>
    <kafka.version>4.4.0</kafka.version>
    <junit.version>6.1.3</junit.version>
    <preact.version>10.27.2</preact.version>
    <uplot.version>1.6.30</uplot.version>
    <json-schema-validator.version>3.0.9</json-schema-validator.version>
    <assertj.version>3.27.7</assertj.version>
    <bytebuddy.version>1.18.3</bytebuddy.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <standardwebhooks.version>1.3.0</standardwebhooks.version>
    <awaitility.version>4.3.0</awaitility.version>
    <playwright.version>1.64.0</playwright.version>
    <axe-core.version>4.11.0</axe-core.version>
    <closure-compiler.version>v20261118</closure-compiler.version>
    <prometheus-metrics.version>1.10.0</prometheus-metrics.version>
    <picocli.version>4.7.7</picocli.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <errorprone.version>2.52.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <jspecify.version>1.0.1</jspecify.version>
    <checkstyle.version>12.3.1</checkstyle.version>
    <google-java-format.version>1.35.0</google-java-format.version>
    <!-- The toolchain's Java; see also the profile `own-jdk`. -->
    <java.command>java</java.command>
    <!-- Flags that every JVM running Ottla needs; `./ottla` passes the same. -->
    <jvm.flags>--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED</jvm.flags>
    <!-- Loading and compiling classes cause no full collection. Only Linux knows the flag for huge pages. `.mvn/jvm.config` is alike. -->
    <!-- Java's counters stay out of a mapped file, which lets a busy disk stop all threads. -->
    <test.memory.flags>-XX:+PerfDisableSharedMem -XX:MetaspaceSize=128m -XX:ReservedCodeCacheSize=240m -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</test.memory.flags>
    <!-- Tests' JVMs live for minutes at most: the quick compiler leaves the processors to the tests. -->
    <test.jvm.flags>${jvm.flags} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms768m -Xmx768m ${test.memory.flags} -Dottla.full=${ottla.full}</test.jvm.flags>
    <ottla.full>false</ottla.full>
    <!-- Only `mvn verify -Pfull` runs these, as together they take as long as all the others. `-Dtest` and `-Dit.test` run whatever they name. -->
    <slow.tests>
      **/RecoveryModelTest.java, **/GroupRecoveryTest.java, **/LostDirectoriesTest.java, **/PowerCutTest.java,
      **/SlowLinksTest.java, **/SlowNodesTest.java,
      **/GrowthTest.java, **/MovingLeadTest.java, **/ClientMemoryTest.java, **/SurvivingProducerTest.java, **/DocumentsIT.java, **/GrowthIT.java,
      **/RecoverIT.java, **/system/NodesIT.java, **/KafkaNodesIT.java, **/KafkaRollingStopsIT.java, **/KafkaProducerIT.java,
      **/KafkaExactlyOnceIT.java, **/BigGroupIT.java, **/ManyConnectionsIT.java, **/FullSharesIT.java, **/StreamResumeIT.java,
      **/BrowserStreamIT.java, **/InterruptedChangesIT.java, **/*ChaosIT.java, **/*AttackIT.java, **/SeededBugsIT.java,
      **/RotOnNodesTest.java, **/RecoveredMetadataTest.java, **/MoreNodesIT.java, **/BankIT.java
    </slow.tests>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-ratis-patch</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-tools</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ottla</groupId><artifactId>ottla-cli</artifactId><version>${project.version}</version></dependency>

      <!-- The module `engine` has the classes of ratis-common, but for two. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
        <exclusions><exclusion><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server-api</artifactId>
        <version>${ratis.version}</version>
        <exclusions><exclusion><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-proto</artifactId><version>${ratis.version}</version></dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
        <exclusions><exclusion><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-api</artifactId>
        <version>${ratis.version}</version>
        <exclusions><exclusion><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-thirdparty-misc</artifactId><version>1.1.0</version></dependency>

      <dependency><groupId>io.helidon</groupId><artifactId>helidon-bom</artifactId><version>${helidon.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>tools.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>

      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>${sqlite-jdbc.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>${lz4-java.version}</version></dependency>
      <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>${zstd-jni.version}</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>${snappy-java.version}</version></dependency>
      <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId><version>${pcollections.version}</version></dependency>
      <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>${caffeine.version}</version></dependency>
      <dependency><groupId>com.bucket4j</groupId><artifactId>bucket4j_jdk17-core</artifactId><version>${bucket4j.version}</version></dependency>
      <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId><version>${nimbus-jose-jwt.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>net.logstash.logback</groupId><artifactId>logstash-logback-encoder</artifactId><version>${logstash-logback-encoder.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-bom</artifactId><version>${prometheus-metrics.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <!-- Only the compiler and its checks read these annotations. Modules name this first, as a library of Ratis' contains the same classes. -->
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version><scope>provided</scope></dependency>
      <dependency><groupId>com.google.googlejavaformat</groupId><artifactId>google-java-format</artifactId><version>${google-java-format.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId><version>${bytebuddy.version}</version></dependency>
      <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><version>${bytebuddy.version}</version></dependency>
      <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>${json-schema-validator.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>com.standardwebhooks</groupId><artifactId>standardwebhooks</artifactId><version>${standardwebhooks.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><version>${playwright.version}</version></dependency>
      <dependency><groupId>com.microsoft.playwright</groupId><artifactId>driver-bundle</artifactId><version>${playwright.version}</version></dependency>
      <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><version>${axe-core.version}</version></dependency>
      <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>dequeutilites</artifactId><version>${axe-core.version}</version></dependency>
      <dependency><groupId>com.google.javascript</groupId><artifactId>closure-compiler</artifactId><version>${closure-compiler.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.4.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.21.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.14.1</version>
          <configuration>
            <showWarnings>true</showWarnings>
            <parameters>true</parameters>
            <compilerArgs>
              <arg>-Xlint:all,-processing,-classfile,-exports,-requires-automatic</arg>
              <arg>-Werror</arg>
              <!-- A Maven on an older Java starts a javac for each compilation. The quick compiler and the simple collector cost least there. -->
              <arg>-J-XX:TieredStopAtLevel=1</arg>
              <arg>-J-XX:+UseSerialGC</arg>
              <!-- The first compiler leaves its loaded classes to the next ones. -->
              <arg>-J-XX:+AutoCreateSharedArchive</arg>
              <arg>-J-XX:SharedArchiveFile=${maven.multiModuleProjectDirectory}/target/javac.jsa</arg>
              <arg>-J-Xlog:disable</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.5.4</version>
          <configuration>
            <argLine>${test.jvm.flags}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <excludes>
              <exclude>**/*$*</exclude>
              <exclude>${slow.tests}</exclude>
            </excludes>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.5.4</version>
          <configuration>
            <argLine>${test.jvm.flags}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <excludes>
              <exclude>**/*$*</exclude>
              <exclude>${slow.tests}</exclude>
            </excludes>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.6.3</version>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-source-plugin</artifactId><version>3.4.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version></plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <id>tools-and-versions</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.8.7,)</version></requireMavenVersion>
                <requireJavaVersion><version>[17,)</version></requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-toolchains-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <goals><goal>select-jdk-toolchain</goal></goals>
          </execution>
        </executions>
        <configuration>
          <version>[25,26)</version>
          <discoverToolchains>true</discoverToolchains>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-checkstyle-plugin</artifactId>
        <version>3.6.0</version>
        <dependencies>
          <dependency>
            <groupId>com.puppycrawl.tools</groupId>
            <artifactId>checkstyle</artifactId>
            <version>${checkstyle.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>sizes</id>
            <phase>validate</phase>
            <goals><goal>check</goal></goals>
            <configuration>
              <configLocation>${maven.multiModuleProjectDirectory}/build/checkstyle.xml</configLocation>
              <includeTestSourceDirectory>true</includeTestSourceDirectory>
              <consoleOutput>true</consoleOutput>
              <violationSeverity>warning</violationSeverity>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>declared-is-used</id>
            <phase>process-test-classes</phase>
            <goals><goal>analyze-only</goal></goals>
            <configuration>
              <failOnWarning>true</failOnWarning>
              <ignoreNonCompile>true</ignoreNonCompile>
              <ignoredUnusedDeclaredDependencies>
                <ignoredUnusedDeclaredDependency>org.junit.jupiter:junit-jupiter</ignoredUnusedDeclaredDependency>
              </ignoredUnusedDeclaredDependencies>
              <ignoredUsedUndeclaredDependencies>
                <ignoredUsedUndeclaredDependency>org.junit.jupiter:*</ignoredUsedUndeclaredDependency>
              </ignoredUsedUndeclaredDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Error Prone and NullAway are part of each compilation. Only `./ottla` builds without them, and says ottla.run. -->
      <id>error-prone</id>
      <activation><property><name>!ottla.run</name></property></activation>
      <properties>
        <!-- The command line sets these fields before it runs a command. -->
        <nullaway.fields>picocli.CommandLine.(Option|Parameters|ArgGroup|Mixin|Spec|ParentCommand)</nullaway.fields>
        <!-- These return null only where the callers know that they do not: for a missing key, the parent of a root, an unset reference. -->
        <nullaway.maps>java.util.Map.get,java.util.HashMap.get,java.util.SortedMap.get,java.util.TreeMap.get</nullaway.maps>
        <nullaway.shared>java.util.concurrent.ConcurrentHashMap.get,java.util.concurrent.atomic.AtomicReference.get</nullaway.shared>
        <nullaway.paths>java.nio.file.Path.getFileName,java.nio.file.Path.getParent</nullaway.paths>
        <nullaway.errors>java.lang.Throwable.getCause,java.lang.Throwable.getMessage</nullaway.errors>
        <nullaway.methods>${nullaway.maps},${nullaway.shared},${nullaway.paths},${nullaway.errors}</nullaway.methods>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <annotationProcessorPaths>
                  <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                  <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
                </annotationProcessorPaths>
                <compilerArgs combine.children="append">
                  <arg>-proc:none</arg>
                  <arg>-XDcompilePolicy=simple</arg>
                  <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                  <arg>--should-stop=ifError=FLOW</arg>
                  <!-- For a javac of its own. `.mvn/jvm.config` says the same for a Maven that compiles in its own JVM. -->
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                  <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                  <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                  <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
                </compilerArgs>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-Xplugin:ErrorProne -XepOpt:NullAway:AnnotatedPackages=io.ottla -XepOpt:NullAway:ExcludedFieldAnnotations=${nullaway.fields} -XepOpt:NullAway:IgnoreLibraryModelsFor=${nullaway.methods}</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
                <execution>
                  <id>default-testCompile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <!-- Tests give nulls to see what happens, and set their fields before each test. -->
                      <arg>-Xplugin:ErrorProne -Xep:NullAway:OFF</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- A Maven that runs on Java 25 selects no toolchain. The `java` on the PATH may still be an older one. -->
      <id>own-jdk</id>
      <activation><jdk>[25,26)</jdk></activation>
      <properties>
        <java.command>${java.home}/bin/java</java.command>
      </properties>
    </profile>
    <profile>
      <!-- `mvn verify -Pfull` runs every test. -->
      <id>full</id>
      <properties>
        <slow.tests>none</slow.tests>
        <ottla.full>true</ottla.full>
      </properties>
    </profile>
    <profile>
      <!-- `mvn -N -Pformat initialize` rewrites every source file in the project's format. -->
      <id>format</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <inherited>false</inherited>
            <executions>
              <execution>
                <id>formatter</id>
                <phase>validate</phase>
                <goals><goal>copy</goal></goals>
                <configuration>
                  <artifactItems>
                    <artifactItem>
                      <groupId>com.google.googlejavaformat</groupId>
                      <artifactId>google-java-format</artifactId>
                      <version>${google-java-format.version}</version>
                      <classifier>all-deps</classifier>
                    </artifactItem>
                  </artifactItems>
                  <outputDirectory>${project.build.directory}</outputDirectory>
                  <stripVersion>true</stripVersion>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <inherited>false</inherited>
            <executions>
              <execution>
                <id>format-sources</id>
                <phase>initialize</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.command}</executable>
                  <arguments>
                    <argument>-cp</argument>
                    <argument>${project.build.directory}/google-java-format-all-deps.jar</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</argument>
                    <argument>--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</argument>
                    <argument>${project.basedir}/build/FormatSources.java</argument>
                    <argument>${project.basedir}</argument>
                    <argument>${project.build.directory}/formatted</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
