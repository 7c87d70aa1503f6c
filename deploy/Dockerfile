# A static binary in an empty image, run by a user without rights. How to run it: docs/install/containers.md.
# With "--target vendor", the image has the activation server instead: see docs/sell/activation-server.md.
# It builds with and without BuildKit. A release's archive has another first stage: see image.sh.
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=
ARG COMMIT=
RUN make build VERSION=$VERSION COMMIT=$COMMIT && mkdir /empty && deploy/notices.sh >third-party.txt

FROM scratch AS base
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/LICENSE.txt /licenses/LICENSE
COPY --from=build /src/third-party.txt /licenses/
COPY --from=build --chown=65532:65532 /empty /data
COPY --from=build --chown=65532:65532 /empty /tmp
USER 65532:65532
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/

FROM base AS vendor
COPY --from=build /src/bin/muster-vendor /muster-vendor
# The default data directory of all commands, and SQLite's temporary files, are in the working directory.
WORKDIR /data
# The secret "passphrase" unlocks the signing key.
ENV CREDENTIALS_DIRECTORY=/run/secrets
VOLUME /data
EXPOSE 48090/tcp 48091/tcp
ENTRYPOINT ["/muster-vendor"]
CMD ["serve"]

# The health check is in the Compose file: a witness has no admin port, and Swarm would end it as unhealthy.
FROM base
COPY --from=build /src/bin/muster /muster
# The key alone binds: a container has no machine. The admin API is reached from outside of the container, so under TLS.
# Only license files that don't contain their vendor's key need vendor.pub; the dash lets it be missing.
ENV MUSTER_DATA=/data MUSTER_BINDING=key MUSTER_ADMIN=:48080 MUSTER_ADMIN_TLS=true MUSTER_VENDOR_KEY=-/etc/muster/vendor.pub
VOLUME /data
EXPOSE 4808/tcp 4808/udp 48080/tcp
STOPSIGNAL SIGTERM
ENTRYPOINT ["/muster"]
CMD ["serve"]
