// Package stored reads a few facts from Kubernetes objects as the API server stores them in etcd, without their schemas. The field numbers
// are from generated.proto in k8s.io/apimachinery and k8s.io/api.
package stored

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// protobufPrefix starts an object in the protobuf encoding.
const protobufPrefix = "k8s\x00"

// LeaseRenewal returns the renewal time of a Lease. It returns the zero time for other keys and for a Lease that was never renewed.
func LeaseRenewal(key, value []byte) time.Time {
	if !bytes.Contains(key, []byte("/leases/")) {
		return time.Time{}
	}
	if object, isProtobuf := bytes.CutPrefix(value, []byte(protobufPrefix)); isProtobuf {
		return timeAt(object, 2, 2, 4) // runtime.Unknown.raw, Lease.spec, LeaseSpec.renewTime
	}
	var lease struct {
		Spec struct {
			RenewTime time.Time `json:"renewTime"`
		} `json:"spec"`
	}
	_ = json.Unmarshal(value, &lease) // other values leave RenewTime zero
	return lease.Spec.RenewTime
}

// IsTerminating reports whether an object has a deletion timestamp. It is false for an encrypted object.
func IsTerminating(value []byte) bool {
	if object, isProtobuf := bytes.CutPrefix(value, []byte(protobufPrefix)); isProtobuf {
		return !timeAt(object, 2, 1, 9).IsZero() // runtime.Unknown.raw, metadata, ObjectMeta.deletionTimestamp
	}
	var object struct {
		Metadata struct {
			DeletionTimestamp string `json:"deletionTimestamp"`
		} `json:"metadata"`
	}
	return bytes.Contains(value, []byte(`"deletionTimestamp"`)) && json.Unmarshal(value, &object) == nil &&
		object.Metadata.DeletionTimestamp != ""
}

// Lineage holds the UIDs of an object and of its owners.
type Lineage struct {
	UID    string
	Owners []string
}

// LineageOf returns an object's lineage. It is empty for an encrypted object.
func LineageOf(value []byte) (l Lineage) {
	if object, isProtobuf := bytes.CutPrefix(value, []byte(protobufPrefix)); isProtobuf {
		metadata := protofield.First(protofield.First(object, 2).Bytes, 1).Bytes
		for field, err := range protofield.All(metadata) {
			if err != nil {
				return Lineage{}
			}
			switch field.Number {
			case 5: // ObjectMeta.uid
				l.UID = string(field.Bytes)
			case 13: // ObjectMeta.ownerReferences
				l.Owners = append(l.Owners, string(protofield.First(field.Bytes, 4).Bytes))
			}
		}
		return l
	}
	var object struct {
		Metadata struct {
			UID    string `json:"uid"`
			Owners []struct {
				UID string `json:"uid"`
			} `json:"ownerReferences"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(value, &object) // other values have none
	l.UID = object.Metadata.UID
	for _, owner := range object.Metadata.Owners {
		l.Owners = append(l.Owners, owner.UID)
	}
	return l
}

// timeAt returns the timestamp in the nested field with the given numbers, or the zero time.
func timeAt(message []byte, path ...protowire.Number) time.Time {
	for _, number := range path {
		message = protofield.First(message, number).Bytes
	}
	if seconds := protofield.First(message, 1).Varint; seconds > 0 {
		return time.Unix(int64(seconds), 0).UTC()
	}
	return time.Time{}
}

// Key identifies an object.
type Key struct {
	// Resource is a plural name such as "pods", followed by the API group if the key contains one.
	Resource  string
	Namespace string
	Name      string
}

// ParseKey parses an etcd key. It returns false unless the key has the API server's usual prefix, or OpenShift's.
func ParseKey(key string) (Key, bool) {
	parts := strings.Split(key, "/")
	if len(parts) < 4 || parts[0] != "" || parts[1] != "registry" && parts[1] != "kubernetes.io" && parts[1] != "openshift.io" {
		return Key{}, false
	}
	k := Key{Resource: parts[2], Name: parts[len(parts)-1]}
	rest := parts[3:]
	switch {
	case len(rest) > 1 && strings.Contains(k.Resource, "."):
		k.Resource = rest[0] + "." + k.Resource
		rest = rest[1:]
	case len(rest) > 1 && k.Resource == "services":
		k.Resource = strings.Replace(rest[0], "specs", "services", 1)
		rest = rest[1:]
	case k.Resource == "minions":
		k.Resource = "nodes"
	}
	if len(rest) > 1 {
		k.Namespace = rest[0]
	}
	return k, true
}
