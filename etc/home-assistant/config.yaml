name: Dynflare
version: "0.17.0"
slug: dynflare
description: Updates your DNS records when your IP address changes
url: https://github.com/dynflare/dynflare
arch:
  - aarch64
  - amd64
# Lets Dynflare see the host's IPv6 addresses, and notice when they change.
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
