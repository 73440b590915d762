package collect

import (
	"bytes"
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	grpcproto "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// newDigestingKV returns a KV whose Get returns the digest of each value in place of the value. It hashes the values in gRPC's buffer,
// because allocating and collecting a copy of each takes longer than hashing it. It ignores a key prefix that the client may have.
func newDigestingKV(client *clientv3.Client, digest func([]byte) string) clientv3.KV {
	codec := digestingCodec{CodecV2: encoding.GetCodecV2(grpcproto.Name), digest: digest}
	return clientv3.NewKVFromKVClient(digestingClient{KVClient: clientv3.RetryKVClient(client), codec: codec}, client)
}

// digestingClient decodes the responses to range requests with its codec.
type digestingClient struct {
	pb.KVClient
	codec digestingCodec
}

func (c digestingClient) Range(ctx context.Context, req *pb.RangeRequest, opts ...grpc.CallOption) (*pb.RangeResponse, error) {
	return c.KVClient.Range(ctx, req, append([]grpc.CallOption{grpc.ForceCodecV2(c.codec)}, opts...)...)
}

// digestingCodec is gRPC's protobuf codec, except that it replaces the values in a RangeResponse with their digests.
type digestingCodec struct {
	encoding.CodecV2
	digest func([]byte) string
}

func (c digestingCodec) Unmarshal(data mem.BufferSlice, message any) error {
	resp, ok := message.(*pb.RangeResponse)
	if !ok {
		return c.CodecV2.Unmarshal(data, message)
	}
	buffer := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buffer.Free()
	if err := c.decodeResponse(buffer.ReadOnlyData(), resp); err != nil {
		return fmt.Errorf("decode range response: %w", err)
	}
	return nil
}

// Field numbers of RangeResponse (api/etcdserverpb/rpc.proto).
const (
	rangeHeaderField = 1
	rangeKvsField    = 2
	rangeMoreField   = 3
	rangeCountField  = 4
)

// Field numbers of KeyValue (api/mvccpb/kv.proto).
const (
	kvKeyField            = 1
	kvCreateRevisionField = 2
	kvModRevisionField    = 3
	kvVersionField        = 4
	kvValueField          = 5
	kvLeaseField          = 6
)

// decodeResponse decodes a RangeResponse into resp. It keeps no reference to message, because gRPC reuses the buffer.
func (c digestingCodec) decodeResponse(message []byte, resp *pb.RangeResponse) error {
	resp.Reset()
	for f, err := range protofield.All(message) {
		if err != nil {
			return err
		}
		switch f.Number {
		case rangeHeaderField:
			resp.Header = &pb.ResponseHeader{}
			err = proto.Unmarshal(f.Bytes, resp.Header)
		case rangeKvsField:
			kv := &mvccpb.KeyValue{}
			resp.Kvs = append(resp.Kvs, kv)
			err = c.decodeKeyValue(f.Bytes, kv)
		case rangeMoreField:
			resp.More = f.Varint != 0
		case rangeCountField:
			resp.Count = int64(f.Varint)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decodeKeyValue decodes a KeyValue into kv, with the value's digest in place of the value.
func (c digestingCodec) decodeKeyValue(message []byte, kv *mvccpb.KeyValue) error {
	var value []byte // an empty value is not sent, but has a digest
	for f, err := range protofield.All(message) {
		if err != nil {
			return err
		}
		switch f.Number {
		case kvKeyField:
			kv.Key = bytes.Clone(f.Bytes)
		case kvCreateRevisionField:
			kv.CreateRevision = int64(f.Varint)
		case kvModRevisionField:
			kv.ModRevision = int64(f.Varint)
		case kvVersionField:
			kv.Version = int64(f.Varint)
		case kvValueField:
			value = f.Bytes
		case kvLeaseField:
			kv.Lease = int64(f.Varint)
		}
	}
	kv.Value = []byte(c.digest(value))
	return nil
}
