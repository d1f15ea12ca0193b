package httpapi

import (
	"io"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestResponsesAreNotChunked(t *testing.T) {
	server := httptest.NewServer(newAPI(statementOf(t, 20)))
	defer server.Close()
	for _, limit := range []string{"1", "40", "2"} {
		response, err := server.Client().Get(server.URL + annsStatement + "?limit=" + limit)
		require.NoError(t, err)
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())

		require.Equal(t, 200, response.StatusCode)
		require.Equal(t, limit == "40", len(body) > selfSizedBytes)
		require.EqualValues(t, len(body), response.ContentLength, "limit %s", limit)
	}
}
