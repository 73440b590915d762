package kubeclient

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	utilnet "k8s.io/apimachinery/pkg/util/net"
)

// failure is an unsuccessful attempt to send a request.
type failure struct {
	method  string
	err     error
	retries int           // the number of earlier attempts
	elapsed time.Duration // the time since the first attempt started
}

// retryPolicy reports whether to send a failed request again, and after what delay.
type retryPolicy func(failure) (delay time.Duration, retry bool)

// maxRetries is the number of times that kubectl retries a request.
const maxRetries = 10

// retryAfterBits limits the seconds in a Retry-After header, so that converting them to a time.Duration cannot overflow.
const retryAfterBits = 31

// retryLikeKubectl retries if a 429 or 5xx response has a Retry-After header, and if a GET request loses its connection. Any other request
// that loses its connection is not retried, because it may have been applied. These are the rules of k8s.io/client-go/rest/with_retry.go.
func retryLikeKubectl(f failure) (time.Duration, bool) {
	if f.retries >= maxRetries {
		return 0, false
	}
	if status, responded := errors.AsType[*StatusError](f.err); responded {
		seconds, err := strconv.ParseUint(status.retryAfter, 10, retryAfterBits)
		transient := status.Code == http.StatusTooManyRequests || status.Code >= http.StatusInternalServerError
		return time.Duration(seconds) * time.Second, transient && err == nil
	}
	return time.Second, f.method == http.MethodGet && (utilnet.IsConnectionReset(f.err) || utilnet.IsProbableEOF(f.err))
}

// retryBriefly retries a throttled request for a few seconds. A server that cannot fill its cache for a resource throttles forever.
func retryBriefly(f failure) (time.Duration, bool) {
	return 100 * time.Millisecond, IsStatus(f.err, http.StatusTooManyRequests) && f.elapsed <= 5*time.Second
}
