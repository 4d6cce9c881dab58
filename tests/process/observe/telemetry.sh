#!/bin/bash
# Each request is exported as an OpenTelemetry span in the client's trace, and
# each event as a log record, without any prompt text.  A collector outage only
# delays the export and is reported once.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

mock_server backend ollama 0 small loaded=1 tokens=1
start collector python3 "$mock_program" otlp "$work/collector.port" \
    "$work/seen" "x-token: secret-of-ours"
await "a collector" test -s "$work/collector.port"
echo 'X-Token: secret-of-ours' >"$work/headers"
touch "$work/seen"
backends=("backends:" "  - name: one"
    "    url: $mock_url" "    kind: ollama")

# ask ID [CURL OPTION...]
ask() {
	local id=$1
	shift
	curl -sS --noproxy '*' --max-time 20 -o "$work/answer" \
	    -H "X-Request-Id: $id" -w '%{http_code}' "$@" \
	    "$router/api/generate" \
	    -d '{"model": "small", "prompt": "whisper of mine"}'
}
# Print the last trace context that the backend received.
forwarded() {
	mock_control backend | jq -r '[.[].headers.traceparent | values][-1]'
}
answers() {
	[ "$(ask first)" = 200 ]
}
# span_of ID: print the received span of that request.
span_of() {
	jq -sec --arg id "$1" '.[] | select(
	    .spans.attributes["drover.request.id"] == $id)' "$work/seen"
}
# event_seen KIND: succeed if a log record for that event was received.
event_seen() {
	jq -se --arg kind "$1" 'any(.logRecords.eventName == $kind)' \
	    "$work/seen"
}
# told KIND: count the events of that kind about traces.  Logs have their own.
told() {
	"$bin/droverstat" -d "$work/run" -e | grep -c " $1 .*traces: " || true
}
exporters() {
	pgrep -f "^drover-exporter -r $work/run " || true
}

exporter_runs() {
	[ -n "$(exporters)" ]
}

# With telemetry off, no exporter runs and the client's trace header is
# forwarded unchanged.
trace=0af7651916cd43dd8448eb211c80319c
parent=b7ad6b7169203331
router_run "${backends[@]}"
await "a response" answers
[ "$(ask plain -H "traceparent: 00-$trace-$parent-01")" = 200 ] ||
    fail "$(<"$work/answer")"
[ "$(forwarded)" = "00-$trace-$parent-01" ] ||
    fail "the trace ID was not passed on: $(forwarded)"
[ -z "$(exporters)" ] || fail "an exporter runs without being configured"

# A reload enables telemetry.
printf '%s\n' 'telemetry:' "  headers: $work/headers" \
    "  endpoint: http://127.0.0.1:$(<"$work/collector.port")" \
    >>"$work/drover.conf"
kill -HUP "$droverd"
# The exporter starts at the current end of the log.
await "the exporter" test -s "$work/state/telemetry.place"
own_span() {
	ask traced -H "traceparent: 00-$trace-$parent-01" >/dev/null
	[ "$(forwarded)" != "00-$trace-$parent-01" ]
}
await "a span of the router" own_span
span=$(forwarded | sed -n "s/^00-$trace-\(.*\)-01/\1/p")
# Requests sent before the router reloaded have the same request id.
traced_span() {
	span_of traced | jq -ec --arg span "$span" \
	    'select(.spans.spanId == $span)'
}
await "the span $span of a request" traced_span
traced_span | jq -e --arg trace $trace --arg parent $parent \
    --arg span "$span" '.spans.traceId == $trace and
    .spans.parentSpanId == $parent and .spans.spanId == $span and
    .spans.name == "text_completion small" and .spans.kind == 2 and
    (.spans.attributes | .["gen_ai.operation.name"] == "text_completion" and
    .["gen_ai.provider.name"] == "ollama" and
    .["gen_ai.request.model"] == "small" and
    .["gen_ai.usage.input_tokens"] > 0 and
    .["gen_ai.usage.output_tokens"] == 1 and
    .["gen_ai.response.time_to_first_chunk"] >= 0 and
    .["http.response.status_code"] == 200 and
    .["server.address"] == "127.0.0.1" and
    .["drover.request.state"] == "done" and
    .["drover.backend.name"] == "one") and
    (.resource | .["service.name"] == "drover" and .["host.name"] != "" and
    .["service.instance.id"] == "n1")' >/dev/null ||
    fail "span $span: $(span_of traced)"
