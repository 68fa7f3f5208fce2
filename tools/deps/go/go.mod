// The Go toolchain that ../go.sh downloads when the system has none that is new enough. go.sum holds its checksum.
module cluster-os.dev/tools/deps/go

go 1.19

require golang.org/toolchain v0.0.1-go1.26.8.linux-amd64
