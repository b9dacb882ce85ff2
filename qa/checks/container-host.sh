# shellcheck shell=bash
# Sets up the isolated Docker and Kubernetes host of qa/checks/containers. State goes to $directory, and logs to $logs.
# shellcheck disable=SC2154 # qa/checks/containers sets the variables

address=10.77.0.1

daemon() {
  "$@" >"$logs/$1.log" 2>&1 &
}

# Gives this machine the name $host, and connects it to the network namespace `outside`.
create_hosts() {
  local setting
  mount -t tmpfs run /run
  mount -t tmpfs lib /var/lib
  mount --bind "$logs" /var/log
  # These sysctls are not namespaced. Bind-mount copies, so that the daemons cannot change the real host.
  for setting in /proc/sys/{kernel/{panic,panic_on_oops,keys/root_max*},vm/{overcommit_memory,panic_on_oom}}; do
    cat "$setting" >"/run/${setting##*/}"
    mount --bind "/run/${setting##*/}" "$setting"
  done
  printf '%s\n' '127.0.0.1 localhost' "$address $host" >hosts
  mount --bind hosts /etc/hosts
  ip netns add outside
  ip link add eth0 up type veth peer name eth0 netns outside
  ip link set lo up
  ip address add "$address/24" dev eth0
  ip -n outside link set eth0 up
  ip -n outside address add 10.77.0.2/24 dev eth0
}

start_docker() {
  export DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$directory/docker-client DOCKER_BUILDKIT=1 COMPOSE_PROGRESS=quiet
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  ln -s "$tools/bin/docker-compose" "$DOCKER_CONFIG/cli-plugins"
  cat >containerd.toml <<TOML
version = 2
root = "$directory/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause"
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$directory/cni"}
TOML
  mkdir cni
  echo '{"cniVersion":"0.4.0","name":"pods","type":"ptp",
    "ipam":{"type":"host-local","subnet":"10.78.0.0/24","routes":[{"dst":"0.0.0.0/0"}]}}' >cni/pods.conf
  daemon containerd --config containerd.toml
  await ctr version
  daemon dockerd --containerd /run/containerd/containerd.sock --data-root "$directory/docker" --cgroup-parent "$cgroup"
  await docker version
  tar c -C "$debian" --exclude '*.deb' --exclude './var/lib/apt/lists/*' . | docker import - debian:13-slim
}

start_control_plane() {
  export KUBECONFIG=$directory/kubeconfig
  openssl genrsa -out accounts.key 2048
  echo admin,admin,1,system:masters >users.csv
  kubectl config set-cluster test --server https://127.0.0.1:6443 --insecure-skip-tls-verify
  kubectl config set-credentials admin --token admin
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
  daemon etcd --data-dir /run/etcd
  daemon kube-apiserver --watch-cache=false --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" --token-auth-file users.csv \
    --service-account-issuer test --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-cluster-ip-range 10.79.0.0/24 --kubelet-preferred-address-types InternalIP
  await kubectl get --raw /readyz
  daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --flex-volume-plugin-dir /run/volume-plugins
  daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
}

start_node() {
  local hierarchy
  docker build --quiet --tag pause - <<<$'FROM debian:13-slim\nENTRYPOINT ["sleep", "infinity"]'
  docker save ottla pause | ctr --namespace k8s.io images import -
  for hierarchy in $(findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET); do
    mkdir -p "$hierarchy$cgroup"
  done
  cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}}
authorization: {mode: AlwaysAllow}
cgroupRoot: $cgroup
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /run/volume-plugins
failSwapOn: false
evictionHard: {nodefs.available: 1Gi}
imageGCHighThresholdPercent: 100
YAML
  daemon kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --root-dir "$directory/kubelet" --node-ip "$address"
  await kubectl wait node --all --for condition=Ready
  daemon kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0
  iptables --policy FORWARD ACCEPT
  printf '%s\n' '. {' 'kubernetes cluster.local {' "kubeconfig $KUBECONFIG test" '}' '}' >Corefile
  daemon coredns
}

start_kubernetes() {
  local volume
  start_control_plane
  start_node
  # Removing this label disables the pods' anti-affinity, so that one host can run all of them.
  kubectl label node --all kubernetes.io/hostname-
  for volume in volume-{1..5}; do
    mkdir "$volume"
    kubectl apply -f - <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $directory/$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: kubernetes.io/os, operator: Exists}]]}}
YAML
  done
}
