# The image is Debian with Ottla's package. The build context is the directory with that package:
#
#   docker build --tag ottla --file distribution/docker/Dockerfile distribution/target
FROM debian:13-slim

# Kubernetes needs a numeric user. Health checks need curl.
RUN --mount=type=bind,target=/packages \
  useradd --uid 10001 --user-group --home-dir /var/lib/ottla --shell /usr/sbin/nologin ottla \
  && apt-get update \
  && apt-get install -y --no-install-recommends curl /packages/ottla_*_"$(dpkg --print-architecture)".deb \
  && rm -rf /var/lib/apt/lists/* \
  && install -d -o ottla -g ottla /var/cache/ottla /var/lib/ottla-certs

USER 10001:10001
WORKDIR /var/lib/ottla
# Create the JVM start-up caches at build time. They contain no machine code, because the image may run on a different CPU.
ENV CACHE_DIRECTORY=/var/cache/ottla
RUN export JAVA_TOOL_OPTIONS='-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching' \
  && ottla serve --version && ottla --version \
  && test -s /var/cache/ottla/server-*.aot && test -s /var/cache/ottla/cli-*.aot
# An empty token file lets a secured server start. It rejects all clients until the first token is created.
RUN umask 077 && echo '{"version":3,"revisions":[],"tokens":[]}' >tokens.json

VOLUME /var/lib/ottla
ENV OTTLA_HOST=0.0.0.0 OTTLA_DATA_DIR=/var/lib/ottla/data OTTLA_CREATE_CLUSTER=true
EXPOSE 8080 8443 9092 29092
ENTRYPOINT ["ottla"]
CMD ["serve"]
