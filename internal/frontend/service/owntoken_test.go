package service

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/core/txn"
	"raftbank/internal/network/keys"
)

// TestOwnTokenWarnsAndRenews follows a client server's log through the life of its token.
func TestOwnTokenWarnsAndRenews(t *testing.T) {
	authority, start := keys.New(&txn.KeyRing{Keys: []txn.Key{{ID: 1}}}), time.Now()
	sign := func(days time.Duration, owner string) string {
		text, err := authority.Sign(keys.Token{Name: "http", Rights: keys.Read, Owner: owner, From: start, Until: start.Add(days * Day)})
		require.NoError(t, err)
		return text
	}
	first, second := sign(90, ""), sign(180, "")
	credential, err := client.NewCredential(first)
	require.NoError(t, err)
	var log bytes.Buffer
	var file string
	own := &OwnToken{Credential: credential, Log: &log, Latest: func() (string, error) { return file, nil },
		Verify: func(token string) (tokens.Holder, error) {
			k, err := authority.Check(token, start)
			if err != nil {
				return tokens.Holder{}, &client.Error{Code: client.CodeUnauthorised, Message: err.Error()}
			}
			return tokens.Holder{Name: k.Name, Owner: k.Owner}, nil
		}}
	for i, step := range []struct {
		day               time.Duration
		file, inUse, logs string
	}{
		{75, first, first, ""},
		{76, first, first, "warning: token http expires at "},
		{76, first, first, ""},
		{77, first, first, "warning: token http expires at "},
		{77, "", first, "the token file is empty"},
		{77, "", first, ""},
		{77, second[:len(second)-4], first, "the previous one stays in use"},
		{77, sign(180, "emma"), first, "create one without --owner"},
		{77, second, second, "Loaded a new token: http"},
		{80, second, second, ""},
	} {
		log.Reset()
		file = step.file
		own.check(start.Add(step.day * Day))
		got := log.String()
		require.Contains(t, got, step.logs, "step %d", i)
		if step.logs == "" {
			require.Empty(t, got, "step %d", i)
		}
		require.Equal(t, step.inUse, credential.Token(), "step %d", i)
	}
}
