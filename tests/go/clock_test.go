// A flaky test for the stage `suites` of .ci/slow.
package clock

import (
	"os"
	"testing"
	"time"
)

func TestListsQuickly(t *testing.T) {
	start := time.Now()
	// Most delays meet the go command, so a single call would rarely get one.
	for i := 0; i < 30; i++ {
		if _, err := os.ReadDir("/usr"); err != nil {
			t.Fatal(err)
		}
	}
	if time.Since(start) > 20*time.Millisecond {
		t.Fatal("too slow")
	}
}
