services:
  ddns:
    image: ghcr.io/newfuture/ddns:v4.0.0
    network_mode: host
    environment:
      - DDNS_DNS=cloudflare
      - DDNS_TOKEN=${CF_TOKEN}
      - DDNS_IPV4=["home.example.com","www.example.com"]
      - DDNS_IPV6=home.example.com
      - DDNS_INDEX4=['public','url:https://api.ipify.org']
      - DDNS_INDEX6=public
      - DDNS_TTL=600
      - DDNS_EXTRA_PROXIED=true
      - DDNS_LOG_LEVEL=WARNING
      - TZ=Asia/Shanghai
