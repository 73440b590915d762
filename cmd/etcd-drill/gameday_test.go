package main

import (
	"io"
	"testing"
)

func TestEarlyInputDoesNotEndGame(t *testing.T) {
	typed, keyboard := io.Pipe()
	entered := notifyOnEnter(typed)
	for range 2 { // the second is read after the first was passed on, or not
		if _, err := keyboard.Write([]byte("\n")); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-entered:
		t.Error("an earlier line ends the game")
	default:
	}
	if err := keyboard.Close(); err != nil {
		t.Fatal(err)
	}
	<-entered // the input is closed
}
