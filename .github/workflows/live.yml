# Checks what Dynflare assumes about the default IP lookup services, Cloudflare and the providers' hosts,
# which change without a commit.
# Without the two secrets, writing is not checked. Neither is IPv6, if the runner lacks it.
name: live
on:
  schedule:
    - cron: "43 5 * * 1"
  workflow_dispatch:
permissions:
  contents: read
# All runs write the same record.
concurrency: live
jobs:
  live:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: cargo build --locked
      - run: cargo xtask live target/debug/dynflare
        env:
          LIVE_CLOUDFLARE_TOKEN: ${{ secrets.LIVE_CLOUDFLARE_TOKEN }}
          LIVE_CLOUDFLARE_NAME: ${{ secrets.LIVE_CLOUDFLARE_NAME }}
