# One secured server. docs/operations/install.md explains how to create the ConfigMap and the Secret that it needs.
# Clients reach it on any Kubernetes node: by HTTPS on port 30443, and by the Kafka protocol on port 30092.
apiVersion: v1
kind: Service
metadata: {name: ottla, namespace: ottla}
spec:
  type: NodePort
  selector: {app: ottla}
  ports:
    - {name: https, port: 30443, nodePort: 30443}
    - {name: kafka, port: 30092, nodePort: 30092}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ottla, namespace: ottla}
spec:
  replicas: 1
  serviceName: ottla
  selector:
    matchLabels: {app: ottla}
  template:
    metadata:
      labels: {app: ottla}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # Initializes a new volume with the image's empty token file.
        - name: tokens
          image: ottla
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "[ -s /volume/tokens.json ] || cp tokens.json /volume/"]
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /volume}
      containers:
        - name: ottla
          image: ottla
          imagePullPolicy: IfNotPresent
          env:
            - name: PUBLIC_HOST
              valueFrom:
                configMapKeyRef: {name: ottla, key: public-host}
            - {name: OTTLA_PORT, value: "30443"}
            - {name: OTTLA_KAFKA_PORT, value: "30092"}
            # The address advertised to Kafka clients. Because it includes a port, all brokers share that port.
            - {name: OTTLA_KAFKA_ADVERTISED, value: "$(PUBLIC_HOST):30092"}
            - {name: OTTLA_TOKEN_FILE, value: /var/lib/ottla/tokens.json}
            - {name: OTTLA_TLS_CERT, value: /etc/ottla/tls/tls.crt}
            - {name: OTTLA_TLS_KEY, value: /etc/ottla/tls/tls.key}
          startupProbe:
            httpGet: &live {scheme: HTTPS, port: 30443, path: /health/live}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: *live
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {scheme: HTTPS, port: 30443, path: /health/ready}
            timeoutSeconds: 5
          # The server follows a lower limit, down to 400 MiB. For a higher one, set OTTLA_MEMORY to the same size.
          resources:
            requests: {cpu: 500m, memory: 1280Mi}
            limits: {memory: 1280Mi}
          securityContext: *confined
          volumeMounts:
            - {name: data, mountPath: /var/lib/ottla}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /etc/ottla/tls, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: tls, secret: {secretName: ottla-tls}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
