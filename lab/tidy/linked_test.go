package tidy

import (
	"os/exec"
	"strings"
	"testing"
)

// TestClientLinksNoStoreLibrary keeps the S3, age and OIDC libraries out of programs that import client.
func TestClientLinksNoStoreLibrary(t *testing.T) {
	for pkg, want := range map[string]bool{"raftbank/client": false, "raftbank/cmd/raftbank": true} {
		deps, err := exec.Command("go", "list", "-deps", pkg).Output()
		if err != nil {
			t.Fatal(err)
		}
		for _, library := range []string{"github.com/minio/minio-go/", "filippo.io/age", "github.com/coreos/go-oidc/"} {
			if got := strings.Contains(string(deps), library); got != want {
				t.Errorf("%s links %s: %t, want %t", pkg, library, got, want)
			}
		}
	}
}
