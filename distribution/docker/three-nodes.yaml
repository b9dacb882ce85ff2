# Three secured nodes: HTTPS on the ports 8443 to 8445, and the Kafka protocol on 9092 to 9094.
# docs/operations/install.md explains how to use them.
# PUBLIC_HOST is the name or address by which clients reach this machine.
# The nodes share one machine. They survive the loss of a container, not of that machine or its disk.
name: ottla-nodes

x-node: &node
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

x-settings: &settings
  OTTLA_TOKEN_FILE: /var/lib/ottla/tokens.json
  OTTLA_TLS_CERT: /var/lib/ottla-certs/server.pem
  OTTLA_TLS_KEY: /var/lib/ottla-certs/server-key.pem
  OTTLA_JOIN: ottla-1:9091,ottla-2:9091,ottla-3:9091
  OTTLA_PEER_TLS: /var/lib/ottla-certs/peers
  # The host advertised to Kafka clients. Node 1 listens on port 9092, and the others on the next ports.
  OTTLA_KAFKA_ADVERTISED: ${PUBLIC_HOST:-localhost}

services:
  # Creates the certificate authorities once, and issues new certificates at each start. Inter-node TLS uses a separate CA.
  certs:
    image: ottla
    pull_policy: never
    entrypoint: ["sh", "-ec"]
    command:
      - |
        nodes='--host ottla-1 --host ottla-2 --host ottla-3'
        ottla certs --create-ca --dir /var/lib/ottla-certs --host ${PUBLIC_HOST:-localhost} --host localhost $$nodes
        ottla certs node --create-ca --dir /var/lib/ottla-certs/peers $$nodes
    volumes: ["certs:/var/lib/ottla-certs"]

  ottla-1:
    <<: *node
    environment:
      <<: *settings
      OTTLA_PEER: ottla-1:9091
      OTTLA_PORT: 8443
    ports: ["8443:8443", "9092:9092"]
    volumes: ["data-1:/var/lib/ottla", "certs:/var/lib/ottla-certs:ro"]

  ottla-2:
    <<: *node
    environment:
      <<: *settings
      OTTLA_PEER: ottla-2:9091
      OTTLA_PORT: 8444
    ports: ["8444:8444", "9093:9093"]
    volumes: ["data-2:/var/lib/ottla", "certs:/var/lib/ottla-certs:ro"]

  ottla-3:
    <<: *node
    environment:
      <<: *settings
      OTTLA_PEER: ottla-3:9091
      OTTLA_PORT: 8445
    ports: ["8445:8445", "9094:9094"]
    volumes: ["data-3:/var/lib/ottla", "certs:/var/lib/ottla-certs:ro"]

volumes:
  certs:
  data-1:
  data-2:
  data-3:
