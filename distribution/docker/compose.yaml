# A secured server, with Prometheus and Grafana beside it. Only this machine reaches them until you change `ports`.
# docs/install.md says how to use it.
name: ottla

services:
  # Makes the server's certificate and Prometheus' token, once.
  prepare:
    build:
      context: ..
      dockerfile: docker/Dockerfile
    image: ottla
    user: root
    entrypoint: ["sh", "-ec"]
    command:
      - |
        [ ! -e /prometheus/ca.pem ] || exit 0
        ottla certs --dir certs --host ottla --host localhost
        ottla token create prometheus --grant 'describe:*' --tokens tokens.json >/prometheus/token
        chown -R ottla: .
        cp certs/ca.pem /prometheus/
        chmod 644 /prometheus/*
    volumes:
      - data:/var/lib/ottla
      - access:/prometheus

  ottla:
    image: ottla
    depends_on:
      prepare:
        condition: service_completed_successfully
    environment:
      OTTLA_HOST: 0.0.0.0
      OTTLA_PORT: 8443
      OTTLA_TOKENS: /var/lib/ottla/tokens.json
      OTTLA_TLS_CERT: /var/lib/ottla/certs/server.pem
      OTTLA_TLS_KEY: /var/lib/ottla/certs/server-key.pem
      # Where Kafka's clients on this machine connect. With one address, one port serves all brokers.
      OTTLA_KAFKA_ADVERTISED: localhost:9092
      # For the commands that are run in this container.
      OTTLA_URL: https://localhost:8443
      OTTLA_CACERT: /var/lib/ottla/certs/ca.pem
    ports: ["127.0.0.1:8443:8443", "127.0.0.1:9092:9092"]
    volumes: ["data:/var/lib/ottla"]
    healthcheck:
      test: ["CMD", "curl", "-fsS", "--cacert", "/var/lib/ottla/certs/ca.pem", "https://localhost:8443/health/ready"]
    # For the usual heap. With OTTLA_MEMORY: one and a half times the heap, and 512 MiB.
    mem_limit: 1280m
    read_only: true
    tmpfs: ["/tmp:exec"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 65536
    # The server stops within 20 seconds, or ends by itself.
    stop_grace_period: 30s
    restart: unless-stopped

  prometheus:
    image: prom/prometheus:v3.5.0
    depends_on: [ottla]
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - ../docs/monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - access:/etc/prometheus/access:ro
      - metrics:/prometheus
    ports: ["127.0.0.1:9090:9090"]
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.1.0
    depends_on: [prometheus]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?choose a password for the user admin of Grafana}
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: dashboards
        target: /etc/grafana/provisioning/dashboards/ottla.yaml
    volumes:
      - ../docs/monitoring/grafana-dashboard.json:/var/lib/grafana/dashboards/ottla.json:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:3000:3000"]
    restart: unless-stopped

volumes:
  data:
  access:
  metrics:
  grafana:

configs:
  prometheus:
    content: |
      scrape_configs:
        - job_name: ottla
          scheme: https
          tls_config:
            ca_file: /etc/prometheus/access/ca.pem
          authorization:
            credentials_file: /etc/prometheus/access/token
          static_configs:
            - targets: ["ottla:8443"]
      rule_files: [alerts.yml]
  datasource:
    content: |
      apiVersion: 1
      datasources:
        - name: Prometheus
          type: prometheus
          url: http://prometheus:9090
          isDefault: true
  dashboards:
    content: |
      apiVersion: 1
      providers:
        - name: Ottla
          options:
            path: /var/lib/grafana/dashboards
