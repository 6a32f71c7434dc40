version: '2'
services:
  cloudflare-ddns:
    image: oznu/cloudflare-ddns:latest
    restart: always
    environment:
      - API_KEY=Cf-made-up-token-0009
      - ZONE=example.com
      - SUBDOMAIN=subdomain
      - PROXIED=false
      - RRTYPE=AAAA
      - INTERFACE=tun0
      - CRON=@hourly
      - DNS_SERVER=10.0.0.2
