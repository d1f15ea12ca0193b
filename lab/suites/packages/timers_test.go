//go:build packages

package packages

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
)

const (
	tokenLifetime = 90 * 24 * time.Hour
	// firstTokensLeft is what remains of the first tokens' lifetime when the services start.
	firstTokensLeft = 40 * time.Second

	// withKey makes the later commands use the machine's bank.
	withKey = "cd /etc/raftbank; export RAFTBANK_CONFIG=$PWD/bank.toml\n"
	// ready waits for the client server, which uses TLS with the bank's own certificate.
	ready = "until curl --silent --fail --insecure https://127.0.0.1:9000/readyz; do sleep 0.2; done"
)

// unattended is a machine that runs a bank with all services of the package.
type unattended struct {
	*machine
	authority *keys.Authority
}

// TestTimers leaves a bank alone until the first tokens of its services have expired, and then
// revokes tokens. The units are those of the package; only the timers run more often.
func TestTimers(t *testing.T) {
	needDebian(t)
	m := newUnattended(t)
	expiry := time.Now().Add(firstTokensLeft)
	m.giveToken("client.token", "http", keys.Accounts, expiry)
	m.giveToken("backup.token", "backup", keys.Operate, expiry)
	m.giveToken("webhook.token", "webhook", keys.Read, expiry)
	m.want(`cd /etc/raftbank; cp client.token /root/first.token; chmod 644 client.token
		systemctl enable --now raftbank-client raftbank-backup raftbank-webhook`)
	const processes = "systemctl show --value --property MainPID raftbank-client raftbank-backup raftbank-webhook"
	started := m.want(processes)
	m.want("systemctl enable --now raftbank-renew.timer")

	// The first tokens expire, and the same processes go on with new ones.
	m.want(withKey+"until ! raftbank balance 1 --token-file /root/first.token -q 2>/root/why; do sleep 1; done; cat /root/why", "has expired")
	m.awaitWork("late")
	require.Equal(t, started, m.want(processes))
	m.want(withKey+"raftbank token list -o csv | grep ,good, | cut -d , -f 1 | sort | xargs", "backup http shop webhook")
	m.checkPrune()
	for _, unit := range []string{"raftbank-backup", "raftbank-webhook"} {
		m.checkCannotRead(unit, "bank.key client.token prune.env prune.identity")
	}
	m.want("cd /etc/raftbank; stat --format '%U:%G %a' client.token backup.token webhook.token",
		"raftbank:raftbank 640\nraftbank-backup:raftbank-backup 600\nraftbank-webhook:raftbank-webhook 600")

	// From here on the test starts each renewal, and the tokens are due again.
	m.want("systemctl disable --now raftbank-renew.timer; systemctl stop raftbank-renew")
	expiry = time.Now().Add(time.Hour)
	m.giveToken("client.token", "http", keys.Accounts, expiry)
	backupID := m.giveToken("backup.token", "backup", keys.Operate, expiry)
	m.giveToken("webhook.token", "webhook", keys.Read, expiry)
	m.want("cd /etc/raftbank; sha256sum client.token backup.token >/root/revoked; sha256sum webhook.token >/root/valid")
	m.want(withKey + "raftbank token revoke http --all --no-wait; raftbank token revoke " + backupID)

	// Without the bank, nothing is renewed.
	m.want("systemctl stop raftbank@1")
	m.failRenewal("nothing was renewed")
	m.want("cd /etc/raftbank; sha256sum --check /root/revoked /root/valid")

	// After a restart of everything, only the token that was not revoked is renewed.
	m.want("systemctl restart raftbank@1; systemctl restart --no-block raftbank-client raftbank-backup raftbank-webhook")
	m.failRenewal("client.token was not renewed", "backup.token was not renewed", "renewed token webhook")
	m.want("cd /etc/raftbank; sha256sum --check /root/revoked; ! sha256sum --check /root/valid")
	m.want(withKey+"! raftbank balance 1 --token-file client.token", "was revoked")
	m.want(withKey+"! raftbank balance 1 --token-file backup.token", "was revoked")

	// The operator's new tokens bring the services and the renewals back.
	m.want(withKey + `raftbank token create http --rights accounts >client.token; raftbank token create backup --rights operate >backup.token
		until systemctl start --wait raftbank-renew; do sleep 2; done
		systemctl restart raftbank-client raftbank-backup`)
	m.awaitWork("again")
	m.checkPruneOfADirectory()
}

