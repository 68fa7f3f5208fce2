// The Go toolchain that ../go.sh downloads when the system has none that is new enough. go.sum holds its checksum.
module cluster-os.dev/tools/deps/go

go 1.19

require golang.org/toolchain v0.0.1-go1.27.5.linux-amd64
