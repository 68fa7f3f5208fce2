package policy

import (
	"slices"

	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/net"
)

// trim drops the fields of a pod that no policy can refer to, because every node caches all pods.
func trim(object any) (any, error) {
	if pod, ok := object.(*core.Pod); ok {
		pod.ManagedFields, pod.Annotations = nil, nil
		for index, container := range pod.Spec.Containers {
			pod.Spec.Containers[index] = core.Container{Ports: container.Ports}
		}
		pod.Spec = core.PodSpec{HostNetwork: pod.Spec.HostNetwork, Containers: pod.Spec.Containers}
		pod.Status.Conditions, pod.Status.ContainerStatuses = nil, nil
	}
	return object, nil
}

// sources gives kube-router the objects that it watches.
type sources struct {
	factory informers.SharedInformerFactory
}

func (from sources) Pods() cache.SharedIndexInformer {
	return from.factory.Core().V1().Pods().Informer()
}

func (from sources) Namespaces() cache.SharedIndexInformer {
	return from.factory.Core().V1().Namespaces().Informer()
}

func (from sources) NetworkPolicies() cache.SharedIndexInformer {
	return splitInformer{from.factory.Networking().V1().NetworkPolicies().Informer()}
}

// splitInformer lists each direction of a policy as a policy of its own. kube-router would put both into one chain, where
// an egress rule also admits a connection into another pod that the policy selects.
type splitInformer struct{ cache.SharedIndexInformer }

type splitIndexer struct{ cache.Indexer }

func (informer splitInformer) GetIndexer() cache.Indexer {
	return splitIndexer{informer.SharedIndexInformer.GetIndexer()}
}

func (indexer splitIndexer) List() []any {
	var parts []any
	for _, object := range indexer.Indexer.List() {
		policy := object.(*networking.NetworkPolicy).DeepCopy()
		for _, rule := range policy.Spec.Ingress {
			normalize(rule.From)
		}
		for _, rule := range policy.Spec.Egress {
			normalize(rule.To)
		}
		for _, direction := range []networking.PolicyType{networking.PolicyTypeIngress, networking.PolicyTypeEgress} {
			if !slices.Contains(policy.Spec.PolicyTypes, direction) {
				continue
			}
			part := *policy
			part.Name = policy.Name + "/" + string(direction)
			part.Spec.PolicyTypes = []networking.PolicyType{direction}
			parts = append(parts, &part)
		}
	}
	return parts
}

// normalize rewrites CIDRs such as 010.099.0.0/16. Kubernetes accepts them, but ipset fails, and with it all other policies.
func normalize(peers []networking.NetworkPolicyPeer) {
	for _, peer := range peers {
		if block := peer.IPBlock; block != nil {
			block.CIDR = canonical(block.CIDR)
			for index, cidr := range block.Except {
				block.Except[index] = canonical(cidr)
			}
		}
	}
}

func canonical(cidr string) string {
	if _, network, err := net.ParseCIDRSloppy(cidr); err == nil {
		return network.String()
	}
	return cidr
}
