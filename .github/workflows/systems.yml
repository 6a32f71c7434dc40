# Builds the program on macOS, Windows, FreeBSD and ARM, and runs the demo and the tests that are portable.
# On Windows, it also tests the service.
name: systems
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, ubuntu-24.04-arm, windows-2025]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      # Without user namespaces, the tests would run without their closed network.
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
        if: runner.os == 'Linux'
      # Runs a complete update with a name server and five sources on this machine. It fails if the update does.
      - run: cargo run --locked --bin dynflare -- demo --once
      - run: cargo test --locked -p dynflare-core -p dynflare-record-data -p dynflare-tls -- --include-ignored
      # The other unit tests need the testkit, which only compiles on Linux, or addresses such as 127.0.0.2.
      - run: cargo test --locked --lib
        if: runner.os == 'Linux'
      # Tests what Wine cannot show: the service's account, its permissions, and the restart after a crash.
      - run: .github/windows-service.ps1 target/debug/dynflare.exe
        if: runner.os == 'Windows'
        shell: pwsh
        timeout-minutes: 15

  freebsd:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: build and test in a virtual machine
        uses: vmactions/freebsd-vm@a2f9a41fa97f6848b8c3b791087dfcdaa5b473ff # v1.5.8
        with:
          release: "14.5"
          copyback: false
          prepare: pkg install -y rust
          run: |
            export CARGO_TARGET_DIR=/tmp/target
            cargo run --locked --bin dynflare -- demo --once
            cargo test --locked -p dynflare-core -p dynflare-record-data -p dynflare-tls -- --include-ignored