// newUnattended starts a server, and writes the settings of the other services. Their bucket and
// the receiver of webhooks are on the machine itself.
func newUnattended(t *testing.T) *unattended {
	m := &unattended{machine: boot(t)}
	debianPackage(t, m.files)
	key := filepath.Join(m.files, "bank.key")
	_, err := daemon.Init(daemon.InitOptions{KeyFile: key})
	require.NoError(t, err)
	m.authority, err = daemon.Authority(key)
	require.NoError(t, err)
	identity, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	bucket, err := os.ReadFile("testdata/bucket.py")
	require.NoError(t, err)

	m.want("rm -f /var/lib/man-db/auto-update; dpkg --install /packages/*.deb; ip address add 192.0.2.100/32 dev lo")
	m.write("/root/bucket.py", string(bucket))
	m.write("/root/receiver.pl", receiver)
	m.want(`touch /root/received; systemd-run perl /root/receiver.pl; systemd-run python3 /root/bucket.py 127.0.0.1 8333
		until curl --silent --fail http://127.0.0.1:8333/; do sleep 0.1; done`)
	store := "BACKUP_TO=s3://backups/bank\nAWS_ENDPOINT_URL=http://127.0.0.1:8333\nAWS_EC2_METADATA_DISABLED=true\nAWS_REGION=test\n" +
		"AWS_SECRET_ACCESS_KEY=test\nRAFTBANK_RECIPIENT=" + identity.Recipient().String() + "\n"
	m.write("/etc/raftbank/backup.env", store+"AWS_ACCESS_KEY_ID=backup\nRAFTBANK_EVERY=5s")
	m.write("/etc/raftbank/prune.env", store+"AWS_ACCESS_KEY_ID=prune\nRAFTBANK_IDENTITY=/etc/raftbank/prune.identity")
	m.write("/etc/raftbank/prune.identity", identity.String())
	m.write("/etc/raftbank/bank.toml", oneServer)
	for _, timer := range []string{"raftbank-renew.timer", "raftbank-prune.timer"} {
		m.write("/etc/systemd/system/"+timer+".d/often.conf", "[Timer]\nOnCalendar=*:*:0/5\nAccuracySec=1s")
	}
	m.want(withKey + `install -m 600 /packages/bank.key .; systemctl daemon-reload; systemctl enable --now raftbank@1
		printf '[[endpoint]]\nname="a"\nurl="http://192.0.2.100:8090/"\nstart="beginning"\nsecret="whsec_%s"\n' "$(head -c 32 /dev/urandom | base64)" >webhooks.toml
		raftbank token create shop --rights transfer >/root/shop.token
		until curl --silent --fail 127.0.0.1:9101/readyz; do sleep 0.1; done
		systemctl start --wait raftbank-renew # a machine without tokens has nothing to do`)
	return m
}

// write overwrites a file in place, as scp does.
func (m *unattended) write(name, text string) {
	m.t.Helper()
	m.want(fmt.Sprintf("mkdir -p %s; cat >%s <<'END'\n%s\nEND", filepath.Dir(name), name, text))
}

// giveToken gives a service a token that is near the end of its lifetime, and returns its id.
func (m *unattended) giveToken(file, name string, rights keys.Rights, until time.Time) string {
	m.t.Helper()
	token := keys.Token{Name: name, ID: rand.Text(), Rights: rights, From: until.Add(-tokenLifetime), Until: until}
	text, err := m.authority.Sign(token)
	require.NoError(m.t, err)
	m.write("/etc/raftbank/"+file, text)
	return token.ID
}

