# Adds Prometheus, and Grafana with Ottla's dashboard at http://localhost:3000, to the server of compose.yaml:
#
#   GRAFANA_PASSWORD=… docker compose --file compose.yaml --file monitoring.yaml up --detach
services:
  # Gives Prometheus its token and the CA certificate, once.
  prometheus-access:
    image: ottla
    pull_policy: never
    depends_on: [ottla]
    user: root
    entrypoint: ["sh", "-ec"]
    command:
      - |
        [ ! -e /access/ca.pem ] || exit 0
        runuser -u ottla -- ottla token create prometheus --grant 'describe:*@*' --token-file tokens.json >/access/token
        install -m 644 /var/lib/ottla-certs/ca.pem /access/
    volumes: ["data:/var/lib/ottla", "certs:/var/lib/ottla-certs:ro", "access:/access"]

  prometheus:
    image: prom/prometheus:v3.17.0
    depends_on:
      prometheus-access:
        condition: service_completed_successfully
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - ../../docs/monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - access:/etc/prometheus/access:ro
      - metrics:/prometheus
    ports: ["127.0.0.1:9090:9090"]
    restart: unless-stopped

  grafana:
    image: grafana/grafana:13.3.1
    depends_on: [prometheus]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?choose a password for the user admin of Grafana}
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: dashboards
        target: /etc/grafana/provisioning/dashboards/ottla.yaml
    volumes:
      - ../../docs/monitoring/grafana-dashboard.json:/var/lib/grafana/dashboards/ottla.json:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:3000:3000"]
    restart: unless-stopped

volumes:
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
