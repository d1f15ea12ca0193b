//go:build packages

package packages

import (
	"os"
	"regexp"
)

// createBucket serves a bucket on the workstation, and writes backup.env as the page shows it,
// with that bucket's address and credentials.
func (s *site) createBucket() {
	s.t.Helper()
	program, err := os.ReadFile("testdata/bucket.py")
	if err != nil {
		s.t.Fatal(err)
	}
	s.operator.want("cat >/root/bucket.py <<'END'\n" + string(program) + `END
		systemd-run python3 /root/bucket.py 192.0.2.100 8333
		until curl --silent --fail http://192.0.2.100:8333/; do sleep 0.1; done`)

	const name = "docs/operate/back-up.md"
	page, err := os.ReadFile("../../../" + name)
	if err != nil {
		s.t.Fatal(err)
	}
	settings := regexp.MustCompile("(?m)^BACKUP_TO=s3://[^`]*").Find(page)
	if settings == nil {
		s.t.Fatalf("%s does not show backup.env", name)
	}
	s.run("sed 's/=[.][.][.]$/=test/' >backup.env <<'END'\n" + string(settings) +
		"AWS_ENDPOINT_URL=http://192.0.2.100:8333\nAWS_EC2_METADATA_DISABLED=true\nEND\n")
}
