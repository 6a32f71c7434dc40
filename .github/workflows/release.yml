# Publishes a release for a tag: the program for every platform, packages and the image, with checksums, a software bill of
# materials (SBOM) and a provenance attestation.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  linux:
    strategy:
      matrix:
        include:
          - { platform: x86_64-linux, compiler: gcc, emulator: qemu-x86_64 }
          - { platform: aarch64-linux, compiler: gcc-aarch64-linux-gnu, emulator: qemu-aarch64 }
          - { platform: armv7l-linux, compiler: gcc-arm-linux-gnueabihf, emulator: qemu-arm }
          - { platform: armv6l-linux, compiler: gcc-arm-linux-gnueabi, emulator: qemu-arm }
          - { platform: i686-linux, compiler: gcc-i686-linux-gnu, emulator: qemu-i386 }
          - { platform: riscv64-linux, compiler: gcc-riscv64-linux-gnu, emulator: qemu-riscv64 }
    runs-on: ubuntu-24.04
    env:
      PLATFORM: ${{ matrix.platform }}
      COMPILER: ${{ matrix.compiler }}
      EMULATOR: ${{ matrix.emulator }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: install the compiler and the emulator
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y "$COMPILER" qemu-user
      - name: build twice and compare
        run: |
          cargo xtask reproducible "$PLATFORM"
          install -m 755 "target/reproducible/$PLATFORM/dynflare" "dynflare-$PLATFORM"
      - name: run
        run: |
          "$EMULATOR" "dynflare-$PLATFORM" --version
          "$EMULATOR" "dynflare-$PLATFORM" demo --once
      - name: package for OpenWrt
        run: cargo xtask package ipk "$(cargo xtask build "$PLATFORM" small)" .
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.platform }}
          path: |
            dynflare-${{ matrix.platform }}
            dynflare_*.ipk
          if-no-files-found: error

  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: build one program for both processors
        run: |
          rustup target add aarch64-apple-darwin x86_64-apple-darwin
          cargo build --release --locked --bin dynflare --target aarch64-apple-darwin --target x86_64-apple-darwin
          lipo -create -output dynflare-macos target/*-apple-darwin/release/dynflare
      - run: ./dynflare-macos demo --once
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: macos
          path: dynflare-macos
          if-no-files-found: error

  windows:
    runs-on: windows-2025
    defaults:
      run:
        shell: bash
    env:
      # Windows does not contain the libraries of Microsoft's compiler.
      RUSTFLAGS: -Ctarget-feature=+crt-static
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: build
        run: |
          cargo build --release --locked --bin dynflare
          cp target/release/dynflare.exe dynflare-x86_64-windows.exe
      - run: ./dynflare-x86_64-windows.exe --version
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: windows
          path: dynflare-x86_64-windows.exe
          if-no-files-found: error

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
          release: "14.3"
          prepare: pkg install -y rust
          run: |
            export CARGO_TARGET_DIR=/tmp/target
            cargo build --release --locked --bin dynflare
            cp /tmp/target/release/dynflare dynflare-x86_64-freebsd
            ./dynflare-x86_64-freebsd demo --once
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: freebsd
          path: dynflare-x86_64-freebsd
          if-no-files-found: error

  publish:
    needs: [linux, macos, windows, freebsd]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      # A fixed timestamp makes the packages reproducible.
      SOURCE_DATE_EPOCH: "0"
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: install the packaging tools
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y --no-install-recommends buildah rpm
          cargo install --locked cargo-cyclonedx
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: out
          merge-multiple: true
      - name: build the packages
        run: |
          chmod +x out/*
          cargo xtask reproducible
          cargo xtask package deb target/reproducible/dynamic/dynflare out
          cargo xtask package rpm target/reproducible/dynamic/dynflare out
          cargo xtask package image out/dynflare-x86_64-linux out
          cargo cyclonedx --format json --target all --override-filename dynflare.cdx
          mv dynflare.cdx.json out/
          (cd out && sha256sum -- * > SHA256SUMS)
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: out/*
      - name: publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version="${GITHUB_REF_NAME#v}"
          images=("ghcr.io/$GITHUB_REPOSITORY:$version")
          # The manifests use the tag MAJOR.MINOR, which points to the latest release. A pre-release has a hyphen and does not move it.
          case "$version" in
            *-*) ;;
            *) images+=("ghcr.io/$GITHUB_REPOSITORY:${version%.*}") ;;
          esac
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes out/*
          buildah login -u "$GITHUB_ACTOR" -p "$GH_TOKEN" ghcr.io
          cargo xtask publish-image out "${images[@]}"
