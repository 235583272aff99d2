package shop

import (
	"os"
	"testing"
	"time"
)

func Test_passes(t *testing.T) {}

func Test_hurries(t *testing.T) {
	start := time.Now()
	for i := 0; i < 2000; i++ {
		os.Stat(".")
	}
	if time.Since(start) > 50*time.Millisecond {
		t.Fatal("too slow")
	}
}

func Test_passes_too(t *testing.T) {}
