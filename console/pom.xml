<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.ottla</groupId>
    <artifactId>ottla</artifactId>
    <version>2.0.0-rc.1</version>
  </parent>

  <artifactId>ottla-console</artifactId>
  <name>Ottla console</name>
  <description>Static resources of the web console and the API reference.</description>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- Unmodified files of npm packages. The SBOM takes the version from the directory's name. -->
      <!-- Preact 11 has no classic script, which `Bundle` needs. -->
      <resource>
        <directory>src/main/vendor/preact-10.29.8</directory>
        <targetPath>io/ottla/console</targetPath>
      </resource>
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
      <!-- Unpacks the other JavaScript libraries and their licences, unmodified, next to the console's files. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>generate-resources</phase>
            <goals><goal>unpack</goal></goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/io/ottla/console</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>uplot</artifactId>
                  <version>${uplot.version}</version>
                  <includes>**/uPlot.iife.min.js,**/uPlot.min.css,**/${uplot.version}/LICENSE</includes>
                  <fileMappers>
                    <org.codehaus.plexus.components.io.filemappers.RegExpFileMapper>
                      <pattern>LICENSE$</pattern>
                      <replacement>uPlot.LICENSE.txt</replacement>
                    </org.codehaus.plexus.components.io.filemappers.RegExpFileMapper>
                    <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper/>
                  </fileMappers>
                </artifactItem>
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
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Lists the unpacked libraries in the SBOM. -->
      <id>sbom</id>
      <dependencies>
        <dependency>
          <groupId>org.webjars.npm</groupId>
          <artifactId>uplot</artifactId>
          <version>${uplot.version}</version>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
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
