package policy

import (
	"strings"
	"sync/atomic"

	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"k8s.io/klog/v2"
)

const maxFailures = 3

// failureWatch is a log filter that changes nothing. kube-router reports a failed sync only in its log.
type failureWatch struct{ hasFailed atomic.Bool }

var failures failureWatch

// follow exits the process if syncs keep failing, so that the node no longer counts as enforcing. Each sync has a
// heartbeat at its start and one at its end, before its error is logged.
func (watch *failureWatch) follow(heartbeats <-chan *healthcheck.ControllerHeartbeat) {
	count := 0
	for range heartbeats {
		if !watch.hasFailed.Swap(false) {
			count = 0
		} else if count++; count == maxFailures {
			klog.Exit("The rules of NetworkPolicies could not be updated. See the errors above.")
		}
		<-heartbeats
	}
}

func (watch *failureWatch) FilterF(format string, args []any) (string, []any) {
	if strings.HasPrefix(format, "full sync of network policies failed") {
		watch.hasFailed.Store(true)
	}
	return format, args
}

func (*failureWatch) Filter(args []any) []any { return args }

func (*failureWatch) FilterS(message string, pairs []any) (string, []any) { return message, pairs }
