services:
  ddns-updater:
    image: qmcgaw/ddns-updater:latest
    container_name: ddns-updater
    network_mode: bridge
    ports:
      - 8000:8000/tcp
    environment:
      - CONFIG={"settings":[{"provider":"desec","domain":"home.dedyn.io","token":"made-up-desec","ip_version":"ipv4 or ipv6"}]}
      - PERIOD=10m
      - UPDATE_COOLDOWN_PERIOD=5m
      - PUBLICIP_HTTP_PROVIDERS=all
      - SHOUTRRR_ADDRESSES=discord://made0up-token@123456789012345678,ntfy://ntfy.example.org/made-up-topic
      - HEALTH_HEALTHCHECKSIO_UUID=00000000-0000-4000-8000-000000000001
      - LISTENING_ADDRESS=:8000
      - LOG_LEVEL=info
      - TZ=Europe/Berlin
    restart: always
