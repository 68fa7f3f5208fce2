// Package policy runs kube-router's NetworkPolicy controller, without its router and its service proxy.
package policy

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
)

var configurations = schema.GroupVersionResource{Group: "cluster-os.dev", Version: "v1alpha1", Resource: "clusterconfigurations"}

// Run follows spec.networkPolicies of the ClusterConfiguration until ctx is done. The rules stay in the kernel afterwards,
// so a restart opens no gap.
func Run(ctx context.Context) error {
	klog.SetLogFilter(&failures)
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	// The address is that of the node's balancer, which is in no certificate.
	config.ServerName = "kubernetes.default.svc"
	client := kubernetes.NewForConfigOrDie(config)
	settings, err := watchSetting(ctx, dynamic.NewForConfigOrDie(config))
	if err != nil {
		return err
	}
	var stop func()
	for {
		select {
		case <-ctx.Done():
			return nil
		case setting := <-settings:
			klog.InfoS("Read the ClusterConfiguration", "networkPolicies", setting)
			switch {
			case setting == "Enabled":
				stop, err = enforce(ctx, client)
			case stop != nil:
				stop()
				stop, err = nil, removeRules(ctx, client)
			// If the field was never set, any rules belong to a kube-router that an administrator installed.
			case setting == "Disabled":
				err = removeRules(ctx, client)
			}
			if err != nil {
				return err
			}
		}
	}
}

// watchSetting sends each new value of the field. It starts out as the empty string.
func watchSetting(ctx context.Context, client dynamic.Interface) (<-chan string, error) {
	settings := make(chan string)
	last := ""
	read := func(object any) {
		setting, _, _ := unstructured.NestedString(object.(*unstructured.Unstructured).Object, "spec", "networkPolicies")
		if setting != last {
			last = setting
			settings <- setting
		}
	}
	informer := dynamicinformer.NewFilteredDynamicInformer(client, configurations, "", 0, nil, nil).Informer()
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    read,
		UpdateFunc: func(_, object any) { read(object) },
	})
	go informer.RunWithContext(ctx)
	return settings, err
}
