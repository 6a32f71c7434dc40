name: Dynflare
version: "0.8.0"
slug: dynflare
description: Updates your DNS records when your IP address changes
url: https://github.com/dynflare/dynflare
arch:
  - aarch64
  - amd64
# Docker's own network hides IPv6 addresses and their changes.
host_network: true
webui: http://[HOST]:[PORT:9153]/
options:
  names: []
  env: []
schema:
  names:
    - str
  cloudflare_api_token: password?
  page_password: password?
  env:
    - match(^[A-Za-z_][A-Za-z0-9_]*=.*$)
