# Stoa's images. `docker build -t stoa-full .` compiles the clone and makes the complete one, and `--target` chooses a
# smaller one: see docs/operating/docker.md. The syntax suits BuildKit, Docker's legacy builder and Buildah.

# The mixer links FFmpeg's libraries, so both must be the same release of Debian.
ARG RUST=docker.io/library/rust:1.100-slim-bookworm
ARG BASE=docker.io/library/debian:12-slim

FROM ${RUST} AS sources
# xtask/src/apt.rs says what each is for.
RUN apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends \
        g++ libavcodec-dev libavformat-dev libclang-dev libopus-dev libswresample-dev libswscale-dev nasm pkg-config
WORKDIR /src
COPY . .
RUN cargo fetch --locked

# Both programs and their licence notices, in /programs. `cargo xtask package` puts its own in place of this stage.
FROM sources AS compiled
# `release` is a little faster, and takes longer to compile.
ARG PROFILE=quick
# The commit that `stoa --version` names.
ARG STOA_COMMIT=""
RUN cargo build --locked --profile "$PROFILE" --package stoa --package live-mixer \
    && SOURCE_DATE_EPOCH=0 cargo xtask package --fast --only archive --programs "target/$PROFILE" \
    && mkdir /programs \
    && tar -xf target/package/stoa-*.tar.gz -C /programs --strip-components=1 \
    && rm -r target

# The node alone.
FROM ${BASE} AS stoa
# Logs and caches would make every build differ. Without setuid programs, a container needs no no-new-privileges.
RUN apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends ca-certificates libcap2-bin \
    && find /var/lib/apt/lists /var/cache /var/log -type f -delete \
    && find /usr -type f -perm /6000 -exec chmod a-s {} + \
    && install -d -o 65532 -g 65532 /data
COPY --from=compiled /programs/stoa /usr/bin/stoa
RUN stoa --version
COPY --from=compiled /programs/stoa.copyright /usr/share/doc/stoa/copyright
LABEL org.opencontainers.image.title=stoa \
      org.opencontainers.image.licenses=Apache-2.0
ENV STOA_DATA=/data
USER 65532:65532
WORKDIR /data
VOLUME /data
ENTRYPOINT ["/usr/bin/stoa"]
CMD ["serve"]

# The node with the mixer and FFmpeg, which are under the GPL.
FROM stoa AS stoa-mixer
USER 0:0
# ffmpeg brings the mixer's libraries, whose packages have other names in each release.
RUN apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends \
        espeak-ng ffmpeg fonts-freefont-ttf fonts-symbola fonts-wqy-microhei zxing-cpp-tools \
    && find /var/lib/apt/lists /var/cache /var/log -type f -delete
COPY --from=compiled /programs/stoa-mixer /usr/bin/stoa-mixer
RUN if ldd /usr/bin/stoa-mixer 2>&1 | grep 'not found'; then \
        echo 'BASE must be the release that the mixer was built on' >&2; exit 1; \
    fi
COPY --from=compiled /programs/stoa-mixer.copyright /usr/share/doc/stoa-mixer/copyright
LABEL org.opencontainers.image.title=stoa-mixer \
      org.opencontainers.image.licenses="Apache-2.0 AND GPL-3.0-or-later"
USER 65532:65532

# The same, ready to run: it writes its first configuration, may open ports 80 and 443, and checks its health.
FROM stoa-mixer AS stoa-full
USER 0:0
COPY deploy/entrypoint.sh /usr/lib/stoa/entrypoint.sh
RUN chmod 0755 /usr/lib/stoa /usr/lib/stoa/entrypoint.sh \
    && install /usr/bin/setpriv /usr/lib/stoa/setpriv \
    && setcap cap_net_bind_service=ep /usr/lib/stoa/setpriv
LABEL org.opencontainers.image.title=stoa-full
USER 65532:65532
# HTTP and the media of calls; with STOA_DOMAIN, HTTPS and its redirect; RTMP, RTMPS and SRT.
EXPOSE 7880 7881 7882/udp 80 443 1935 1936 9000/udp
HEALTHCHECK --interval=10s --timeout=10s --start-period=2m CMD ["/usr/bin/stoa", "check", "--ready"]
ENTRYPOINT ["/usr/lib/stoa/entrypoint.sh"]
CMD ["serve", "--init"]
