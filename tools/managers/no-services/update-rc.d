#!/bin/sh
# Register a new init script as disabled.  One that has links keeps them.
PATH=${PATH#*/no-services:}
[ "${2-}" != defaults ] || set -- "$1" defaults-disabled
exec update-rc.d "$@"
