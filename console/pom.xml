<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.ottla</groupId>
    <artifactId>ottla</artifactId>
    <version>2.0.0</version>
  </parent>

  <artifactId>ottla-console</artifactId>
  <name>Ottla console</name>
  <description>Static resources of the web console and the API reference.</description>

  <properties>
    <preact.version>11.3.1</preact.version>
    <uplot.version>1.6.32</uplot.version>
  </properties>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- Unmodified files of npm packages whose latest release has no WebJar. The SBOM takes the version from the directory's name. -->
      <resource>
        <directory>src/main/vendor/preact-${preact.version}</directory>
        <targetPath>io/ottla/console</targetPath>
        <excludes><exclude>*.mjs</exclude></excludes>
      </resource>
      <resource>
        <directory>src/main/vendor/uplot-${uplot.version}</directory>
        <targetPath>io/ottla/console</targetPath>
        <excludes><exclude>*.js</exclude></excludes>
      </resource>
      <!-- It is not bundled, because only a server with an identity provider needs it. -->
      <resource>
        <directory>src/main/vendor/oidc-client-ts-3.5.0</directory>
        <targetPath>io/ottla/console</targetPath>
      </resource>
      <!-- Only the licence, because the code is bundled in oidc-client-ts. -->
      <resource>
        <directory>src/main/vendor/jwt-decode-4.0.0</directory>
        <targetPath>io/ottla/console</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>scalar</id>
            <phase>generate-resources</phase>
            <goals><goal>unpack</goal></goals>
            <configuration>
              <artifactItems>
                <!-- This jar has no licence file, so build/scalar-licenses.mjs writes scalar.LICENSE.txt. -->
                <artifactItem>
                  <groupId>com.scalar.maven</groupId>
                  <artifactId>scalar-core</artifactId>
                  <version>${scalar.version}</version>
                  <includes>**/scalar.js</includes>
                  <outputDirectory>${project.build.outputDirectory}/io/ottla/reference</outputDirectory>
                  <fileMappers>
                    <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper/>
                  </fileMappers>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
          <execution>
            <id>closure-compiler</id>
            <phase>generate-resources</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>com.google.javascript</groupId>
                  <artifactId>closure-compiler</artifactId>
                  <version>${closure-compiler.version}</version>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Bundles the modules that app.js imports. ConsoleTypesTest checks their types, so that this build does not wait for it. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>bundle</id>
            <phase>compile</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <workingDirectory>${project.basedir}/src/main</workingDirectory>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>-jar</argument>
                <argument>${project.build.directory}/closure-compiler-${closure-compiler.version}.jar</argument>
                <argument>--js=js/*.js</argument>
                <argument>--js=vendor/preact-${preact.version}/*.mjs</argument>
                <argument>--js=vendor/uplot-${uplot.version}/*.js</argument>
                <argument>--entry_point=js/app.js</argument>
                <argument>--dependency_mode=PRUNE</argument>
                <argument>--module_resolution=BROWSER_WITH_TRANSFORMED_PREFIXES</argument>
                <argument>--browser_resolver_prefix_replacements=preact=/vendor/preact-${preact.version}/preact.mjs</argument>
                <argument>--language_in=UNSTABLE</argument>
                <argument>--language_out=NO_TRANSPILE</argument>
                <argument>--isolation_mode=IIFE</argument>
                <argument>--emit_use_strict</argument>
                <argument>--env=CUSTOM</argument>
                <argument>--warning_level=QUIET</argument>
                <argument>--js_output_file=${project.build.outputDirectory}/io/ottla/console/bundle.js</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Lists Scalar in the SBOM. -->
      <id>sbom</id>
      <dependencies>
        <dependency>
          <groupId>com.scalar.maven</groupId>
          <artifactId>scalar-core</artifactId>
          <version>${scalar.version}</version>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
