//go:build kube && linux

package kube

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
	"github.com/minio/minio-go/v7"

	"raftbank/lab/fixtures/seaweed"
)

const (
	bucketAddress = hostAddress + ":8091"
	// bucketValues name the S3 server only under backup.
	bucketValues = `
backup:
  to: s3://backups/bank
  claim: ""
  envSecret: s3-backup
  env: {AWS_ENDPOINT_URL: "http://` + bucketAddress + `", AWS_REGION: us-east-1}
  recipients: [%s]
prune: {envSecret: s3-prune, identitySecret: identity}
`
)

// bucket is an S3 bucket with encrypted backups, which pods can reach.
type bucket struct {
	t        *testing.T
	client   *minio.Client
	identity *age.X25519Identity
}

func startBucket(t *testing.T) *bucket {
	//lint:ignore SA1019 existing backups use X25519 keys
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	client := seaweed.Start(t)
	listener, err := net.Listen("tcp", bucketAddress)
	must(t, err)
	server := http.Server{Handler: httputil.NewSingleHostReverseProxy(client.EndpointURL())}
	go func() { _ = server.Serve(listener) }() // until Close
	t.Cleanup(func() { _ = server.Close() })
	return &bucket{t, client, identity}
}

// contains reports whether any object has a text.
func (b *bucket) contains(text string) bool {
	for file := range b.client.ListObjectsIter(b.t.Context(), seaweed.Bucket, minio.ListObjectsOptions{Recursive: true}) {
		must(b.t, file.Err)
		if bytes.Contains(b.read(file.Key), []byte(text)) {
			return true
		}
	}
	return false
}

// read decrypts and decompresses an object, without raftbank's own code.
func (b *bucket) read(name string) []byte {
	file, err := b.client.GetObject(b.t.Context(), seaweed.Bucket, name, minio.GetObjectOptions{})
	must(b.t, err)
	defer func() { _ = file.Close() }()
	var plain io.Reader = file
	if strings.HasSuffix(name, ".age") {
		plain, err = age.Decrypt(file, b.identity)
		must(b.t, err)
	}
	if strings.Contains(name, ".rows") {
		rows, err := zstd.NewReader(plain)
		must(b.t, err)
		defer rows.Close()
		plain = rows
	}
	data, err := io.ReadAll(plain)
	must(b.t, err)
	return data
}

// pruneEncryptedBackups moves the backups of the restored bank to a bucket, and erases a text that
// they have.
func (s *site) pruneEncryptedBackups() {
	const raftbank = "kubectl exec deploy/restored-admin -- raftbank "
	b := startBucket(s.t)
	must(s.t, os.WriteFile(s.dir+"/backup.identity", []byte(b.identity.String()), 0o600))
	must(s.t, os.WriteFile(s.dir+"/bucket.yaml", fmt.Appendf(nil, bucketValues, b.identity.Recipient()), 0o600))
	s.run(raftbank + "transfer @world ana:eur 1.00 --id gift-1 --reference private")
	s.run(raftbank + "transfer @world ana:eur 1.00 --id gift-2 --reference harmless")
	s.run(`kubectl create secret generic identity --from-file=backup.identity
		for name in s3-backup s3-prune; do
			kubectl create secret generic $name --from-literal=AWS_EC2_METADATA_DISABLED=true \
				--from-literal=AWS_ACCESS_KEY_ID=` + seaweed.AccessKey + ` --from-literal=AWS_SECRET_ACCESS_KEY=` + seaweed.SecretKey + `
		done
		helm upgrade restored "$CHART" --reuse-values -f bucket.yaml --wait`)
	s.run(raftbank + "erase gift-1")
	s.awaitBackup()
	for _, command := range []string{"verify", "prune"} {
		s.wantRefusal("kubectl exec deploy/restored-backup -- raftbank backup "+command+" s3://backups/bank", "--identity")
	}
	if !b.contains("private") {
		s.t.Fatal("the backups lack the text before the prune")
	}

	s.run(`kubectl create job prune --from=cronjob/restored-prune
		kubectl wait job/prune --for=condition=Complete --timeout=4m
		kubectl logs job/prune`)
	if b.contains("private") {
		s.t.Fatal("the backups still have the erased text")
	}
	if !b.contains("harmless") {
		s.t.Fatal("the prune has removed a text that was not erased")
	}
}

// restoreFromBucket restores the pruned backups. Only one node is available until a Job has
// finished, after which anti-affinity would admit the next Job there.
func (s *site) restoreFromBucket() {
	const release = `third "$CHART" -f bank.yaml -f bucket.yaml --set keySecret=third-key,backup.to=s3://backups/third,webhooks.endpointsSecret= `
	s.run(`helm uninstall restored --cascade foreground --wait
		raftbank init --key-file third.key
		kubectl create secret generic third-key --from-file=bank.key=third.key
		helm install ` + release + `--set 'restore.from=s3://backups/bank,restore.identitySecret=identity,restore.nodes={node1,node2,node3}' --wait --wait-for-jobs
		point=$(kubectl logs job/third-restore-list | awk '/^2[0-9]/ { newest = $1 } END { print newest }')
		kubectl cordon node2 node3
		helm upgrade third "$CHART" --reuse-values --set "restore.point=$point,restore.time=$(date -u +%FT%TZ)"
		kubectl wait job/third-restore-1 --for=condition=Complete --timeout=4m
		kubectl uncordon node2 node3
		kubectl wait jobs -l app.kubernetes.io/instance=third --for=condition=Complete --timeout=4m`)
	for i, want := range []string{"node1", "node2", "node3"} {
		got := s.run(fmt.Sprintf("kubectl get pods -l job-name=third-restore-%d -o 'jsonpath={.items[0].spec.nodeName}'", i+1))
		if got != want {
			s.t.Errorf("server %d was restored on node %s, want %s", i+1, got, want)
		}
	}
	s.run("helm upgrade " + release + `--wait
		kubectl exec deploy/third-admin -- raftbank audit
		raftbank token create shop --rights accounts --key-file third.key >shop.token`)
	s.logIn("third-http")
	s.shop.checkStatements(s.shop.acknowledged())
}
