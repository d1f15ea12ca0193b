package cli

import (
	"flag"
	"fmt"
	"os"
	"regexp"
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
	writeFlagTable(&b, root.PersistentFlags())
	for _, g := range groups {
		fmt.Fprintf(&b, "\n## %s\n", g.title)
		for _, c := range g.commands {
			writeCommand(&b, c)
		}
	}
	return b.String()
}

// writeCommand renders a command and its subcommands.
func writeCommand(b *strings.Builder, cmd *cobra.Command) {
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
	writeFlagTable(b, cmd.LocalFlags())
	if cmd.Example != "" {
		fmt.Fprintf(b, "\n```sh\n%s\n```\n", regexp.MustCompile(`(?m)^  `).ReplaceAllString(strings.Trim(cmd.Example, "\n"), ""))
	}
	for _, g := range groupsOf(cmd) {
		if cmd.Name() == "completion" { // cobra's pages for each shell are installation guides
			fmt.Fprintf(b, "\nThe shells are `bash`, `fish`, `powershell` and `zsh`.\n")
			break
		}
		for _, c := range g.commands {
			writeCommand(b, c)
		}
	}
}

func writeFlagTable(b *strings.Builder, flags *pflag.FlagSet) {
	for i, r := range flagRows(flags) {
		if i == 0 {
			b.WriteString("\n| Flag | Meaning |\n|---|---|\n")
		}
		cell := strings.NewReplacer("|", `\|`, "\n", " ").Replace
		fmt.Fprintf(b, "| `%s` | %s |\n", cell(strings.TrimSpace(r.Term)), cell(markdown(r.Text)))
	}
}

// codeInText matches a command in quotes, or a flag.
var codeInText = regexp.MustCompile(`"(raftbank [^"]*)"|\B(--[a-z][a-z-]*(?:=\w+)?)`)

// markdown escapes a help text and sets its commands and flags as code.
func markdown(text string) string {
	return codeInText.ReplaceAllString(strings.NewReplacer("*", `\*`, "<", `\<`).Replace(text), "`$1$2`")
}
