# Ottla server settings. The service reads /etc/ottla/ottla.yaml when it starts; `ottla serve` reads this file only with --config FILE.
# `ottla config --config FILE` validates this file and prints the effective settings. `ottla serve --help` describes them.

data_dir: /var/lib/ottla/data

# Creates the cluster main at the first start, so that Kafka clients can connect.
create_cluster: true

# Continuous backup and tiered storage. See docs/operations/backup.md for credentials, and for using a directory instead.
#bucket: s3://example-backups/ottla?region=eu-west-1

# The memory of the whole process. The heap and many limits are derived from it. Default: 1280MiB, or less on a small machine.
#memory: 4GiB

# Kafka listeners use the ports from 9092 upwards. A secured server advertises the first host name of its certificate. Set this to advertise
# another name from the certificate.
#kafka:
#  advertised: events.example.org

# By default, the server accepts only local connections, without authentication. To allow remote clients, create a certificate and a token
# as described in docs/operations/install.md, and uncomment these settings:
#host: 0.0.0.0
#port: 8443
#token_file: /var/lib/ottla/tokens.json
#tls:
#  cert: /var/lib/ottla/certs/server.pem
#  key: /var/lib/ottla/certs/server-key.pem
