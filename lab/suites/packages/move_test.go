//go:build packages

package packages

const beforeMove = "raftbank transfer 5 1005 4 --id before-move"

// runLocalBank leaves the operator with the stopped bank of raftbank start, and with the position of
// its events after one payment.
func (s *site) runLocalBank() {
	s.t.Helper()
	for _, m := range s.machines {
		m.want("systemctl stop 'raftbank*'")
	}
	s.want(`unset RAFTBANK_CONFIG RAFTBANK_TOKEN_FILE
		raftbank start </dev/null >start.log 2>&1 &
		until grep -q ' is ready at ' start.log; do kill -0 $!; sleep 0.1; done
		`+beforeMove+`
		position=$(raftbank events -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["next"])')
		kill $!; wait $!`, "COMMITTED")
}

// checkMoved deploys the moved bank as restore has printed, and expects ids, positions and protection.
func (s *site) checkMoved(said string) {
	s.t.Helper()
	s.run(printed(said))
	s.want(beforeMove, "already COMMITTED")
	s.want("raftbank transfer 1005 5 1 --id after-move; raftbank balance 1005", " 13")
	s.want(`raftbank events --after "$position" -o jsonl >events; grep after-move events; if grep before-move events; then false; fi`, "after-move")
	s.run("code=0; RAFTBANK_TOKEN_FILE= raftbank balance 5 || code=$?; [ $code = 6 ] # not authorised")
	s.without("b.example", 3)
}
