# Publishes a release for a tag. `cargo xtask release` builds and checks the files, and `cargo xtask publish` uploads them.
# A failed job can be repeated. Started by hand for a branch, the workflow is a rehearsal and publishes nothing.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
env:
  TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
defaults:
  run:
    shell: bash
jobs:
  other-systems:
    strategy:
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: rustup target add aarch64-apple-darwin x86_64-apple-darwin
        if: runner.os == 'macOS'
      - run: cargo xtask release ${TAG:+--tag "$TAG"}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: program-${{ matrix.os }}
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  freebsd:
    # Dynflare has not been used on FreeBSD yet, so an error there does not stop the release.
    continue-on-error: true
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: build in a virtual machine
        uses: vmactions/freebsd-vm@d0518f912576ae759075aa00fb9fe27037940271 # v1.5.4
        with:
          # The program also runs on later releases.
          release: "14.4"
          envs: TAG
          usesh: true
          prepare: pkg install -y rust
          run: cargo xtask release ${TAG:+--tag "$TAG"} && rm -r target/cross target/debug
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: program-freebsd
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  linux:
    needs: [other-systems, freebsd]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: .github/install-cross-tools.sh
      - name: install the tools for packages
        run: |
          sudo apt-get install -y --no-install-recommends buildah rpm
          cargo install --locked cargo-cyclonedx@0.5.9
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: program-*
          path: ${{ runner.temp }}/programs
          merge-multiple: true
      - run: cargo xtask release ${TAG:+--tag "$TAG"} --include "$RUNNER_TEMP/programs"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  # Only this job can write, and it runs no code of the dependencies.
  publish:
    if: github.ref_type == 'tag'
    needs: linux
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release-files
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: release-files/*
      - name: publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$GH_TOKEN"
          cargo xtask publish release-files "ghcr.io/$GITHUB_REPOSITORY"
