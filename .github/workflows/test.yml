# Runs all tests and checks for every change, as root in Debian 12.
name: test
on:
  push:
    branches: ["**"]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: install micromamba, which Debian does not have
        run: conda create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba
      # The tests create networks, machines and containers, which needs all privileges and a /tmp that is no overlay.
      - name: test
        run: |
          docker run --rm --privileged --init --env CI=true --volume /tmp --volume /var/tmp \
            --volume "$PWD:/source:ro" --volume /dynflare --workdir /dynflare --volume "$RUNNER_TEMP/conda:/opt/conda:ro" \
            docker.io/library/rust:1.95-bookworm sh -ec '
              cp -R /source/. .
              ln -s /opt/conda/bin/micromamba /usr/local/bin/
              rustup component add clippy rustfmt
              .ci/run'
