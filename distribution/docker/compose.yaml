# One secured server: HTTPS on port 8443, and the Kafka protocol on port 9092. docs/operations/install.md explains how to use it.
# PUBLIC_HOST is the name or address by which clients reach this machine.
name: ottla

services:
  # Creates the certificate authority once, and issues a new certificate at each start.
  certs:
    image: ottla
    pull_policy: never
    command: certs --create-ca --dir /var/lib/ottla-certs --host ${PUBLIC_HOST:-localhost} --host localhost --host ottla
    volumes: ["certs:/var/lib/ottla-certs"]

  ottla:
    image: ottla
    pull_policy: never
    depends_on:
      certs:
        condition: service_completed_successfully
    healthcheck:
      test: curl -fsS --cacert /var/lib/ottla-certs/ca.pem https://localhost:$$OTTLA_PORT/health/ready
      interval: 5s
      start_period: 2m
    # The server follows a lower limit, down to 400 MiB. For a higher one, set OTTLA_MEMORY to the same size.
    mem_limit: 1280m
    read_only: true
    tmpfs: ["/tmp:exec,mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # The server exits after 20 seconds even if its graceful shutdown has not finished.
    stop_grace_period: 30s
    restart: unless-stopped
    environment:
      OTTLA_PORT: 8443
      OTTLA_TOKEN_FILE: /var/lib/ottla/tokens.json
      OTTLA_TLS_CERT: /var/lib/ottla-certs/server.pem
      OTTLA_TLS_KEY: /var/lib/ottla-certs/server-key.pem
      # The address advertised to Kafka clients. Because it includes a port, all brokers share that port.
      OTTLA_KAFKA_ADVERTISED: ${PUBLIC_HOST:-localhost}:9092
      # Other containers of this project can connect to ottla:29092.
      OTTLA_KAFKA_EXTRA_LISTENERS: 29092=ottla
    ports: ["8443:8443", "9092:9092"]
    volumes: ["data:/var/lib/ottla", "certs:/var/lib/ottla-certs:ro"]

volumes:
  certs:
  data:
