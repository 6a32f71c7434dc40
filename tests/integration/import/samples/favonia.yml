services:
  cloudflare-ddns:
    image: favonia/cloudflare-ddns:1
    network_mode: host
    restart: always
    user: "1000:1000"
    read_only: true
    cap_drop: [all]
    security_opt: [no-new-privileges:true]
    environment:
      - CLOUDFLARE_API_TOKEN=${CF_TOKEN}
      - DOMAINS=example.org,www.example.org,例え.example.org
      - IP6_DOMAINS=nas.example.org{hostid6=[::1,mac(00-00-5e-00-53-01)]}
      - IP4_PROVIDER=cloudflare.trace
      - IP6_PROVIDER=local.iface:eth0
      - PROXIED=is(www.example.org) || sub(例え.example.org)
      - TTL=300
      - RECORD_COMMENT=kept by the NAS
      - UPDATE_CRON=@every 5m
      - UPDATE_ON_START=true
      - DELETE_ON_STOP=false
      - DETECTION_TIMEOUT=5s
      - HEALTHCHECKS=https://hc-ping.com/00000000-0000-4000-8000-000000000002
      - UPTIMEKUMA=https://kuma.example.org/api/push/made0up
      - WAF_LISTS=0123456789abcdef0123456789abcdef/home
      - TZ=Europe/Berlin
      - PGID=1000
      - COLOUR=blue
    # shoutrrr URLs, one a line
  whoami:
    image: traefik/whoami
