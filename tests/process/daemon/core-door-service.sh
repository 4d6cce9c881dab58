#!/bin/bash
# Run core-door.sh in service mode, where the children run as another user.
exec bash "$(dirname "$0")/core-door.sh" "$1" --service
