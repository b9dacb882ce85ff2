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
    - uses: ./.github/actions/tools
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
      with: {init-shell: none}
