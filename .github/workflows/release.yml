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
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: cargo xtask publish check "$TAG" "$GITHUB_REPOSITORY" # zizmor: ignore[use-trusted-publishing] not crates.io
        if: github.ref_type == 'tag'

  required:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        part: [x86_64-linux, aarch64-linux, armv7l-linux]
    runs-on: ubuntu-24.04
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: .github/install-cross-tools.sh
      - run: sudo apt-get install -y --no-install-recommends buildah rpm
      - run: cargo xtask release "$PART"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.part }}
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  # If one of the experimental jobs fails, the release lacks its files.
  experimental-linux:
    needs: check
    continue-on-error: true
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part:
          - armv6l-linux
          - i686-linux
          - riscv64-linux
          - x86_64-openwrt
          - aarch64-openwrt
          - armv7l-openwrt
          - armv6l-openwrt
          - i686-openwrt
          - riscv64-openwrt
    runs-on: ubuntu-24.04
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: .github/install-cross-tools.sh
      - run: sudo apt-get install -y --no-install-recommends buildah rpm
      - run: cargo xtask release "$PART"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.part }}
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  experimental-systems:
    needs: check
    continue-on-error: true
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { part: macos, os: macos-15 }
          - { part: windows, os: windows-2025 }
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: rustup target add aarch64-apple-darwin x86_64-apple-darwin
        if: runner.os == 'macOS'
      - run: cargo xtask release
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.part }}
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  experimental-freebsd:
    needs: check
    continue-on-error: true
    timeout-minutes: 90
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: build in a virtual machine
        uses: vmactions/freebsd-vm@a2f9a41fa97f6848b8c3b791087dfcdaa5b473ff # v1.5.8
        with:
          # The program also runs on later releases.
          release: "14.5"
          usesh: true
          prepare: pkg install -y rust
          run: cargo xtask release && rm -r target/cross target/debug
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: freebsd
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  collect:
    needs: [required, experimental-linux, experimental-systems, experimental-freebsd]
    if: ${{ !cancelled() && needs.required.result == 'success' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: cargo install --locked cargo-cyclonedx@0.5.9
      # Saves each artifact in a folder with its name.
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: ${{ runner.temp }}/parts
      - run: cargo xtask release ${TAG:+--tag "$TAG"} --include "$RUNNER_TEMP/parts"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: target/release-files
          if-no-files-found: error
          overwrite: true

  # Only this job can write, and it runs no code of the dependencies.
  publish:
    needs: collect
    if: ${{ !cancelled() && needs.collect.result == 'success' && github.ref_type == 'tag' }}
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
      - name: push the image
        id: image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$GH_TOKEN"
          cargo xtask publish image release-files "$GITHUB_REPOSITORY" >> "$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.image.outputs.name }}
          subject-digest: ${{ steps.image.outputs.digest }}
      - run: cargo xtask publish files release-files "$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
