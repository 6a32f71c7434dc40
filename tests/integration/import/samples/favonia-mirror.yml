services:
  ddns:
    image: "${REGISTRY:-registry.example.org:5000}/mirror/favonia/cloudflare-ddns:latest@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
    secrets: [cloudflare_token]
    environment:
      CLOUDFLARE_API_TOKEN_FILE: /run/secrets/cloudflare_token
      IP4_DOMAINS: home.example.org
      RECORD_COMMENT: "Dynflare: the server in the attic, next to the old chimney, and right below the satellite dish"
      MANAGED_RECORDS_COMMENT_REGEX: "attic"
      SHOUTRRR: |
        generic+https://ha.example.org/api/webhook/Made-Up-ID/?Kind=DDNS
        generic://192.0.2.1:8123/hook?template=json&disabletls=yes&@authorization=made-up
