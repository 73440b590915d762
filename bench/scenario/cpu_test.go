package scenario_test

import (
	"fmt"
	"os"
	"slices"
	"time"
)

// sampleInterval is the time between two readings of the machine's CPU time.
const sampleInterval = 20 * time.Millisecond

// cpuSample is the CPU time, in seconds, that the machine had used at some moment.
type cpuSample struct {
	at      time.Time
	seconds float64
}

// cpuSamples are in chronological order.
type cpuSamples []cpuSample

// at returns the first reading at or after t, or else the last one.
func (s cpuSamples) at(t time.Time) float64 {
	i, _ := slices.BinarySearchFunc(s, t, func(sample cpuSample, t time.Time) int { return sample.at.Compare(t) })
	return s[min(i, len(s)-1)].seconds
}

// sampleCPU reads the machine's CPU time until stop is called. It requires Linux.
func sampleCPU() (stop func() (cpuSamples, error)) {
	var samples cpuSamples
	stopping := make(chan struct{})
	done := make(chan error)
	go func() {
		ticker := time.NewTicker(sampleInterval)
		defer ticker.Stop()
		for stopped := false; ; {
			seconds, err := readCPU()
			samples = append(samples, cpuSample{at: time.Now(), seconds: seconds})
			if stopped || err != nil {
				done <- err
				return
			}
			select {
			case <-ticker.C:
			case <-stopping:
				stopped = true
			}
		}
	}()
	return func() (cpuSamples, error) {
		close(stopping)
		err := <-done
		return samples, err
	}
}

// readCPU returns the seconds for which the machine's CPUs have been busy since it booted. See proc_stat(5).
func readCPU() (float64, error) {
	const ticksPerSecond = 100
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	var user, nice, system, idle, ioWait, irq, softIRQ float64
	if _, err := fmt.Sscanf(string(text), "cpu %f %f %f %f %f %f %f", &user, &nice, &system, &idle, &ioWait, &irq, &softIRQ); err != nil {
		return 0, fmt.Errorf("parse /proc/stat: %w", err)
	}
	return (user + nice + system + irq + softIRQ) / ticksPerSecond, nil
}
