package deploy

import "raftbank/internal/text/cmdline"

// FirstSteps explains how to create and use the first token. keyFile and config are "" for their
// default locations.
func FirstSteps(system cmdline.System, keyFile, config, token string) string {
	text := "\nClients need a token. Create the first one on this machine:\n"
	text += "  raftbank token create admin --rights accounts,operate"
	if keyFile != "" {
		text += " --key-file " + system.Word(keyFile)
	}
	text += " > " + token + "\n"
	var variables []cmdline.Variable
	if config != "" {
		variables = append(variables, cmdline.Variable{Name: "RAFTBANK_CONFIG", Value: config})
	}
	variables = append(variables, cmdline.Variable{Name: "RAFTBANK_TOKEN_FILE", Value: token})
	return text + system.Export(variables...) + "  raftbank status --wait\n"
}
