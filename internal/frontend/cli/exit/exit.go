package exit

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"raftbank/client"
)

// Exit codes of every command.
const (
	OK               = 0
	Internal         = 1   // a bug, or a failure of this machine
	Usage            = 2   // invalid input or configuration
	Refused          = 3   // refused by the ledger
	Unavailable      = 4   // definitely not applied
	Unknown          = 5   // the outcome is unknown
	Unauthorised     = 6   // the token does not permit it
	Violation        = 7   // a check found a violation
	ReferenceDiffers = 8   // the id has paid, but with another reference
	Interrupted      = 130 // by the user
)

// CodeInterrupted is the error code of an interrupted command. No client call returns it.
const CodeInterrupted = "interrupted"

// codes maps the code of a client.Error to an exit code. Any other code is Internal.
var codes = map[string]int{
	client.CodeInternal: Internal, client.CodeUsage: Usage, client.CodeRefused: Refused,
	client.CodeUnavailable: Unavailable, client.CodeUnknown: Unknown, client.CodeViolation: Violation,
	client.CodeUnauthorised: Unauthorised, client.CodeReferenceDiffers: ReferenceDiffers, CodeInterrupted: Interrupted,
}

// Error is the failure of a command, with its exit code.
type Error struct {
	Code int
	Err  *client.Error
	// Printed means that the command's output already reports the failure.
	Printed bool
	// Brief means that people need only the message and the hint, without the lines at fault.
	Brief bool
	// HintBelow means that the hint starts on a line of its own.
	HintBelow bool
}

// Error returns the message.
func (e *Error) Error() string { return e.Err.Message }

// Unwrap returns the client.Error.
func (e *Error) Unwrap() error { return e.Err }

// Steps sets the hint to a choice of next steps. Each is printed on a line of its own, so that a
// command at its end can be copied.
func (e *Error) Steps(first string, others ...string) *Error {
	e.Err.Hint = first
	for _, step := range others {
		e.Err.Hint += "\n" + strings.ToUpper(step[:1]) + step[1:]
	}
	e.HintBelow = true
	return e
}

// Errorf returns a failure with an error code, such as client.CodeRefused, and a message.
func Errorf(code, format string, args ...any) *Error {
	return Wrap(&client.Error{Code: code, Message: fmt.Sprintf(format, args...)})
}

// Temporaryf returns a failure with the code unavailable, after which the same command may succeed.
func Temporaryf(format string, args ...any) *Error {
	e := Errorf(client.CodeUnavailable, format, args...)
	e.Err.Retryable = true
	return e
}

// Usagef returns a failure for invalid input.
func Usagef(format string, args ...any) *Error {
	return Errorf(client.CodeUsage, format, args...)
}

// Wrap gives a client.Error its exit code.
func Wrap(e *client.Error) *Error {
	code, ok := codes[e.Code]
	if !ok {
		code = Internal
	}
	return &Error{Code: code, Err: e}
}

// Hint adds advice on what to do next. Write commands in it as they are typed on the system's
// command line; the shell translates them.
func (e *Error) Hint(format string, args ...any) *Error {
	e.Err.Hint = fmt.Sprintf(format, args...)
	return e
}

// From converts any error. A cancelled context is an interruption, and an error without a code is
// internal. It returns nil for nil.
func From(err error) *Error {
	var e *Error
	var a *client.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &e):
		return e
	case errors.As(err, &a):
		return Wrap(a)
	case errors.Is(err, context.Canceled):
		return Errorf(CodeInterrupted, "interrupted")
	}
	return Errorf(client.CodeInternal, "%v", err)
}

// Reported returns the failure of a command that has already printed its error.
func Reported(code int) error {
	e := Errorf(client.CodeInternal, "a command failed")
	e.Code, e.Printed = code, true
	return e
}
