// The configuration of tests/lint/javascript.sh.
module.exports = [
	require("@eslint/js").configs.recommended,
	{ languageOptions: { globals: require("globals").node } },
];
