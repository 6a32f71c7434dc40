# Home Assistant builds this image when the app is installed, and sets BUILD_VERSION to the version in config.yaml.
ARG BUILD_VERSION
FROM ghcr.io/dynflare/dynflare:${BUILD_VERSION} AS program

FROM docker.io/library/alpine:3
RUN apk add --no-cache ca-certificates jq tzdata
COPY --from=program /usr/bin/dynflare /usr/bin/
COPY --chmod=755 run.sh /
ENV DYNFLARE_STATE_DIR=/data
# The watchdog of Home Assistant restarts an unhealthy app, which does not help while the provider is down.
HEALTHCHECK --interval=60s --timeout=5s --start-period=60s CMD ["/usr/bin/dynflare", "status", "--alive"]
CMD ["/run.sh"]
