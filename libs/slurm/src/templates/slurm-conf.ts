/** The template of slurm.conf. Every inserted value has been validated to be a single word (see render.ts). */
export const SLURM_CONF = `# Rendered by slurm-operator from SlurmCluster <%= cluster %>; a change here is lost.
<% if (isPooled) { -%>
# Sharing: Pool
<% } -%>
<% if (scalesCaches) { -%>
# Storage caches: Scaled
<% } -%>
ClusterName=<%= clusterName %>
SlurmctldHost=<%= alias %>
SlurmUser=slurm
AuthType=<%= auth.type %>
CredType=<%= auth.credentials %>
<% if (auth.info !== undefined) { -%>
AuthInfo=<%= auth.info %>
<% } -%>
<% if (rest) { -%>
AuthAltTypes=auth/jwt
AuthAltParameters=jwt_key=/var/lib/slurm/jwt_hs256.key,disable_token_creation
<% } -%>

StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmctldPidFile=/run/slurmctld/slurmctld.pid
SlurmdPidFile=/run/slurm/slurmd.pid
SlurmctldLogFile=/var/log/slurm/slurmctld.log
SlurmdLogFile=/var/log/slurm/slurmd.log

# The other nodes fetch their configuration from the controller, and register dynamically.
SlurmctldParameters=enable_configless
SlurmdParameters=config_overrides,allow_ecores
MaxNodeCount=<%= maxNodes %>
TreeWidth=65533
GresTypes=gpu,<%= withheld %><%= hasShards ? ",shard" : "" %>
<% if (database !== undefined) { -%>

AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=<%= alias %>
<% } -%>

JobCompType=jobcomp/filetxt
JobCompLoc=/var/lib/slurm/slurmctld/completions
<% if (isTree) { -%>
TopologyPlugin=topology/tree
<% } -%>

<% for (const { name, value } of parameters) { -%>
<%= name %>=<%= value %>
<% } -%>

<% for (const { name, feature } of nodeSets) { -%>
NodeSet=<%= name %> Feature=<%= feature %>
<% } -%>
<% for (const line of partitions) { -%>
<%= line %>
<% } -%>
`;

/** The part of slurmdbd.conf that the managed and an external database share. */
export const SLURMDBD_SETTINGS = `AuthType=<%= auth.type %>
<% if (auth.info !== undefined) { -%>
AuthInfo=<%= auth.info %>
<% } -%>
DbdHost=localhost
SlurmUser=slurm
LogFile=/var/log/slurm/slurmdbd.log
PidFile=/run/slurmdbd/slurmdbd.pid

StorageType=accounting_storage/mysql`;

/** The template of slurmdbd.conf. The rendered file contains a password. */
export const SLURMDBD_CONF = `# Written by node-agent; a change here is lost.
${SLURMDBD_SETTINGS}
StorageHost=<%= database.host %>
StoragePort=<%= database.port %>
StorageLoc=<%= database.name %>
StorageUser=<%= login.user %>
StoragePass=<%= login.password %>
`;

export const CGROUP_CONF = `# Rendered by slurm-operator; a change here is lost.
<% if (isConfined) { -%>
CgroupPlugin=autodetect
ConstrainCores=yes
ConstrainDevices=yes
ConstrainRAMSpace=yes
ConstrainSwapSpace=yes
<% } else { -%>
CgroupPlugin=disabled
<% } -%>
`;

export const GRES_CONF = `# Rendered by slurm-operator from what ClusterNodes report; a change here is lost.
<% for (const line of lines) { -%>
<%= line %>
<% } -%>
`;

export const TOPOLOGY_CONF = `# Rendered by slurm-operator from the labels of ClusterNodes; a change here is lost.
<% for (const { name, nodes } of switches) { -%>
SwitchName=<%= name %> Nodes=<%= nodes %>
<% } -%>
<% if (switches.length > 1) { -%>
SwitchName=core Switches=<%= switches.map(({ name }) => name).join(",") %>
<% } -%>
`;

/**
 * Loads the plugins that a node's own package ships. A pattern that matches no file is no error, so a node with an older
 * package runs its jobs without them. A missing directory is an error, and this one exists on every node.
 * The line is indented so that only the plugin loader sees it: slurmctld would try to resolve it too, and log an error for the pattern.
 */
export const PLUGSTACK_CONF = `# Rendered by slurm-operator; a change here is lost.
  include /usr/lib/cluster-os/plugstack-*.conf
`;
