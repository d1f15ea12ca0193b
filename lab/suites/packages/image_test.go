//go:build packages

package packages

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestImage runs the container commands of install.md with Podman.
func TestImage(t *testing.T) {
	m := bootWithPodman(t)
	imageArchive(t, m.files)
	var blocks []string
	for _, b := range blocksOf(onPage(t, "install.md", `(?s)(## Container image.*)`)) {
		blocks = append(blocks, b.commands)
	}
	require.Len(t, blocks, 4, "install.md must load, start, create tokens and recreate")

	loadImage(m, blocks[0])
	bankInOneContainer(m, blocks[1], blocks[2], blocks[3])
	serverPerContainer(m)
}

// imageArchive puts the OCI archive into dir. It builds one unless $RELEASE_DIR has the files of
// packaging/release.sh.
func imageArchive(t *testing.T, dir string) {
	t.Helper()
	if os.Getenv("RELEASE_DIR") == "" {
		packaging(t, "packaging/oci.sh "+dir+"/raftbank_built_oci.tar")
		return
	}
	packaging(t, `cp "$RELEASE_DIR"/*_oci.tar `+dir)
}

// loadImage runs the commands that load and tag the image, and checks what it contains.
func loadImage(m *machine, commands string) {
	t := m.t

	// The second command takes the name that the first has printed.
	load, tag, _ := strings.Cut(commands, "\n")
	loaded := regexp.MustCompile(`Loaded image.*: localhost/raftbank:(\S+)`).FindStringSubmatch(m.want("cd /packages; " + load))
	require.NotNil(t, loaded, "no image named localhost/raftbank was loaded")
	m.want(strings.Replace(tag, "VERSION", loaded[1], 1))

	// The program has the version and the commit that the image names.
	version := strings.ReplaceAll(loaded[1], "_", "+")
	revision := m.want(`docker image inspect --format '{{index .Labels "org.opencontainers.image.revision"}}' raftbank`)
	m.want("docker run --rm raftbank version -o json", `"version":"`+version+`"`, `"revision":"`+revision+`"`)
}

// bankInOneContainer runs the commands of install.md that start a bank, create its tokens and
// recreate its container.
func bankInOneContainer(m *machine, start, tokens, recreate string) {
	t := m.t
	const (
		url   = "https://127.0.0.1:9000"
		ready = `until docker logs bank 2>&1 | grep -q Ctrl-C || [ "$(docker inspect --format '{{.State.Running}}' bank)" = false ]
			do sleep 0.3; done; docker logs bank`
	)

	// The bank starts as the image's user. Its published port requires TLS and a token.
	m.want(start)
	log := m.want(ready, " is ready at "+url)
	require.Equal(t, "65532", m.want("stat --format %u /proc/$(docker inspect --format '{{.State.Pid}}' bank)"))
	m.want("curl -sS -k -o /dev/null -w 'status %{http_code}' "+url+"/v1/accounts/1", "status 401")
	m.want("! curl -sS --fail http://127.0.0.1:9000/v1/accounts/1")

	// The copied token works in the log's sample requests.
	m.want("cd; "+tokens, "leader")
	samples := regexp.MustCompile(`(?m)^  curl (.*\\\n)*.*`).FindAllString(log, -1)
	requests := strings.ReplaceAll(strings.Join(samples, "\n"), "raftbank-data/admin.token", "admin.token")
	m.want("cd; "+requests, `"available"`, `"accounts":[{`)

	// The container stops gracefully. Its replacement has the same data, key and tokens.
	pin := regexp.MustCompile(`sha256//[A-Za-z0-9+/=]+`).FindString(log)
	m.payAndRestart(`curl -sS --fail-with-body -k --pinnedpubkey `+pin+` -H "Authorization: Bearer $(cat ~/shop.token)" `+url, func() {
		stop, replace, _ := strings.Cut(recreate, "\n")
		m.want(stop)
		require.Equal(t, "0", m.want("docker wait bank"))
		m.want(replace)
		m.want(ready, "existing bank")
	})

	// British Columbia has kept UTC-7 in winter since 2026, which the zones built into Go 1.26 do not know.
	m.want("docker exec -e TZ=America/Vancouver bank raftbank audit --at 2099-01-01 --token-file raftbank-data/admin.token || true", "2099-01-02T06:59:59")
	m.want("docker cp bank:/etc/ssl/certs/ca-certificates.crt /tmp")
	roots, err := strconv.Atoi(m.want("grep -c -x -e '-----BEGIN CERTIFICATE-----' /tmp/ca-certificates.crt"))
	require.NoError(t, err)
	require.GreaterOrEqual(t, roots, 100, "CA certificates in the image")

	// Without its volume, the recreated container refuses to create a new bank.
	m.want("docker stop bank; docker rm bank; docker volume rm bank-data")
	m.want(recreate[strings.Index(recreate, "docker run"):])
	require.Equal(t, "2", m.want("docker wait bank"))
	m.want("docker logs bank", "forbids a new bank")
}

// serverPerContainer runs the command of install.md for each of three servers. They share the
// machine, which has all three host names, but each has a directory of its own.
func serverPerContainer(m *machine) {
	t := m.t
	run := onPage(t, "install.md", `(?s)\n\$ (docker run .*?)\n`+"```")
	// start runs a command as if the user nobody had typed it with sudo, and returns the container.
	start := func(command string, server int) string {
		command = strings.Replace(command, "server 1", fmt.Sprint("server ", server), 1)
		return m.want(fmt.Sprintf(`cd /srv/%d; id() { command id "$@" nobody; }; %s`, server, command))
	}
	const (
		raftbank = "docker run --rm --network host --user 0 -v /srv/operator:/data raftbank "
		access   = " --config raftbank-machines/bank.toml --token-file admin.token"
	)

	// The operator creates the bank's files, and copies them to each server's directory.
	m.want("ip address add 192.0.2.1/32 dev lo; echo 192.0.2.1 " + strings.Join(hosts, " ") + " >>/etc/hosts")
	m.want("mkdir -p /srv/operator; " + raftbank + onPage(t, "deploy.md", `(?m)^raftbank (init .*)$`))
	m.want("cd /srv/operator; umask 077; " + raftbank + onPage(t, "deploy.md", `(?m)^raftbank (token create admin .*)$`))
	m.want("cd /srv; for n in 1 2 3; do mkdir $n; cp operator/raftbank-machines/bank.* $n; chown -R nobody $n; done")

	// Three containers form a bank.
	containers := []string{start(run, 1), start(run, 2), start(run, 3)}
	m.want(raftbank+"status --wait"+access, "may be stopped now: yes")
	m.want(raftbank + "account open ana:eur --currency EUR" + access)
	m.want(raftbank+"transfer @world ana:eur 50.00"+access, "committed")

	// All stop gracefully. Their replacements find the data in the directories.
	all := strings.Join(containers, " ")
	m.want("docker stop " + all)
	require.Equal(t, "0\n0\n0", m.want("docker inspect --format '{{.State.ExitCode}}' "+all))
	m.want("docker rm " + all)
	for server := 1; server <= 3; server++ {
		start(run, server)
	}
	m.want(raftbank+"status --wait"+access, "may be stopped now: yes")
	m.want(raftbank+"balance ana:eur"+access, "50.00")
}
