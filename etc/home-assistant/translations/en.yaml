configuration:
  names:
    name: Hostnames
    description: The hostnames to update, such as home.example.org. If you enter any here, those from the web UI are no longer updated.
  cloudflare_api_token:
    name: Cloudflare API token
    description: A token with the permission to edit the DNS records of the zone. Leave this empty for other providers.
  page_password:
    name: Password for the web UI
    description: Turns on the web UI on port 9153, where you can add and change hostnames if you leave the list above empty. The password needs at least 8 characters.
  env:
    name: Other settings
    description: Environment variables, such as DYNFLARE_INTERVAL=5m or the credentials of another provider
