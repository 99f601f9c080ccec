# Publishes the version that a tag names. docs/internals/packaging.md describes the settings that the repository needs.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release-${{ github.ref_name }}

env:
  REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
  REGISTRY: ghcr.io/${{ github.repository_owner }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: mambaorg/micromamba:debian12
      options: --user root --privileged --cgroupns host --volume /tmp # ci.yml explains these.
    steps:
      - run: apt-get update && apt-get install --yes ca-certificates git python3
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The version is checked against the earlier releases.
          persist-credentials: false
      - run: scripts/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/release --with-sources --tag "$GITHUB_REF_NAME" --repository "$REPOSITORY" --registry "$REGISTRY"
      - name: Test the files
        run: echo 0 >/sys/fs/cgroup/cgroup.procs && scripts/test system/release
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: build/dist
          compression-level: 0
          if-no-files-found: error

  # Only this job has the signing key and may write, and it runs none of the code that the build has downloaded.
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04 # This image has gh, helm and skopeo.
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: build/dist
      - name: Sign
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
        run: |
          umask 077
          trap 'rm -f "$RUNNER_TEMP/key"' EXIT
          printf '%s\n' "${SIGNING_KEY:?add this secret to the environment release, and run this job again}" |
            tr -d '\r' >"$RUNNER_TEMP/key"
          scripts/release --sign-only --key "$RUNNER_TEMP/key"
      - name: Publish
        run: |
          skopeo login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          scripts/publish --tag "$GITHUB_REF_NAME" --repository "$REPOSITORY" --registry "$REGISTRY"

  site:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: build/dist
      - name: Unpack the manual
        run: mkdir build/site && tar -xzf build/dist/logship-*-manual.tar.gz --strip-components 1 -C build/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
      - uses: actions/deploy-pages@v5
