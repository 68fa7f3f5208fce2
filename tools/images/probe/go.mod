module cluster-os.dev/tools/images/probe

go 1.27.0
