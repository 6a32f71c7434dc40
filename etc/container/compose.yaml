services:
  dynflare:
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
      # The password for the web UI on port 9153, at least 8 characters long. Write each $ as $$.
      DYNFLARE_PAGE_PASSWORD: ""
    volumes:
      - dynflare:/var/lib/dynflare

volumes:
  dynflare:
