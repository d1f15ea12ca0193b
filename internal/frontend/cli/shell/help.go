package shell

import (
	"io"
	"strings"

	"raftbank/internal/text/wrap"
)

// help prints the list of commands, or explains the first of args. It never stops a script.
func (s *Shell) help(args []string) {
	if len(args) == 0 {
		_, _ = io.WriteString(s.Out, Help(s.Faults))
		return
	}
	c := findCommand(args[0])
	if c == nil {
		s.Report(unknownCommand(args[0]))
		return
	}
	text := wrap.Columns([]wrap.Row{{Term: c.usage(c.name), Text: c.help}})
	if c.oneShot != "" {
		text += "For details and flags, type: " + c.name + " --help\n"
	}
	if c.fault && !s.Faults {
		text += "It works only in the demo: raftbank demo\n"
	}
	_, _ = io.WriteString(s.Out, text)
}

// Help returns the list of commands, with or without the fault commands.
func Help(faults bool) string {
	var rows, faultRows []wrap.Row
	for _, c := range commands() {
		row := wrap.Row{Term: c.usage(c.name), Text: c.help}
		if c.fault {
			faultRows = append(faultRows, row)
		} else {
			rows = append(rows, row)
		}
	}
	text := wrap.Columns(rows)
	if faults {
		text += "Faults, on the demo's own servers:\n" + wrap.Columns(faultRows)
	}
	text += wrap.Text("Names are not case-sensitive. Commands accept their usual flags, for example: Transfer 1 2 3 -o json", wrap.Width)
	return text
}

// Outside returns how to run a command of the shell from the system's command line, or "" if the
// shell has no such command, or if it has the same name there.
func Outside(name string) string {
	switch c := findCommand(name); {
	case c == nil || !strings.EqualFold(c.name, name): // an alias such as "stop" may mean something else
		return ""
	case c.fault:
		return "raftbank demo, and then in its shell: " + c.usage(c.name)
	case c.oneShot == "" || strings.EqualFold(c.oneShot, name):
		return ""
	default:
		return "raftbank " + c.usage(c.oneShot)
	}
}

// usage returns one of the command's names with its arguments.
func (c *command) usage(name string) string { return strings.TrimSpace(name + " " + c.args) }
