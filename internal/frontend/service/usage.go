package service

import (
	"fmt"

	"raftbank/client"
)

// usageErrorf returns the error for an invalid flag or file.
func usageErrorf(format string, args ...any) *client.Error {
	return &client.Error{Code: client.CodeUsage, Message: fmt.Sprintf(format, args...)}
}
