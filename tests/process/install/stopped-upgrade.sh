#!/bin/bash
# Before a stopped service is upgraded, the new droverd checks the configuration
# file that the service's command line names.
. "$(dirname "$0")/../lib/library.sh"

mkdir "$work/bin"
cat >"$work/bin/systemctl" <<'END'
#!/bin/sh
case $* in
*MainPID*) echo 0 ;;
*ExecStart*) echo "{ path=/usr/sbin/droverd ;" \
    "argv[]=/usr/sbin/droverd $ARGUMENTS ; ignore_errors=no ; pid=0 }" ;;
esac
END
cat >"$work/bin/droverd" <<END
#!/bin/sh
printf '<%s>' "\$@" >"$work/checked"
END
chmod +x "$work"/bin/*

# expect SERVICE-ARGUMENTS CHECKED-ARGUMENTS
expect() {
	ARGUMENTS=$1 PATH=$work/bin:$PATH \
	    sh "$DROVER_SOURCE/packaging/upgrade-service" --check droverd 0.18.0 ||
	    fail "the check fails for: $1"
	[ "$(cat "$work/checked")" = "<-n><--service>$2" ] ||
	    fail "for $1, the check had: $(cat "$work/checked")"
}

expect --service ''
expect '--service -f /srv/a-f.conf' '<-f></srv/a-f.conf>'
expect '-f/srv/my drover.conf --service' '<-f></srv/my drover.conf>'
expect '--service --file=/srv/a.conf -v' '<-f></srv/a.conf>'
expect '--service --file /srv/a.conf' '<-f></srv/a.conf>'
expect "--service -f \${FILE}" ''
