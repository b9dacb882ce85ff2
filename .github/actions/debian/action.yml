name: Prepare Debian
description: Installs in a Debian 12 container what .ci/release and .ci/soak need. They install the other programs themselves.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -q
        apt-get install -q -y --no-install-recommends maven procps
    - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
      with: {distribution: temurin, java-version: "25"}
    - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
      with: {node-version: "20"}
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      with: {init-shell: none}
