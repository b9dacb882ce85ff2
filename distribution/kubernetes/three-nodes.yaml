# Three or more secured nodes, on separate machines.
# docs/operations/install.md explains how to create the ConfigMap and the Secrets, and how to scale.
# Clients reach them on any Kubernetes node: by HTTPS on port 30443, and pod N by the Kafka protocol on port 30092 + N.
apiVersion: v1
kind: Service
metadata: {name: ottla, namespace: ottla}
spec:
  type: NodePort
  selector: {app: ottla}
  ports:
    - {name: https, port: 30443, nodePort: 30443}
---
# Kafka clients connect to specific brokers, so each pod has its own Service. These cover up to nine replicas.
apiVersion: v1
kind: Service
metadata: {name: kafka-0, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-0}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30092}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-1, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-1}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30093}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-2, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-2}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30094}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-3, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-3}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30095}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-4, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-4}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30096}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-5, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-5}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30097}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-6, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-6}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30098}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-7, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-7}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30099}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-8, namespace: ottla}
spec:
  type: NodePort
  selector: {statefulset.kubernetes.io/pod-name: ottla-8}
  publishNotReadyAddresses: true
  ports:
    - {name: kafka, port: 9092, nodePort: 30100}
---
# The nodes find each other by this Service before they are ready.
apiVersion: v1
kind: Service
metadata: {name: peers, namespace: ottla}
spec:
  clusterIP: None
  selector: {app: ottla}
  publishNotReadyAddresses: true
  ports:
    - {name: peer, port: 9091}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ottla, namespace: ottla}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ottla}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ottla, namespace: ottla}
spec:
  replicas: 3
  serviceName: peers
  # Readiness requires a quorum, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: ottla}
  template:
    metadata:
      labels: {app: ottla}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: ottla}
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
          # Each pod advertises the node port of its own Service. Kubernetes replaces $$ with $.
          command: [sh, -c, 'exec ottla serve --kafka-advertised "$PUBLIC_HOST:$$((30092 + ${POD##*-}))"']
          env:
            - name: PUBLIC_HOST
              valueFrom:
                configMapKeyRef: {name: ottla, key: public-host}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: OTTLA_PORT, value: "30443"}
            - {name: OTTLA_TOKEN_FILE, value: /var/lib/ottla/tokens.json}
            - {name: OTTLA_TLS_CERT, value: /etc/ottla/tls/tls.crt}
            - {name: OTTLA_TLS_KEY, value: /etc/ottla/tls/tls.key}
            - {name: PEERS, value: "peers.ottla.svc.cluster.local:9091"}
            - {name: OTTLA_PEER, value: "$(POD).$(PEERS)"}
            - {name: OTTLA_JOIN, value: "ottla-0.$(PEERS),ottla-1.$(PEERS),ottla-2.$(PEERS)"}
            - {name: OTTLA_PEER_TLS, value: /etc/ottla/peers}
            # A restarted pod gets a new IP address, and the JVM caches DNS results for 30 seconds by default.
            - {name: OTTLA_JAVA_OPTS, value: -Dsun.net.inetaddr.ttl=1}
          startupProbe:
            httpGet: &live {scheme: HTTPS, port: 30443, path: /health/live}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: *live
            timeoutSeconds: 10
          # A node is ready when its replicas are in sync. Only then does a rolling update stop the next one.
          readinessProbe:
            httpGet: {scheme: HTTPS, port: 30443, path: "/health/ready?scope=node"}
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
            - {name: peers, mountPath: /etc/ottla/peers, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: tls, secret: {secretName: ottla-tls}}
        - {name: peers, secret: {secretName: ottla-peers}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
