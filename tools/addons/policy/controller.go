package policy

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"time"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/cloudnativelabs/kube-router/v2/pkg/svcip"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
)

// repairPeriod is how soon rules return after another program deleted them. Changes in the API apply at once.
// Each repair starts about 30 processes, so the period follows the timeout scale. It is also the delay
// before a failed change is tried again, so it is at most three minutes.
func repairPeriod() time.Duration {
	scale, err := strconv.Atoi(os.Getenv("CLUSTER_OS_PATIENCE"))
	if err != nil || scale < 1 {
		return time.Minute
	}
	return time.Duration(min(scale, 3)) * time.Minute
}

// enforce starts the controller. stop returns when the controller no longer writes rules.
func enforce(ctx context.Context, client kubernetes.Interface) (stop func(), err error) {
	if err := checkKernel(); err != nil {
		return nil, err
	}
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithTransform(trim))
	controller, err := newController(ctx, client, factory)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	if ctx.Err() != nil {
		return cancel, nil
	}
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go failures.follow(heartbeats)
	var running sync.WaitGroup
	running.Add(1)
	go controller.Run(heartbeats, ctx.Done(), &running)
	return func() {
		cancel()
		running.Wait()
		close(heartbeats)
	}, nil
}

func removeRules(ctx context.Context, client kubernetes.Interface) error {
	if hasRules := exec.Command("iptables", "-w", "-S", "KUBE-ROUTER-FORWARD").Run() == nil; !hasRules {
		return nil
	}
	controller, err := newController(ctx, client, informers.NewSharedInformerFactory(client, 0))
	if err == nil {
		controller.(*netpol.NetworkPolicyControllerIptables).Cleanup()
	}
	return err
}

// newController returns the controller of the node that the environment variable NODE_NAME names.
func newController(ctx context.Context, client kubernetes.Interface, factory informers.SharedInformerFactory) (netpol.NetworkPolicyController, error) {
	services, err := client.NetworkingV1().ServiceCIDRs().Get(ctx, "kubernetes", meta.GetOptions{})
	if err != nil {
		return nil, err
	}
	config := options.NewKubeRouterConfig()
	config.EnableIPv4 = true
	config.IPTablesSyncPeriod = repairPeriod()
	iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
	if err != nil {
		return nil, err
	}
	iptables[core.IPv4Protocol] = withoutICMP{iptables[core.IPv4Protocol]}
	ranges, err := svcip.NewValidator(svcip.Config{ClusterIPCIDRs: services.Spec.CIDRs, EnableIPv4: true})
	if err != nil {
		return nil, err
	}
	return netpol.NewNetworkPolicyController(client, config, sources{factory}, &sync.Mutex{}, nil, iptables, ipsets, ranges, nil)
}
