package backupcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// restoreArgs are the flags of restore.
type restoreArgs struct {
	Point, To, Bank string
	BookTime        restore.BookTimeChoice
	restore.Choices
	noGrace     bool // --hold-grace 0s was given
	where       storeFlags
	singleFlags singleFlags
	single      *restore.Single // from singleFlags
}

// NewRestoreCmd builds the command restore.
func NewRestoreCmd(a *app.App) *cobra.Command {
	var o restoreArgs
	var holdGrace time.Duration
	var cmd *cobra.Command
	cmd = a.NewCommand("restore DIR", "Create a new bank from a backup or from data directories",
		"Writes a key, a configuration and a data directory for each server, and prints how to start them. The "+
			"new bank has the same accounts, statements, holds and ids, but needs new tokens. Repeat the requests made since the "+
			"backup in their original order, including those that opened accounts, and with the same ids: nothing is applied twice. "+
			"Leave out those that were refused or cancelled, because the new bank may pay them. No hold expires during the first 24 "+
			"hours after the restore, so resend captures within that time. The command lists the holds that are overdue, also in "+
			"overdue-holds.csv: release each when the resent requests reach its expiry. Holds that expire during those "+
			"24 hours are in expiring-holds.csv. Resend \"all\" and --up-to with the amounts that were first answered.\n\n"+
			"A backup contains its own configuration. Use --config to give the new bank different addresses or a "+
			"different number of servers; its clusters, accounts and currencies must stay the same. A backup from "+
			"before a split restores the clusters of that time.\n\n"+
			"With --hosts, each of these machines gets one server of every cluster. To move a bank from \"raftbank start\" "+
			"to them, stop it and specify its data directory. A bank that other machines can reach is always protected.\n\n"+
			"For a planned move, stop the bank and specify the data directories of all its servers. Nothing is lost, so holds "+
			"expire on time. With --hosts, servers refuse to start on those directories afterwards. If they are old copies of a bank that "+
			"has run since, add --hold-grace 24h.\n\n"+
			"With --only-server, each server restores its own directory from the backup, as in the Helm chart. Run it once for "+
			"every server, with the same version, configuration and other flags, before you start any of them. Never use it to "+
			"repair a server of a bank that has run: use \"raftbank replace\".\n\n"+
			"If the old bank had not recorded its currencies' decimal places, as in a backup by raftbank 0.2.0, the new "+
			"bank records those of the configuration and of ISO 4217, and the command lists them. Use --decimals to "+
			"correct them, or for a currency that is in neither.\n\n"+
			"If a cluster has permanently lost a majority of its servers, stop all servers and specify the surviving "+
			"data directories, at least one per cluster. Anything that only the lost servers stored is lost. A lost "+
			"account that was paid from another cluster is recreated as lost-N:NUMBER. The command shows what would "+
			"be lost, and continues once you type the bank's id or give it with --bank. Before it asks, it repairs damaged "+
			"history in the given directories from each other, so give it copies if the originals must stay unchanged.\n\n"+
			"To migrate a bank of raftbank 0.1, stop its servers and specify their data directories, at least a "+
			"majority of each cluster. They are not changed. If the bank has a configuration file, add --config.",
		func(ctx context.Context, args []string) error {
			if len(o.Hosts) > 0 {
				if err := deploy.NormalizeHosts(o.Hosts); err != nil {
					return err
				}
				if own := deploy.OwnConfig(args[0]); a.ConfigPath == "" && deploy.Exists(own) { // the file that raftbank start uses
					a.ConfigPath = own
				}
			}
			if o.BookTime != "" && o.BookTime != restore.KeepBookTime && o.BookTime != restore.DropBookTime {
				return exit.Usagef("invalid --book-time %q: must be keep or drop", o.BookTime)
			}
			if holdGrace != 0 && holdGrace != restore.HoldGracePeriod {
				return exit.Usagef("invalid --hold-grace %v: must be 0s or 24h", holdGrace)
			}
			o.HoldGrace = holdGrace != 0
			o.noGrace = holdGrace == 0 && cmd.Flags().Changed("hold-grace")
			var err error
			if o.single, err = o.parseSingle(cmd.Flags()); err != nil {
				return err
			}
			store, err := o.where.open(a, args[0])
			if err != nil {
				return err
			}
			if len(args) == 1 && (isURL(args[0]) || o.where.keys.IdentityFile != "" || hasBackups(ctx, store)) {
				if o.Bank != "" {
					return exit.Usagef("--bank applies only to data directories, but %s contains backups", args[0]).Hint("to select a backup, use --point TIME")
				}
				return runRestore(ctx, a, store, o)
			}
			left, without := dataDirs(args)
			switch {
			case len(left) > 0 && without == "" && o.Point != "":
				return exit.Usagef("--point applies only to backups: data directories are always restored to their latest state")
			case len(left) > 0 && without == "" && o.BookTime != "":
				return exit.Usagef("--book-time applies only to backups")
			case without == "" && slices.ContainsFunc(left, legacy.Wrote):
				return migrate(ctx, a, left, o)
			case len(left) > 0 && without == "":
				a.FindLocalBank(filepath.Dir(filepath.Clean(left[0])))
				return restoreSurvivors(ctx, a, left, o)
			case len(args) > 1:
				return exit.Usagef("%s contains no readable server data: specify either one backup directory or only data directories", without)
			}
			return runRestore(ctx, a, store, o)
		})
	cmd.Use, cmd.Args = "restore DIR...", cobra.MinimumNArgs(1)
	cmd.Example = "  raftbank restore /backups/bank\n  raftbank restore /backups/bank --point 2026-12-24 --to /var/lib/raftbank\n" +
		"  raftbank restore raftbank-data --hosts a,b,c --to moved"
	pointFlag(cmd, &o.Point)
	o.where.forReading(cmd)
	o.singleFlags.add(cmd.Flags())
	cmd.Flags().StringVar(&o.To, "to", deploy.DefaultDataDir, "create the new bank in `DIR`, which must be empty or not exist")
	cmd.Flags().StringVar(&o.Bank, "bank", "", "when restoring from data directories, confirm with the old bank's `ID` instead of at the prompt")
	cmd.Flags().StringSliceVar(&o.Hosts, "hosts", nil, "run the new bank on 1, 3 or 5 machines with these comma-separated `NAMES`; server N listens on port 9000 + N")
	cmd.Flags().StringToIntVar(&o.Decimals, "decimals", nil, "if the old bank had not recorded decimal places, record these comma-separated `CODE=N` pairs")
	cmd.Flags().StringVar((*string)(&o.BookTime), "book-time", "", "if the backup's book time is over a day ahead of the backup, `ACTION` is keep or drop (default: refuse)")
	cmd.Flags().DurationVar(&holdGrace, "hold-grace", 0, "let no hold expire for `DURATION`, which is 24h or 0s (default: 0s if nothing is lost, and otherwise 24h)")
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	return cmd
}

