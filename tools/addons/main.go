// Command addons holds two upstream programs that share most of their code: metrics-server, and the NetworkPolicy
// controller of kube-router. The first argument selects one.
package main

import (
	"fmt"
	"os"

	"k8s.io/apiserver/pkg/server"
	"k8s.io/component-base/cli"
	metrics "sigs.k8s.io/metrics-server/cmd/metrics-server/app"

	"cluster-os.dev/tools/addons/policy"
)

func main() {
	switch {
	case len(os.Args) >= 2 && os.Args[1] == "metrics-server":
		command := metrics.NewMetricsServerCommand(server.SetupSignalHandler())
		command.SetArgs(os.Args[2:])
		os.Exit(cli.Run(command))
	case len(os.Args) == 2 && os.Args[1] == "network-policy":
		if err := policy.Run(server.SetupSignalContext()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	default:
		fmt.Fprintln(os.Stderr, "usage: addons metrics-server [FLAG...] | addons network-policy")
		os.Exit(2)
	}
}
