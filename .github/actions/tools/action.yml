name: Install the tools
description: Installs Java 25, Node 26 and Maven 3.10. The machine's own Maven, of any version, downloads that.

inputs:
  cache:
    description: maven, to cache the downloaded libraries between runs
    default: ""

runs:
  using: composite
  steps:
    - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
      with: {distribution: temurin, java-version: "25", check-latest: true, cache: "${{ inputs.cache }}"}
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with: {node-version: "26"}
    - shell: bash
      run: |
        cd "$RUNNER_TEMP"
        version=3.10.3
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
          "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" -DoutputDirectory=.
        tar xzf "apache-maven-$version-bin.tar.gz"
        echo "$PWD/apache-maven-$version/bin" >>"$GITHUB_PATH"
