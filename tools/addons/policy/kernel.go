package policy

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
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

func feed(input, program string, args ...string) error {
	command := exec.Command(program, args...)
	command.Stdin = strings.NewReader(input)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(output))
	}
	return nil
}
