#!/bin/bash
# Check that the effector changes its user only in server_user_run(), apart from
# starting a server and creating its own sockets.
set -u
mapfile -t sources < <(tests/lint/files 'daemon/effector/*.c' \
    'lib/effector/*.c' 'lib/backend/*.c' |
    grep -Ev '/(server_task|runner|spread_tunnel|socket)\.c$')
if grep -En '\<(identity_(assume|borrow)|set(e|re|res|fs)?[ug]id)\([^)]' \
    "${sources[@]}"
then
	echo "act for a server through server_user_run(); see server_user.h"
	exit 1
fi