// hasBackups reports whether a store has backups.
func hasBackups(ctx context.Context, store backup.Store) bool {
	_, err := backup.Times(ctx, store)
	return err == nil
}

func runRestore(ctx context.Context, a *app.App, store backup.Store, o restoreArgs) error {
	dir := store.String()
	if !isURL(dir) {
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			return exit.Usagef("%s does not exist", dir)
		}
		if _, err := backup.Times(ctx, store); errors.Is(err, backup.ErrNone) {
			return exit.Usagef("%s contains no backup and no server data that this user can read", dir)
		}
	}
	if o.noGrace {
		return needsHoldGrace("a backup lacks the requests that were made after it")
	}
	p, err := pointToRestore(ctx, store, o.Point, a.Tellf)
	if err != nil {
		return err
	}
	var other *shard.Topology
	if a.ConfigPath != "" {
		if err := a.LoadConfig(); err != nil {
			return exit.From(err).Hint("a backup has its own configuration: omit --config and unset %s", app.EnvName("config"))
		}
		other = a.Topology
	}
	return makeBank(a, report.Restored{Point: p.Name(), To: o.To}, newBankNotes{source: "backup " + p.Name(), single: o.single}, func() (restore.Restored, error) {
		r, err := restore.Restore(ctx, restore.Options{
			From: store, Point: p, To: o.To, Topology: other, Choices: o.Choices, BookTime: o.BookTime, Single: o.single, Progress: restoreProgress(a, "restoring"),
		})
		if denied := accessError(err); denied != nil {
			return r, denied
		}
		if err != nil && mayBeDamagedBackup(err) {
			err = fmt.Errorf("%w. If the backup is damaged, %s", err, earlierBackupHint(dir))
		}
		return r, err
	})
}

