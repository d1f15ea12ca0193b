package platform

import (
	"os"

	"golang.org/x/sys/windows"
)

// EnableEscapes makes a console interpret escape sequences, and reports whether it does. The classic
// console must be asked, and in its legacy mode it refuses.
func EnableEscapes(terminal *os.File) bool {
	const wanted = windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	console := windows.Handle(terminal.Fd())
	var mode uint32
	if windows.GetConsoleMode(console, &mode) != nil {
		return false
	}
	return mode&wanted == wanted || windows.SetConsoleMode(console, mode|wanted) == nil
}
