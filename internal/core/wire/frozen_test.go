package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFrozenTexts pins the texts that 0.10.0 sends and matches on. Never edit a text here:
// a replica of that version would keep serving after another one has raised the alarm.
func TestFrozenTexts(t *testing.T) {
	for text, notice := range map[string]Notice{
		"lost data: any words":                           {Code: NoticeLostData, Detail: "any words"},
		"server 1 waits to hear from server 2 of C1":     {Code: NoticeWaiting, Server: 1, Peers: []string{"2"}, Cluster: "C1"},
		"server 12 waits to hear from server 7, 8 of C3": {Code: NoticeWaiting, Server: 12, Peers: []string{"7", "8"}, Cluster: "C3"},
		"server 4 is reading its log":                    {Server: 4, Detail: "is reading its log"},
		// The words mean nothing anywhere else in a text.
		"server 4 has not lost data: all is well":     {Server: 4, Detail: "has not lost data: all is well"},
		"C1 waits to hear from server 2 of C1":        {Detail: "C1 waits to hear from server 2 of C1"},
		"server one waits to hear from server 2 of C": {Detail: "server one waits to hear from server 2 of C"},
		"server 0 is none":                            {Detail: "server 0 is none"},
		"server 4":                                    {Detail: "server 4"},
		"":                                            {},
	} {
		require.Equal(t, text, notice.Encode())
		require.Equal(t, notice, DecodeNotice(text))
	}
}

func TestNoticeForPeople(t *testing.T) {
	for text, want := range map[string]string{
		"server 1 waits to hear from server 2 of C1":       "server 1 is waiting for server 2 of C1",
		"server 1 waits to hear from server 2, 3, 4 of C1": "server 1 is waiting for servers 2, 3 and 4 of C1",
		"lost data: entry 7":                               "server 1 reports: lost data: entry 7",
		"server 1 is reading its log":                      "server 1 is reading its log",
		"server 2 is out of space":                         "server 1 reports: server 2 is out of space",
		"has no contact with a leader":                     "server 1 has no contact with a leader",
	} {
		require.Equal(t, want, DecodeNotice(text).From(1))
	}
}