// mayBeDamagedBackup reports whether an earlier backup might avoid a restore's error. That advice
// loses payments, so it is not given if the cause is known to be elsewhere.
func mayBeDamagedBackup(err error) bool {
	switch {
	case errors.Is(err, context.Canceled), platform.IsDiskFull(err):
		return false
	case errors.As(err, &restore.MismatchError{}), errors.As(err, &restore.InputError{}), errors.As(err, &restore.TargetError{}):
		return false
	}
	return true
}

// newBankNotes is what the user is told about a new bank.
type newBankNotes struct {
	source string          // what it was created from
	more   func(io.Writer) // writes further advice; may be nil
	single *restore.Single // nil: all servers were written
}

// makeBank calls write to create a new bank, and prints the result and how to start the bank.
func makeBank(a *app.App, v report.Restored, notes newBankNotes, write func() (restore.Restored, error)) error {
	began := a.Now()
	r, err := write()
	a.Progress("")
	v.Bank, v.ElapsedMs = r.Bank, a.Now().Sub(began).Milliseconds()
	v.Closed = r.Closed
	v.Marked = r.Marked
	// An unattended job that restores one server prints all overdue holds to its log, because the
	// file that lists them stays on that server's volume.
	overdue := overdueList{holds: r.Overdue, dir: v.To, whole: notes.single != nil && !app.IsTerminal(a.Screen) && !app.IsTerminal(a.Err)}
	if err == nil {
		v.ResendFrom = r.ResendFrom
		v.Overdue = reportHolds(r.Overdue)
		v.Expiring = reportHolds(r.Expiring)
	}
	for _, warning := range r.Warnings {
		a.Tellf("warning: %s", warning.Message)
	}
	if err == nil && len(r.Decimals) > 0 {
		a.Tellf("the old bank had not recorded decimal places, so the new one has recorded %s permanently. "+
			"If amounts were entered with others, restore again with --decimals CODE=N", decimalsText(r.Decimals))
	}
	const unchanged = "nothing was created, and the source is unchanged"
	switch {
	case err == nil || errors.As(err, new(*exit.Error)):
	case errors.Is(err, context.Canceled):
		err = exit.Errorf(exit.CodeInterrupted, "interrupted before the new bank was complete").Hint("%s; run the command again", unchanged)
	case errors.As(err, &restore.InputError{}):
		err = exit.Usagef("%v", err).Hint(unchanged)
	case errors.Is(err, fs.ErrExist):
		err = exit.Usagef("the target directory %s is not empty", v.To).
			Hint("if an earlier run of this command created it, it already contains the new bank. Otherwise choose a new or empty directory with --to")
	default:
		err = exit.Errorf(client.CodeInternal, "%v", err).Hint(unchanged)
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		if err != nil {
			return
		}
		if a.Format == output.Table {
			a.Style().Spread(w, fmt.Sprintf("  Created a new bank in %s from %s in %s", v.To, notes.source, human.Duration(time.Duration(v.ElapsedMs)*time.Millisecond)), "OK")
		} else {
			row := []string{v.Point, v.Bank, v.To, fmt.Sprint(v.ElapsedMs), fmt.Sprint(len(v.Overdue)), fmt.Sprint(len(v.Expiring))}
			a.Grid(w, "point bank to #elapsed_ms #overdue_holds #expiring_holds", "", [][]string{row})
			w = a.Err // keep the instructions out of the data on stdout
		}
		var b strings.Builder
		switch {
		case notes.single != nil:
			fmt.Fprintf(&b, "\nOnly server %s was restored. Restore all others in the same way before you start any.\n", notes.single.Server)
		case !r.Open:
			restoredText(&b, r.Topology, v.To)
			const token = "restored.token" // the old bank may still need admin.token
			b.WriteString(deploy.FirstSteps(cmdline.Local, filepath.Join(v.To, "bank.key"), filepath.Join(v.To, "bank.toml"), token))
			fmt.Fprintf(&b, "\nThe bank has a new key. From now on, use the files in %s instead of the old bank's.\n", v.To)
		default:
			restoredText(&b, r.Topology, v.To)
			b.WriteString("\nThe source records an open bank, so the new one needs no token either.\n")
		}
		b.WriteString("Use a new directory for this bank's backups.\n")
		b.WriteString(resendText(&v))
		b.WriteString(closedText(r.Closed))
		b.WriteString(overdue.text(a.Style()))
		b.WriteString(expiringText(r.Expiring, v.To))
		b.WriteString(movedText(r.Marked))
		if notes.more != nil {
			notes.more(&b)
		}
		_, _ = io.WriteString(w, b.String())
	})
}

