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
    - uses: actions/setup-java@v5
      with: {distribution: temurin, java-version: "25"}
    - uses: actions/setup-node@v5
      with: {node-version: "20"}
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
