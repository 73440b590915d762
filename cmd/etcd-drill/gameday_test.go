package main

import (
	"io"
	"testing"
)

func TestEarlyInputDoesNotEndGame(t *testing.T) {
	t.Parallel()
	typed, keyboard := io.Pipe()
	entered := notifyOnEnter(typed)
	for range 2 { // the second write returns only after the first line has been delivered or dropped
		if _, err := keyboard.Write([]byte("\n")); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-entered:
		t.Error("a line that was typed earlier ended the game")
	default:
	}
	if err := keyboard.Close(); err != nil {
		t.Fatal(err)
	}
	<-entered // the input is closed
}
