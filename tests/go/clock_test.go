// A flaky test for the stage `suites` of .ci/slow.
package clock

import (
	"os"
	"testing"
	"time"
)

func TestListsQuickly(t *testing.T) {
	start := time.Now()
	if _, err := os.ReadDir("/usr"); err != nil {
		t.Fatal(err)
	}
	if time.Since(start) > 20*time.Millisecond {
		t.Fatal("too slow")
	}
}