// resendText says which requests a restored bank has lost, and how to send them again.
func resendText(v *report.Restored) string {
	var text string
	switch {
	case !v.ResendFrom.IsZero():
		text = "The surviving data of at least one cluster ends at " + dataEndText(v.ResendFrom) + ".\n" +
			"Repeat the requests made since shortly before that time,"
	case v.Point != "":
		text = "Repeat the requests made since the backup"
	default:
		return ""
	}
	return text + " in their original order: opened and changed accounts, payments and erasures.\n" +
		"Leave out those that were refused or cancelled, because this bank may pay them.\n" +
		"Cancel their ids first if they can arrive again, as after a card clearing that timed out.\n" +
		"Resend \"all\" and holds of up to an amount with the amounts that were first answered.\n" +
		"If a payment had committed and this bank lacks it, leave out its conditions, which may no longer hold.\n" +
		"A resent payment is booked on the day on which you resend it, unless it has an effective date.\n"
}

// closedText says which periods of a restored bank are closed.
func closedText(day string) string {
	state := "No period of the books is closed"
	if day != "" {
		state = "The books are closed through " + day
	}
	return state + ". If the old bank had closed more, close that again after you resend its payments.\n"
}

// decimalsText lists decimal places, such as "EUR = 2, JPY = 0".
func decimalsText(table map[string]int) string {
	var entries []string
	for _, code := range slices.Sorted(maps.Keys(table)) {
		entries = append(entries, fmt.Sprintf("%s = %d", code, table[code]))
	}
	return strings.Join(entries, ", ")
}

// takeOver is a shell script that installs one machine's share of a restored bank from a tar
// archive on stdin. It keeps the old data as raftbank.old, and gives an existing raftbank.old a
// numbered name.
const takeOver = `systemctl stop "raftbank@*"; cd /var/lib && mkdir -p raftbank && mv -T --backup=numbered raftbank raftbank.old && ` +
	`mkdir -m 700 raftbank && cd raftbank && tar xo && mv bank.* /etc/raftbank/ && chown -R raftbank: .`

