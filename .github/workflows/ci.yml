name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # release.yml runs these tests too.

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: mambaorg/micromamba:debian12
      # The tests create namespaces, cgroups and containers, and overlayfs cannot be stacked on the container's root.
      options: --user root --privileged --cgroupns host --volume /tmp
    steps:
      - run: apt-get update && apt-get install --yes ca-certificates git python3
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build an earlier release.
      - run: scripts/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # With cgroup v2, only the root cgroup can both have processes and pass controllers on to the tests' machines.
      - run: echo 0 >/sys/fs/cgroup/cgroup.procs && .ci/run

  # Its libraries are newer than those of the full suite.
  debian-13:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container:
      image: mambaorg/micromamba:debian13
      options: --user root
    steps:
      - run: apt-get update && apt-get install --yes ca-certificates git
      - uses: actions/checkout@v4
      - run: scripts/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - run: scripts/setup && TARGET=logship scripts/build