// awaitWork pays over HTTP, and waits for the payment's webhook and for two more backups. The second
// of these has begun after the payment.
func (m *unattended) awaitWork(id string) {
	m.t.Helper()
	m.want(ready)
	m.want(`curl --silent --show-error --fail-with-body --insecure -H "Authorization: Bearer $(cat /root/shop.token)" -X PUT \
		https://127.0.0.1:9000/v1/transfers/`+id+` --json '{"parts":[{"from":"1","to":"2","amount":"1"}]}'`, `"status":"committed"`)
	m.want(`until grep '"id":"` + id + `"' /root/received; do sleep 0.2; done`)
	before := m.backups()
	m.want(fmt.Sprintf(`%s until [ "$(count)" -ge $((%s + 2)) ]; do sleep 0.5; done`, countBackups, before))
}

// countBackups defines a shell function that counts the backups in the bucket.
const countBackups = `count() { curl --silent --fail http://127.0.0.1:8333/backups | grep -o '[.]json[.]age<' | wc -l; };`

func (m *unattended) backups() string { return m.want(countBackups + "count") }

// checkPrune lets the timer prune the encrypted backups with settings that keep only the newest.
func (m *unattended) checkPrune() {
	m.t.Helper()
	m.want("systemctl stop raftbank-backup")
	before := m.backups()
	require.NotEqual(m.t, "1", before)

	// By default, the backups of the last two days stay.
	m.want("systemctl start --wait raftbank-prune")
	require.Equal(m.t, before, m.backups())

	m.want(`printf 'RAFTBANK_KEEP_WITHIN=0d\nRAFTBANK_KEEP_DAILY=0\nRAFTBANK_KEEP_MONTHLY=0\nRAFTBANK_KEEP_LAST=1\n' >>/etc/raftbank/prune.env
		systemctl enable --now raftbank-prune.timer`)
	m.want(countBackups + `until [ "$(count)" = 1 ]; do sleep 0.5; done
		systemctl disable --now raftbank-prune.timer; systemctl start --wait raftbank-prune`)
	m.want(`set -a; . /etc/raftbank/prune.env; raftbank backup verify $BACKUP_TO -o table`, "totals match the audit")
	m.want("systemctl start raftbank-backup")
}

// checkPruneOfADirectory moves the backups to a directory, and prunes it as the unit's comment says.
func (m *unattended) checkPruneOfADirectory() {
	m.t.Helper()
	m.want(`install -d -o raftbank-backup /srv/backups; cd /etc/systemd/system; mkdir raftbank-backup.service.d raftbank-prune.service.d
		printf '[Service]\nReadWritePaths=/srv/backups\n' >raftbank-backup.service.d/directory.conf
		systemctl cat raftbank-prune | sed -n '/^#   .Service/,/DIRECTORY/{s/^#   //; s,DIRECTORY,/srv/backups,; p}' >/root/directory.conf
		mv /root/directory.conf raftbank-prune.service.d
		sed -i 's,^BACKUP_TO=.*,BACKUP_TO=/srv/backups,' /etc/raftbank/*.env
		systemctl daemon-reload; systemctl restart raftbank-backup
		count() { find /srv/backups -name '*.json.age' | wc -l; }
		until [ "$(count)" -ge 2 ]; do sleep 0.5; done
		systemctl stop raftbank-backup; systemctl start --wait raftbank-prune
		[ "$(count)" = 1 ]`)
}

// checkCannotRead checks that a running service can read its configuration, but none of the secrets.
func (m *unattended) checkCannotRead(unit, secrets string) {
	m.t.Helper()
	m.want(`pid=$(systemctl show --value --property MainPID ` + unit + `)
		reads() { nsenter --mount --root --target $pid setpriv --reuid ` + unit + ` --regid ` + unit + ` --clear-groups cat /etc/raftbank/$1 >/dev/null; }
		reads bank.toml
		for secret in ` + secrets + `; do
		  if reads $secret; then echo "the service can read $secret"; exit 1; fi
		done`)
}

// failRenewal runs a renewal that must leave its unit failed, and log the texts.
func (m *unattended) failRenewal(texts ...string) {
	m.t.Helper()
	m.want(`if systemctl start --wait raftbank-renew; then exit 1; fi
		systemctl is-failed raftbank-renew; journalctl --sync
		journalctl --output cat _SYSTEMD_INVOCATION_ID=$(systemctl show --value --property InvocationID raftbank-renew)`, texts...)
}
