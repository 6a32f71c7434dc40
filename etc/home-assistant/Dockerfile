# Home Assistant builds this image when the app is installed, and sets BUILD_VERSION to the version in config.yaml.
ARG BUILD_VERSION

# A shell and jq, which read the options of the app.
FROM docker.io/library/alpine:3 AS tools
RUN apk add --no-cache jq

FROM ghcr.io/dynflare/dynflare:${BUILD_VERSION}
COPY --from=tools / /
COPY run.sh /
# Home Assistant only keeps /data, which belongs to root.
USER 0:0
ENV DYNFLARE_STATE_DIR=/data XDG_CONFIG_HOME=/data
# Its users do not type Docker commands, so hints must not advise them.
ENV DYNFLARE_IN_CONTAINER=home-assistant
# The watchdog of Home Assistant restarts an unhealthy app, which does not help while the provider is down.
HEALTHCHECK --interval=60s --timeout=5s --start-period=60s CMD ["/usr/bin/dynflare", "status", "--alive"]
ENTRYPOINT ["/bin/sh", "/run.sh"]
