package cli

import "github.com/spf13/cobra"

// addDeprecated adds the commands and flags that only scripts written for earlier releases use.
// They are hidden from --help. It runs after every current command has been added to root.
func (a *App) addDeprecated(root *cobra.Command) {}
