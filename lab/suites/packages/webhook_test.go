//go:build packages

package packages

// receiver is a webhook receiver that appends each event to the file /root/received.
const receiver = `use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "192.0.2.100:8090", Listen => 8, ReuseAddr => 1) or die $!;
while (my $c = $server->accept) {
  my $length = 0;
  while (<$c>) { last if /^\r$/; $length = $1 if /^Content-Length: (\d+)/i }
  read $c, my $body, $length;
  open my $log, ">>", "/root/received" or die $!;
  print $log "$body\n";
  close $log;
  print $c "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n";
}`

// awaitWebhooks waits until the service on a.example has delivered the payment late a number of
// times, and has nothing left to send.
func (s *site) awaitWebhooks(times string) {
	s.t.Helper()
	s.run(`until [ "$(grep -c '"id":"late"' /root/received)" = ` + times + ` ]; do sleep 0.2; done`)
	s.machines["a.example"].want(`until curl --silent 127.0.0.1:9098/metrics | grep '^raftbank_webhook_lag_seconds.* 0$'; do sleep 0.2; done`)
}

// sendWebhooks delivers all events of the bank to the workstation, and saves the sender's positions
// there as the page advises.
func (s *site) sendWebhooks() {
	s.t.Helper()
	s.operator.want("touch /root/received; cat >/root/receiver.pl <<'END'\n" + receiver + "\nEND\nsystemd-run perl /root/receiver.pl")
	s.run(`printf '[[endpoint]]\nname="shop"\nurl="http://192.0.2.100:8090/"\nstart="beginning"\nsecret="whsec_%s"\n' "$(head -c 32 /dev/urandom | base64)" >webhooks.toml
raftbank token create webhook --rights read --key-file raftbank-machines/bank.key >webhook.token
scp webhook.token webhooks.toml root@a.example:/etc/raftbank/
ssh root@a.example systemctl enable --now raftbank-webhook
`)
	s.awaitWebhooks("1")
	s.run("scp -r root@a.example:/var/lib/raftbank-webhook .")
}

// checkWebhooksResumed checks that the payment which was lost and resent has arrived again under its
// key, and that the one from before the backup has not.
func (s *site) checkWebhooksResumed(string) {
	s.t.Helper()
	s.awaitWebhooks("2")
	s.machines["a.example"].want("journalctl -u raftbank-webhook", "resuming before them")
	s.want(`echo "early=$(grep -c '"id":"early"' /root/received) keys=$(grep -o '"id":"late","key":"[^"]*"' /root/received | sort -u | wc -l)."`, "early=1 keys=1.")
}
