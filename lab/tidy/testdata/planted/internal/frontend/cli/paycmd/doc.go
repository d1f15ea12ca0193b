// Package paycmd has commands below package cli.
package paycmd

type flags struct{}

func (flags) Bool(name string, value bool, usage string) {}

func define(fs flags) {
	fs.Bool("known-flag", false, "")
	fs.Bool("secret-flag", false, "") // want command
}