// restoredText says how to start the servers of a restored bank.
func restoredText(w io.Writer, t *shard.Topology, to string) {
	if machines := deploy.Machines(t); !machines[0].Local() {
		_, _ = fmt.Fprintln(w, "\nInstall raftbank on each machine. Then copy each machine's data to it with the commands below.\nThey stop the old bank and keep its data in /var/lib/raftbank.old:")
		if cmdline.Local == cmdline.Windows {
			_, _ = fmt.Fprintln(w, "Run them in a POSIX shell, such as Git Bash.")
		}
		_, _ = fmt.Fprintf(w, "  take='%s'\n", takeOver)
		for _, m := range machines {
			_, _ = fmt.Fprintf(w, "  tar c -C %s bank.key bank.toml %s | ssh root@%s \"$take\"\n", cmdline.Unix.Word(filepath.ToSlash(to)), strings.Trim(fmt.Sprint(m.Servers), "[]"), m.Host)
		}
		_, _ = fmt.Fprintln(w, "\nThen start the servers:")
		for _, m := range machines {
			_, _ = fmt.Fprintln(w, "  "+m.StartCommand())
		}
		return
	}
	flag := ""
	if config.Format(t) != config.Format(shard.DefaultTopology()) {
		flag = " --config " + cmdline.Word(filepath.Join(to, "bank.toml"))
	}
	text := "\nRun the whole bank:\n  raftbank start --data-dir " + cmdline.Word(to) + "\nOr start the servers one by one:\n"
	for _, s := range t.Servers() {
		line := "raftbank server " + s.ID.String() + flag
		if to != deploy.DefaultDataDir {
			line += " --data-dir " + cmdline.Word(filepath.Join(to, s.ID.String()))
		}
		text += "  " + line + "\n"
	}
	_, _ = io.WriteString(w, cmdline.Local.Explain(text))
}

// dataDirs finds servers' data directories in paths. It searches two levels deep, to allow for a
// subdirectory per machine. without is a path that contains none, or "" if all contain some.
func dataDirs(paths []string) (found []string, without string) {
	for _, path := range paths {
		inner := dataDirsIn(path, 2)
		found = append(found, inner...)
		if len(inner) == 0 {
			without = path
		}
	}
	return found, without
}

func dataDirsIn(path string, depth int) (found []string) {
	entries, _ := os.ReadDir(path) // an unreadable path counts as empty
	for _, e := range entries {
		if depth > 0 {
			found = append(found, dataDirsIn(filepath.Join(path, e.Name()), depth-1)...)
		}
	}
	// A server that was started on the bank's directory by mistake has left its identity there.
	if len(found) == 0 && restore.IsDataDir(path) {
		return []string{path}
	}
	return found
}

// restoreSurvivors creates a new bank from the surviving data directories.
func restoreSurvivors(ctx context.Context, a *app.App, paths []string, o restoreArgs) error {
	if err := a.LoadConfig(); err != nil {
		return err
	}
	noteDefaultAddresses(a, o)
	left, err := restore.OpenSurvivors(paths, a.Topology)
	if err != nil {
		return exit.Usagef("%v", err).Hint("nothing was created")
	}
	defer func() { _ = left.Close() }() // they were only read
	left.Choices = o.Choices
	printSurvivors(a, left)
	if err := left.CheckLossless(); err != nil && o.noGrace {
		return needsHoldGrace(err.Error())
	}
	if err := confirmBank(ctx, a, left.Bank(), o.Bank, o.To); err != nil {
		return err
	}
	return makeBank(a, report.Restored{To: o.To}, newBankNotes{source: "the surviving data"}, func() (restore.Restored, error) {
		return left.Restore(ctx, o.To, restoreProgress(a, "restoring"))
	})
}

// noteDefaultAddresses tells the user if the new bank gets the default addresses. A restore from
// data directories needs this note, because they do not record their servers' addresses.
func noteDefaultAddresses(a *app.App, o restoreArgs) {
	if a.ConfigPath == "" && len(o.Hosts) == 0 {
		a.Notef("No --config was given: the new bank's servers will use the default addresses on this machine")
	}
}

