// Package schedule decides when the drills of a batch start, so that several can run at once without changing each other's results.
package schedule
