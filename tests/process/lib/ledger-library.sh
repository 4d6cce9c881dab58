# Judge drover by its clients' ledger; see docs/dev/testing.md.  Source this
# file after library.sh.

# Python clients import chat.py and ledger.py from here.
export PYTHONPATH=$tests/../load

# ledger summary|served|usage ARGUMENT...: see tests/load/ledger.py.
ledger() {
	python3 "$tests/../load/ledger.py" "$@"
}
