#!/bin/bash
# Kubernetes with three real nodes, in namespaces that have no route out. Needs root and cgroup v1.
#
#   cluster.sh run DIR COMMAND...   runs COMMAND beside the control plane, and then removes everything
#   cluster.sh poweroff N           for COMMAND: node N fails
#   cluster.sh boot N               for COMMAND: it starts again, with its disk
#   cluster.sh replace N            for COMMAND: a new machine takes its place
#
# DIR is a scratch directory with OCI archives in DIR/images, which appears as /mnt. CNI names the
# directory of the CNI plugins.
#
# Nothing here may change a setting of the machine. The root file system and the kernel's settings
# are read-only inside, and the nodes see only cgroups below that of this script.
set -euo pipefail

self=$(realpath "$0")
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)
isolate=(unshare --mount --pid --uts --ipc --cgroup --mount-proc --kill-child)
lifetime=7200 # seconds, after which the cluster ends by itself

# The addresses are from a range that is reserved for tests. Node N has the address $lan.1N, and its
# pods have 198.18.N.0/24.
lan=198.18.0
services=198.19.0.0/24
dns_service=198.19.0.10

# own_group CONTROLLER prints the directory of this process's cgroup.
own_group() { echo "/sys/fs/cgroup/$1$(sed -nE "s/^[0-9]+:(name=)?$1://p" /proc/self/cgroup)"; }

# join_group NAME moves this process into a cgroup below its present one.
join_group() {
  local controller group
  for controller in "${controllers[@]}"; do
    group=$(own_group "$controller")/$1
    mkdir -p "$group"
    if [ "$controller" = cpuset ]; then
      cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"
      cat "$group/../cpuset.mems" >"$group/cpuset.mems"
    fi
    echo "$BASHPID" >"$group/cgroup.procs"
  done
}

# remove_group NAME waits until the processes of a cgroup below this one have ended, and removes it.
remove_group() {
  local controller group
  for controller in "${controllers[@]}"; do
    group=$(own_group "$controller")/$1
    for _ in {1..60}; do
      [ -d "$group" ] || break
      find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 1
    done
  done
}

# confine DIR gives a machine its own cgroups, network and writable directories, the last in DIR.
confine() {
  local name
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for name in "${controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$name"
    mount -t cgroup -o "${name/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$name"
  done
  for name in vm kernel fs; do mount -o bind,ro "/proc/sys/$name" "/proc/sys/$name"; done
  for name in /run /dev/shm; do mount -t tmpfs -o mode=755 tmpfs "$name"; done
  for name in lib log tmp; do
    mkdir -p "$1/$name"
    mount --bind "$1/$name" "/var/$name"
  done
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward # of this network namespace
}

# spawn LOG COMMAND...
spawn() { "${@:2}" >>"/mnt/log/$1.log" 2>&1 </dev/null & }

# keep_running COMMAND... restarts a command whenever it ends, as systemd would.
keep_running() {
  while true; do
    "$@" || true
    sleep 1
  done
}

# await COMMAND... repeats a command until it succeeds.
await() {
  for _ in {1..300}; do
    "$@" >/dev/null 2>&1 && return
    sleep 1
  done
  "$@"
}

# start_proxy LOG NODE. The connection tracking settings belong to the whole machine, so it keeps them.
start_proxy() {
  spawn "$1" keep_running kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override "$2" --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

run() {
  local dir=$1 group=raftbank-kube-$$ status=0
  trap : INT TERM # the cgroups must be removed in any case
  (
    join_group "$group"
    # Nothing of the user's own Kubernetes, Helm or proxy settings is passed on.
    exec env -i "PATH=$PATH" "CNI=$CNI" HOME=/var/tmp TMPDIR=/var/tmp KUBECONFIG=/mnt/kubeconfig \
      timeout --foreground --signal KILL $lifetime "${isolate[@]}" --net "$self" control "$dir" "${@:2}"
  ) || status=$?
  remove_group "$group"
  return $status
}

control() {
  mount --bind "$1" /mnt
  mount --rbind /tmp /tmp # stays writable, for the sockets of the S3 server
  mount -o remount,bind,ro /
  mkdir /mnt/log
  confine /mnt/control
  ip link add lan address 02:00:00:00:00:01 type bridge
  ip link set lan up
  ip addr add $lan.1/24 dev lan
  ip addr add $lan.2/24 dev lan
  ip route add $services dev lan
  echo "nameserver $lan.2" >/mnt/resolv.conf
  mount --bind /mnt/resolv.conf /etc/resolv.conf

  (cd /mnt && start_control_plane)
  cluster_resources | kubectl apply -f - >/dev/null
  for n in 1 2 3; do boot $n; done
  await kubectl wait --for=condition=Ready --timeout=0 node/node{1,2,3}
  start_proxy proxy-control node1 # so that COMMAND can use Services too
  "${@:2}"
}

start_control_plane() {
  local token
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kube -addext subjectAltName=IP:$lan.1 -keyout tls.key -out tls.crt 2>/dev/null
  echo "$token,admin,admin,system:masters" >tokens.csv
  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://$lan.1:6443", certificate-authority: /mnt/tls.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END
  cat >admission.yaml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: {enforce: restricted}
END
  cat >Corefile <<END
. {
  bind $lan.2
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
}
END
  spawn etcd etcd --data-dir /run/etcd
  spawn apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $lan.1 --advertise-address $lan.1 \
    --service-cluster-ip-range $services --tls-cert-file tls.crt --tls-private-key-file tls.key \
    --token-auth-file tokens.csv --authorization-mode RBAC --admission-control-config-file admission.yaml \
    --kubelet-preferred-address-types InternalIP \
    --service-account-issuer test --service-account-key-file tls.crt --service-account-signing-key-file tls.key
  await kubectl get --raw /readyz
  local common=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
  spawn controllers kube-controller-manager "${common[@]}" --flex-volume-plugin-dir /run/flex
  spawn scheduler kube-scheduler "${common[@]}"
  spawn dns coredns -conf Corefile
}

# cluster_resources prints a Service that leads each pod to the DNS cache of its node, and a pool of
# volumes. Like network disks, they can follow a pod to any node, and are not empty at first.
cluster_resources() {
  cat <<END
apiVersion: v1
kind: Service
metadata: {name: dns, namespace: kube-system}
spec: {clusterIP: $dns_service, internalTrafficPolicy: Local, ports: [{name: dns, port: 53, protocol: UDP}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: dns, namespace: kube-system, labels: {kubernetes.io/service-name: dns}}
addressType: IPv4
ports: [{name: dns, port: 53, protocol: UDP}]
endpoints:
  - {addresses: [$lan.11], nodeName: node1}
  - {addresses: [$lan.12], nodeName: node2}
  - {addresses: [$lan.13], nodeName: node3}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
END
  for n in {1..48}; do
    install -d -m 700 "/mnt/disks/$n/lost+found"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk$n}
spec:
  storageClassName: disk
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce, ReadWriteMany]
  local: {path: /mnt/disks/$n}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
  done
}

boot() {
  local n=$1
  ip netns add "node$n"
  ip link add "to$n" master lan up type veth peer eth0 address "02:00:00:00:01:0$n" netns "node$n"
  ip route replace "198.18.$n.0/24" via "$lan.1$n"
  (
    join_group "node$n"
    echo "$BASHPID" >"/mnt/node$n.pid"
    exec setsid nsenter --net="/run/netns/node$n" "${isolate[@]}" "$self" node "$n"
  ) >>"/mnt/log/node$n.log" 2>&1 </dev/null &
  disown
}

# The cable goes first, so that no connection is closed in an orderly way.
poweroff() {
  ip link delete "to$1"
  kill -KILL "$(cat "/mnt/node$1.pid")"
  ip netns delete "node$1"
}

replace() {
  mv "/mnt/node$1" "/mnt/lost-node$1-$$"
  boot "$1"
}

node() {
  local n=$1 dir=/mnt/node$1 setting other image
  confine "$dir"
  cd "$dir"
  hostname "node$n"
  # The kubelet insists on these values. It reads them from files of ours, and the machine keeps its own.
  for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
    echo "${setting#*=}" >"/run/${setting##*/}"
    mount --bind "/run/${setting##*/}" "/proc/sys/${setting%=*}"
  done
  mount --bind /dev/null /dev/kmsg
  mount --make-rshared /
  ip addr add "$lan.1$n/24" dev eth0
  ip link set eth0 up
  ip route add 198.18.0.0/15 via $lan.1
  for other in 1 2 3; do
    [ $other = "$n" ] || ip route add "198.18.$other.0/24" via "$lan.1$other"
  done

  write_node_files "$n"
  spawn "dns$n" coredns -conf Corefile
  spawn "containerd$n" containerd -c containerd.toml
  await test -S /run/containerd/containerd.sock
  for image in /mnt/images/*.tar; do ctr -n k8s.io images import "$image"; done
  spawn "kubelet$n" keep_running kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "$lan.1$n"
  start_proxy "proxy$n" "node$n"
  wait
}

write_node_files() {
  mkdir -p cni
  : >resolv.conf
  cat >cni/10-pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "198.18.$1.0/24", "routes": [{"dst": "198.18.0.0/15"}]}}]}
END
  # The times are those of Kubernetes' add-on NodeLocal DNSCache.
  cat >Corefile <<END
. {
  bind $lan.1$1
  cache {
    success 9984 30
    denial 9984 5
  }
  forward . $lan.2
}
END
  cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.tracing.processor.v1.otlp", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true # root may lack CAP_SYS_RESOURCE
disable_apparmor = true
cni = {bin_dir = "$CNI", conf_dir = "$PWD/cni"}
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
volumePluginDir: /run/flex
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$dns_service]
clusterDomain: cluster.local
resolvConf: $PWD/resolv.conf
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
END
}

case ${1:-} in
  run | control | boot | poweroff | replace | node) "$@" ;;
  *)
    sed -n '2,/^set /s/^# \?//p' "$self" >&2
    exit 2
    ;;
esac
