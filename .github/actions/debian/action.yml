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
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      with: {init-shell: none}