await "an event" event_seen core.start
# An unsampled trace gets no span, and a request without a trace starts one.
ask unwanted -H "traceparent: 00-$trace-$parent-00" >/dev/null
ask root >/dev/null
await "a span without a parent" span_of root
span_of root | jq -e '.spans.parentSpanId == null' >/dev/null ||
    fail "the root span has a parent"
! span_of unwanted || fail "an unsampled span was exported"

# Events are exported even if spans are waiting after every batch.
ln -s "$work/state/access.log" "$work/seen.busy"
ask busy >/dev/null
is_busy() {
	[ "$(span_of busy | wc -l)" -gt 1 ]
}
await_within 20 "a steady flow of spans" is_busy
reloads() {
	grep -c '"eventName": "config.reload"' "$work/seen" || true
}
reload_exported() {
	[ "$(reloads)" -gt "$1" ]
}
before=$(reloads)
kill -HUP "$droverd"
await_within 20 "an event among the spans" reload_exported "$before"
rm "$work/seen.busy"

# A collector outage raises one event and loses nothing, even if the exporter
# restarts.
echo 503 >"$work/seen.status"
ask away >/dev/null
trouble_told() {
	[ "$(told telemetry.trouble)" = 1 ]
}
await "the export failure to be reported" trouble_told
kill -KILL "$(exporters)"
ask later >/dev/null
rm "$work/seen.status"
for id in away later; do
	await "the span $id" span_of $id
	[ "$(span_of $id | wc -l)" = 1 ] || fail "$id was exported twice"
done

# Data that the collector rejects permanently is dropped, and that is reported.
echo 'X-Token: wrong' >"$work/headers"
ask refused >/dev/null
refusal_told() {
	"$bin/droverstat" -d "$work/run" -e | grep -q 'traces: HTTP status 401'
}
await "the refusal to be reported" refusal_told
echo 'X-Token: secret-of-ours' >"$work/headers"
is_well() {
	ask well >/dev/null
	"$bin/droverstat" -d "$work/run" -e |
	    grep -q 'telemetry.mended .*traces: export resumed; [1-9]'
}
await "the export to recover" is_well
! span_of refused || fail "a refused span was sent again"

# A partial rejection does not delay the remaining batches of a backlog.
touch "$work/seen.partial"
awk '/:"root"/ { for (i = 0; i < 4000; i++) print; exit }' \
    "$work/state/access.log" >"$work/backlog"
cat "$work/backlog" >>"$work/state/access.log"
ask behind >/dev/null
await_within 30 "the span behind a backlog" grep -q '"behind"' "$work/seen"
rm "$work/seen.partial"

no_match '"wrong"' "$work/seen" || fail "the export violates the protocol"
no_match -E 'whisper|secret-of' "$work/seen" "$work/droverd.log" ||
    fail "a prompt or a token was disclosed"
# The exporter exits when a reload disables it, and when droverd exits.
none_runs() {
	[ -z "$(exporters)" ]
}
cp "$work/drover.conf" "$work/on"
sed -i '/^telemetry:/,$d' "$work/drover.conf"
kill -HUP "$droverd"
await "the exporter to exit" none_runs
cp "$work/on" "$work/drover.conf"
kill -HUP "$droverd"
await "a new exporter" exporter_runs
kill -TERM "$droverd"
await "droverd to exit" gone "$droverd"
await "the exporter to exit" none_runs
