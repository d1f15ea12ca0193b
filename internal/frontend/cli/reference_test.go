package cli

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/text/wrap"
)

const (
	referencePath = "../../../docs/reference/commands.md"
	regenerate    = "go test ./internal/frontend/cli -run TestCommandReference -rewrite"
)

// TestCommandReference checks that docs/reference/commands.md matches the commands. With -rewrite, the flag
// that also rewrites the golden files, it generates the page.
func TestCommandReference(t *testing.T) {
	want := commandReference(fullTree())
	if flag.Lookup("rewrite").Value.String() == "true" {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(referencePath); err != nil || string(got) != want {
		t.Errorf("docs/reference/commands.md is out of date or unreadable (%v). Run: %s", err, regenerate)
	}
}

// commandReference renders every visible command as Markdown.
func commandReference(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Command reference\n\n<!-- Generated from the commands. Do not edit; run: %s -->\n\n", regenerate)
	b.WriteString("This page lists every command of `raftbank` with its flags, as `raftbank COMMAND --help` does.\n" +
		"See also the [conventions and output formats](cli.md), [JSON fields](json-fields.md), [exit codes](errors.md) and\n" +
		"[the shell](shell.md).\n\n| Task | Commands |\n|---|---|\n")
	groups := groupsOf(root)
	for _, g := range groups {
		var links []string
		for _, c := range g.commands {
			links = append(links, fmt.Sprintf("[`%s`](#raftbank-%[1]s)", c.Name()))
		}
		fmt.Fprintf(&b, "| %s | %s |\n", g.title, strings.Join(links, ", "))
	}
	b.WriteString("\n## Global flags\n\nEvery command accepts these flags. Most flags can also be set by an\n" +
		"[environment variable](configuration.md#environment-variables): `--data-dir` is `RAFTBANK_DATA_DIR`.\n")
	flags := flagTables{}
	flags.write(&b, root, root.PersistentFlags())
	for _, g := range groups {
		fmt.Fprintf(&b, "\n## %s\n", g.title)
		for _, c := range g.commands {
			writeCommand(&b, c, flags)
		}
	}
	return b.String()
}

// writeCommand renders a command and its subcommands.
func writeCommand(b *strings.Builder, cmd *cobra.Command, flags flagTables) {
	fmt.Fprintf(b, "\n### %s\n\n```text\n%s\n```\n\n", cmd.CommandPath(), strings.Join(usageLines(cmd), "\n"))
	var last wrap.Block
	for _, block := range wrap.Blocks(description(cmd)) {
		if block.Verbatim != last.Verbatim && block.Body != "" && last.Body != "" {
			b.WriteString("\n") // Markdown wants a blank line around indented code
		}
		last = block
		if block.Verbatim {
			b.WriteString("    " + block.Body + "\n")
		} else {
			b.WriteString(wrap.Text(markdown(block.Body), 120))
		}
	}
	if len(cmd.Aliases) > 0 {
		fmt.Fprintf(b, "\nAlso available as `%s`.\n", strings.Join(cmd.Aliases, "`, `"))
	}
	flags.write(b, cmd, cmd.LocalFlags())
	if cmd.Example != "" {
		fmt.Fprintf(b, "\n```sh\n%s\n```\n", regexp.MustCompile(`(?m)^  `).ReplaceAllString(strings.Trim(cmd.Example, "\n"), ""))
	}
	for _, g := range groupsOf(cmd) {
		if cmd.Name() == "completion" { // cobra's pages for each shell are installation guides
			fmt.Fprintf(b, "\nThe shells are `bash`, `fish`, `powershell` and `zsh`.\n")
			break
		}
		for _, c := range g.commands {
			writeCommand(b, c, flags)
		}
	}
}

// flagTables describes each flag once. It maps a table's row to the first command that has it.
type flagTables map[string]string

func (first flagTables) write(b *strings.Builder, cmd *cobra.Command, flags *pflag.FlagSet) {
	cell := strings.NewReplacer("|", `\|`, "\n", " ").Replace
	var table string
	shared := map[string][]string{} // by the command that describes them
	for _, r := range flagRows(flags) {
		term := "`" + cell(strings.TrimSpace(r.Term)) + "`"
		row := fmt.Sprintf("| %s | %s |\n", term, cell(markdown(r.Text)))
		if owner, described := first[row]; described {
			shared[owner] = append(shared[owner], term)
			continue
		}
		first[row] = cmd.CommandPath()
		table += row
	}
	for _, owner := range slices.Sorted(maps.Keys(shared)) {
		anchor := strings.ReplaceAll(owner, " ", "-")
		table += fmt.Sprintf("| %s | as for [`%s`](#%s) |\n", strings.Join(shared[owner], ", "), strings.TrimPrefix(owner, "raftbank "), anchor)
	}
	if table != "" {
		b.WriteString("\n| Flag | Meaning |\n|---|---|\n" + table)
	}
}

// codeInText matches a command in quotes, or a flag.
var codeInText = regexp.MustCompile(`"(raftbank [^"]*)"|\B(--[a-z][a-z-]*(?:=\w+)?)`)

// markdown escapes a help text and sets its commands and flags as code.
func markdown(text string) string {
	return codeInText.ReplaceAllString(strings.NewReplacer("*", `\*`, "<", `\<`).Replace(text), "`$1$2`")
}
