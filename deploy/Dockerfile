# A static binary in an empty image, run by a user without rights:
#   docker build -f deploy/Dockerfile --build-arg COMMIT=$(git rev-parse HEAD) -t muster .
#   docker run --restart unless-stopped -v muster:/data -v ./acme.key.pub:/etc/muster/vendor.pub:ro \
#     -e MUSTER_ADMIN_HOST=HOST -p 4808:4808/tcp -p 4808:4808/udp -p 48080:48080 muster
# With "--target vendor", the image has the activation server instead: see docs/ACTIVATION.md.
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=
ARG COMMIT=
RUN make build VERSION=$VERSION COMMIT=$COMMIT && mkdir /data && deploy/notices.sh >third-party.txt

FROM scratch AS vendor
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/bin/muster-vendor /muster-vendor
COPY --from=build /src/LICENSE.txt /licenses/LICENSE
COPY --from=build /src/third-party.txt /licenses/
COPY --from=build --chown=65532:65532 --chmod=0700 /data /data
USER 65532:65532
# The default data directory of all commands, and SQLite's temporary files, are in the working directory.
WORKDIR /data
# The secret "passphrase" unlocks the signing key.
ENV CREDENTIALS_DIRECTORY=/run/secrets
VOLUME /data
EXPOSE 48090/tcp 48091/tcp
ENTRYPOINT ["/muster-vendor"]
CMD ["serve"]

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/bin/muster /muster
COPY --from=build /src/LICENSE.txt /licenses/LICENSE
COPY --from=build /src/third-party.txt /licenses/
COPY --from=build --chown=65532:65532 --chmod=0700 /data /data
USER 65532:65532
# The key alone binds: a container has no machine. The admin API is reached from
# outside of the container, so under TLS.
ENV MUSTER_DATA=/data MUSTER_BINDING=key MUSTER_ADMIN=:48080 MUSTER_ADMIN_TLS=true MUSTER_VENDOR_KEY=/etc/muster/vendor.pub
VOLUME /data
EXPOSE 4808/tcp 4808/udp 48080/tcp
STOPSIGNAL SIGTERM
ENTRYPOINT ["/muster"]
CMD ["serve"]