// confirmBank checks that the user has named the old bank's id, and asks for it if given is empty.
func confirmBank(ctx context.Context, a *app.App, id, given, to string) error {
	if given == "" {
		_, _ = fmt.Fprintf(a.Err, "To create a new bank from this in %s, type the old bank's id: ", to)
		line, _ := shell.ReadLine(ctx, func() (string, error) { return bufio.NewReader(a.In).ReadString('\n') })
		given = strings.TrimSpace(line)
	}
	if given != id {
		return exit.Usagef("%q is not the bank's id, %s: nothing was created", given, id).Hint("confirm with --bank %s", id)
	}
	return nil
}

// maxListed limits how many transfers are listed individually.
const maxListed = 20

// printSurvivors describes the surviving data. The cross-shard transfers that will be applied again
// come first, so that a long list does not push the summary off the screen.
func printSurvivors(a *app.App, left *restore.Survivors) {
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(a.Err, format+"\n", args...) }
	for i, t := range left.OneSided {
		if i == maxListed {
			say("  ... and %s more", human.Count(len(left.OneSided)-maxListed))
			break
		}
		for _, p := range ledger.Operation.Parts(t.Operation) {
			pay := ledger.TransferOf(&p)
			say("  %s  %s -> %s: %s  committed on %s but lost on %s, where it will be applied again",
				pay.ID, left.Name(pay.Debit), left.Name(pay.Credit), a.Money(pay.Amount.String(), client.Currency(pay.Currency.String())), t.By, t.Again)
		}
	}
	say("Bank %s", left.Bank())
	for _, err := range left.LeftOut {
		say("  Skipped: %v", err)
	}
	var newest time.Time
	for _, c := range left.Clusters {
		if c.Time.After(newest) {
			newest = c.Time
		}
	}
	for _, c := range left.Clusters {
		missing := ""
		if len(c.Without) > 0 {
			missing = ". Servers not included: " + human.List(c.Without)
		}
		if c.InDoubt {
			missing += ". The last block of its log was torn or damaged: send the last payments again with the same ids"
		}
		if c.Repaired > 0 {
			missing += fmt.Sprintf(". Damaged blocks taken from other directories: %d", c.Repaired)
		}
		if c.From != 0 {
			say("  %s: rebuilt from server %s of %s, which has its history up to the split, written at %s%s", c.Shard, c.Server, c.From, a.ClockText(c.Time.UnixNano()), missing)
			continue
		}
		say("  %s: server %s is the most up to date, with entry %s written at %s%s", c.Shard, c.Server, human.Count(c.Index), a.ClockText(c.Time.UnixNano()), missing)
	}
	if n := len(left.OneSided); n > 0 {
		say("  %s will be applied again, as listed above", human.Plural(n, "transfer"))
	}
	if left.Undecided > 0 {
		say("  %s unfinished. Those for which all clusters voted yes will be committed; the others are dropped and can be sent again", human.Plural(left.Undecided, "transfer"))
	}
	for _, c := range left.Clusters {
		if short := newest.Sub(c.Time); short > time.Second && len(c.Without) > 0 {
			say("  The data of %s ends %s before that of the newest cluster. Anything it accepted after that is lost, except cross-cluster transfers", c.Shard, human.Duration(short))
		}
	}
	switch loss := left.CheckLossless(); {
	case !left.Complete():
		say("Anything that was stored only on the servers not included is lost.")
	case left.Moved():
		say("This data was moved before. Never run both new banks, because they would pay out the same money. " +
			"To resend the requests that the moved bank has taken, restore with --hold-grace 24h.")
	case loss != nil:
		say("No server's directory is missing, but requests may be lost: %v.", loss)
	case len(left.Hosts) > 0:
		say("No server's directory is missing, so nothing is lost.")
	default:
		say("No server's directory is missing, and the data needs no migration. Servers can run on it as it is.")
	}
}
