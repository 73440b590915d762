// Package app stands for an application with demanding init code. Its import path sorts before etcd-drill's, so it is initialized first.
package app

import (
	"log"
	"os"
)

// Greeting is read from a path that is relative to the test's directory.
var Greeting string

func init() {
	text, err := os.ReadFile("testdata/greeting.txt")
	if err != nil {
		panic(err)
	}
	Greeting = string(text)
	if name := os.Getenv("APP_REQUIRES"); name != "" && os.Getenv(name) == "" {
		log.Fatal(name + " is not set")
	}
}
