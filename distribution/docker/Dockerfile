# Ottla in a container. In the directory of the unpacked tar.gz: docker build -t ottla -f docker/Dockerfile .
FROM eclipse-temurin:25-jre

# For health checks.
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists/*

COPY . /opt/ottla
RUN useradd --uid 10001 --no-create-home --home-dir /var/lib/ottla --shell /usr/sbin/nologin ottla \
  && install -d -o ottla -g ottla -m 0700 /var/lib/ottla /var/cache/ottla \
  && ln -s /opt/ottla/ottla /usr/local/bin/ottla

USER ottla
# Both programs keep here what lets this image's Java start them quickly.
ENV CACHE_DIRECTORY=/var/cache/ottla
RUN ottla serve --version && ottla --version

WORKDIR /var/lib/ottla
VOLUME /var/lib/ottla
ENV OTTLA_DATA_DIR=/var/lib/ottla/data
EXPOSE 8443 9092
ENTRYPOINT ["ottla"]
CMD ["serve"]
