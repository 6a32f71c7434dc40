services:
  duckdns:
    image: lscr.io/linuxserver/duckdns:latest
    network_mode: host
    environment:
      - PUID=1000
      - TZ=Etc/UTC
      - SUBDOMAINS=myhome,mycabin
      - TOKEN=made-up-token
      - UPDATE_IP=ipv4
      - LOG_FILE=false
    restart: unless-stopped
