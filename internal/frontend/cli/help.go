package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/text/wrap"
)

// commandGroup is a heading of the help page and the commands below it.
type commandGroup struct {
	title    string
	commands []*cobra.Command
}

// tasks orders the top-level commands by what a user wants to do. A command that no task names is
// listed under "Other commands".
var tasks = []struct{ title, names string }{
	{"Get started", "start demo"},
	{"Accounts and payments", "account balance history transfer hold refund reverse file-transfer get-transfer find totals events erase"},
	{"Accounting", "books"},
	{"Unfinished transfers", "resolve cancel in-doubt"},
	{"Deploy a bank", "init server client webhook config token key"},
	{"Operate a bank", "status backup repair restore replace abandon upgrade grow add-servers"},
	{"Verify and measure", "audit check datastore performance bench"},
}

// groupsOf returns the visible subcommands of cmd under their headings.
func groupsOf(cmd *cobra.Command) (groups []commandGroup) {
	rest := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	title := "Commands"
	if !cmd.HasParent() {
		title = "Other commands"
		for _, task := range tasks {
			g := commandGroup{title: task.title}
			for name := range strings.FieldsSeq(task.names) {
				if i := slices.IndexFunc(rest, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
					g.commands = append(g.commands, rest[i])
					rest = slices.Delete(rest, i, i+1)
				}
			}
			groups = append(groups, g)
		}
	}
	if len(rest) > 0 {
		groups = append(groups, commandGroup{title, rest})
	}
	return groups
}

// useOwnHelp replaces cobra's help pages, which do not wrap their lines.
func useOwnHelp(root *cobra.Command) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		_, _ = io.WriteString(cmd.OutOrStdout(), wrap.Text(description(cmd), wrap.Width)+"\n"+usagePage(cmd))
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		_, err := io.WriteString(cmd.OutOrStderr(), usagePage(cmd))
		return err
	})
}

// description is the text at the top of a command's help page.
func description(cmd *cobra.Command) string {
	if cmd.Long != "" {
		return cmd.Long
	}
	return cmd.Short + "."
}

// usagePage is a help page without its description.
func usagePage(cmd *cobra.Command) string {
	var sections []string
	add := func(title, body string) {
		if body != "" {
			sections = append(sections, title+":\n"+body)
		}
	}
	add("Usage", wrap.Commands("  "+strings.Join(usageLines(cmd), "\n  ")))
	add("Aliases", wrap.Commands("  "+strings.Join(cmd.Aliases, ", ")))
	add("Examples", wrap.Commands(cmd.Example))
	nameWidth := 0
	groups := groupsOf(cmd)
	for _, g := range groups {
		for _, c := range g.commands {
			nameWidth = max(nameWidth, len(c.Name()))
		}
	}
	for _, g := range groups {
		var rows []wrap.Row
		for _, c := range g.commands {
			rows = append(rows, wrap.Row{Term: fmt.Sprintf("%-*s", nameWidth, c.Name()), Text: c.Short})
		}
		add(g.title, wrap.Columns(rows))
	}
	add("Flags", wrap.Columns(flagRows(cmd.LocalFlags())))
	add("Global flags", wrap.Columns(flagRows(cmd.InheritedFlags())))
	if len(groups) > 0 {
		sections = append(sections, wrap.Text(fmt.Sprintf("Run \"%s COMMAND --help\" for details of a command.", cmd.CommandPath()), wrap.Width))
	}
	return strings.Join(sections, "\n")
}

// usageLines returns the forms in which a command can be typed.
func usageLines(cmd *cobra.Command) (lines []string) {
	parent := cmd.HasAvailableSubCommands()
	if !parent || strings.Contains(cmd.Use, " ") || cmd.HasParent() && cmd.Runnable() && cmd.Annotations[app.OnlyGroups] == "" {
		lines = append(lines, strings.TrimSuffix(cmd.UseLine(), " [flags]")+" [flags]")
	}
	if parent {
		lines = append(lines, cmd.CommandPath()+" COMMAND [flags]")
	}
	return lines
}

// flagRows describes the visible flags of a set, with their defaults.
func flagRows(flags *pflag.FlagSet) (rows []wrap.Row) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		value, text := pflag.UnquoteUsage(f)
		name := "    --" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", --" + f.Name
		}
		switch {
		case value == "":
		case f.NoOptDefVal != "":
			name += "[=" + value + "]"
		default:
			name += " " + value
		}
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) && !strings.Contains(text, "(default") {
			text += " (default: " + f.DefValue + ")"
		}
		rows = append(rows, wrap.Row{Term: name, Text: text})
	})
	return rows
}
