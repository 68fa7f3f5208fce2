package policy

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/cloudnativelabs/kube-router/v2/pkg/utils"
)

const testSets = `create CLUSTER-OS-TEST-NET hash:net
destroy CLUSTER-OS-TEST-NET
create CLUSTER-OS-TEST hash:ip
`

// A chain with every extension that kube-router uses. No packet reaches it.
const testRules = `*filter
:CLUSTER-OS-TEST - [0:0]
-A CLUSTER-OS-TEST -m set --match-set CLUSTER-OS-TEST src -m physdev --physdev-is-bridged -j REJECT
-A CLUSTER-OS-TEST -m limit --limit 1/minute -j NFLOG
COMMIT
*filter
-F CLUSTER-OS-TEST
-X CLUSTER-OS-TEST
COMMIT
`

// checkKernel fails if policies would not be enforced. kube-router itself would only log errors and keep running.
func checkKernel() error {
	_, err := os.Stat("/proc/sys/net/bridge/bridge-nf-call-iptables")
	if err == nil {
		err = feed(testSets, "ipset", "restore", "-exist")
		defer exec.Command("ipset", "destroy", "CLUSTER-OS-TEST").Run()
	}
	if err == nil {
		err = feed(testRules, "iptables-restore", "-w", "--noflush")
	}
	if err != nil {
		return fmt.Errorf("this node cannot enforce NetworkPolicies: %w. Use a kernel with br_netfilter, ip_set, xt_set, xt_physdev and xt_NFLOG", err)
	}
	return nil
}

// withoutICMP leaves out kube-router's rules that admit ICMP to and from every pod, with which an isolated pod could send data
// in pings. ICMP errors about an allowed connection still pass as related traffic.
type withoutICMP struct{ utils.IPTablesHandler }

func (handler withoutICMP) AppendUnique(table, chain string, rule ...string) error {
	if slices.Contains(rule, utils.ICMPv4Type) {
		return nil
	}
	return handler.IPTablesHandler.AppendUnique(table, chain, rule...)
}

func feed(input, program string, args ...string) error {
	command := exec.Command(program, args...)
	command.Stdin = strings.NewReader(input)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(output))
	}
	return nil
}
