package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSavedPageKeepsTextAsText(t *testing.T) {
	// A title has markup, and the name of a placeholder.
	page, err := SavedPage(map[string]string{"title": "</script><!--<b>{{script}}"})
	require.NoError(t, err)

	require.Contains(t, page, `{"title":"\u003c/script\u003e\u003c!--\u003cb\u003e{{script}}"}`)
	require.Equal(t, 2, strings.Count(page, "</script"))
	require.Equal(t, 1, strings.Count(page, "</style"))
	require.Equal(t, 1, strings.Count(page, "<!--"))
}

func TestSavedPageNeedsNoOtherFile(t *testing.T) {
	page, err := SavedPage(nil)
	require.NoError(t, err)

	// It can neither load nor send anything.
	require.Contains(t, page, `content="default-src 'none'; `)
	require.NotRegexp(t, `(?m)^import |fetch\(|url\(`, page)

	// Its modules share one scope.
	declared := map[string]bool{}
	for _, match := range regexp.MustCompile(`(?m)^(?:export )?(?:const|let|class|(?:async )?function) (\w+)`).FindAllStringSubmatch(page, -1) {
		require.False(t, declared[match[1]], "two modules declare %s", match[1])
		declared[match[1]] = true
	}
	require.True(t, declared["Player"])
}
