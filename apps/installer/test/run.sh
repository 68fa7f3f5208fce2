#!/bin/sh
# Runs this project's tests, as root in their own mount namespace. Any other program that creates a mount namespace would
# otherwise copy their mounts, and keep a loop device busy after the installer has unmounted it.
set -- node ../../tools/test/mocha.ts "$@"
if [ "$(id -u)" = 0 ]; then set -- unshare --mount --propagation private "$@"; fi
exec "$@"
