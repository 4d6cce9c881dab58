#!/bin/sh
# Neither start a new service, nor stop or restart an existing one.
exit 0
