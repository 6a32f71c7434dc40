# Builds Dynflare from this folder, and starts it: docker compose up --detach
services:
  dynflare:
    build:
      context: .
      dockerfile: etc/container/Containerfile
      args:
        PROFILE: quick
    # Always builds the image from the source code instead of downloading it.
    pull_policy: build
    image: dynflare
    container_name: dynflare
    restart: unless-stopped
    # Lets Dynflare see the host's IPv6 addresses, address changes and VPN connections.
    network_mode: host
    read_only: true
    cap_drop: [ALL]
    # Repeats the image's health check, which Podman would otherwise ignore.
    healthcheck:
      test: [CMD, /usr/bin/dynflare, status, --check]
      interval: 60s
      start_period: 60s
    environment:
      # The password for the web UI on port 9153, at least 8 characters long.
      DYNFLARE_PAGE_PASSWORD: "${DYNFLARE_PAGE_PASSWORD:?choose a password of at least 8 characters, and write DYNFLARE_PAGE_PASSWORD='...' into the file .env}"
    volumes:
      - dynflare:/var/lib/dynflare

volumes:
  dynflare:
