// Pins the Go module that carries the official CycloneDX JSON schema, for release.test.ts. Nothing is compiled.
module cluster-os/cyclonedx-schema

go 1.27.0

require github.com/CycloneDX/cyclonedx-go v0.12.0
