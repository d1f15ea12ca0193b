package filecmd

import (
	"fmt"
	"os"
	"path/filepath"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/text/cmdline"
)

// isUnique reports whether the run begins a batch with a unique name.
func (f *fileTransferArgs) isUnique() bool { return f.Again && f.Batch == "" }

// batchName returns the name of the batch that the flags select.
func (r *fileRun) batchName() (string, error) {
	f := r.args
	switch {
	case f.isUnique() && f.GlobalIDs:
		return "", exit.Usagef("--again cannot be used with --global-ids, which pays each id only once; nothing was sent").
			Hint("give the lines new ids")
	case f.Batch != "":
		return f.Batch, nil
	}
	name, err := ownName(r.app, f.File)
	if err != nil || !f.Again {
		return name, err
	}
	return payrun.UniqueName(name, r.app.Now()), nil
}

// resumeCommand returns the command that runs the same file under the same batch.
func (r *fileRun) resumeCommand() string { return r.Command(r.v.Batch) }

// Command returns the command that runs the same file under a batch's name.
func (r *fileRun) Command(batch string) string {
	return r.app.Command("file-transfer %s%s", r.words(batch), r.retryFlag(batch))
}

// AgainCommand returns the command that pays the same file with --again. batch may be empty.
func (r *fileRun) AgainCommand(batch string) string {
	retry := r.retryFlag(batch)
	if batch != "" {
		batch = " --batch " + cmdline.Word(batch)
	}
	return r.app.Command("file-transfer %s%s --again%s%s", cmdline.Word(r.args.File), batch, r.flags(), retry)
}

// ReverseCommand returns the command that reverses one payment.
func (r *fileRun) ReverseCommand(payment client.ID) string {
	return r.app.Command("reverse %s", payment)
}

// words returns the file's name and the flags with which it is run again under a batch's name.
func (r *fileRun) words(batch string) string {
	return fmt.Sprintf("%s --batch %s%s", cmdline.Word(r.args.File), cmdline.Word(batch), r.flags())
}

// flags returns the flags that another run of the file must repeat.
func (r *fileRun) flags() string {
	line := r.args.flags()
	if r.args.GlobalIDs {
		line += " --global-ids"
	}
	if r.args.EarlierIDs {
		line += " --earlier-ids"
	}
	if r.args.Unordered {
		line += " --unordered"
	}
	line += r.args.HoldBack.words("--hold-back") + r.args.FailOnAbort.words("--fail-on-abort")
	if r.args.Rejected != "" {
		line += " --rejected " + cmdline.Word(r.args.Rejected)
	}
	return line
}

// retryFlag returns --retry if a run under a batch's name continues this retry.
func (r *fileRun) retryFlag(batch string) string {
	if r.args.Retry && batch == r.v.Batch {
		return " --retry"
	}
	return ""
}

// RetryCommand returns the command that pays the refused lines of the same file and batch.
func (r *fileRun) RetryCommand(passTimeouts bool) string {
	retry := *r
	retry.args.Retry = true
	if passTimeouts {
		retry.args.HoldBack = choice{given: true}
	}
	return retry.resumeCommand()
}

// ownName returns the default batch name of a file: its base name, after following symbolic links.
// Two files with the same name therefore share a batch, which stops the second before it pays. With
// the full path, a file that was moved would be paid twice. A pipe has no name, which is a usage
// error.
func ownName(a *app.App, file string) (string, error) {
	path := locate(a, file)
	if info, err := os.Stat(path); file == "-" || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		what := file
		if file == "-" {
			what = "standard input"
		}
		return "", exit.Usagef("%s has no file name, so a repeated run could not be detected; nothing was sent", what).
			Hint("give the batch a name: raftbank file-transfer %s --batch NAME", cmdline.Word(file))
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return filepath.Base(path), nil
}
