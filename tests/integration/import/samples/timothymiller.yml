services:
  cloudflare-ddns:
    image: timothyjmiller/cloudflare-ddns:2.3.0
    container_name: cloudflare-ddns
    security_opt:
      - no-new-privileges:true
    network_mode: host
    environment:
      CLOUDFLARE_API_TOKEN: Cf-made-up-token-0008
      DOMAINS: example.com,www.example.com
      PROXIED: sub(example.com)
      TTL: 1
      UPDATE_CRON: "@every 5m"
      IP6_PROVIDER: none
      SHOUTRRR: discord://made0up-token@123456789012345678
    restart: unless-stopped
