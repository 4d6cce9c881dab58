"""Tests of the test runner, with the real ctest and the real build graph."""

import contextlib
import io
import os
import re
import subprocess
import tempfile
import unittest
from fnmatch import fnmatch
from pathlib import Path
from unittest import mock

import catalog
import changed
import journal
import report
import sample
import schedule
import selection
import speed
from schedule import SHARES, Timing


def shell_test(name, script, *labels, **properties):
    return catalog.Test(name, "test", ["sh", "-c", script], properties,
                        set(labels))


class RunTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = Path(scratch.name)

    def run_tests(self, tests, timings=None, cores=1, slowdown=1):
        with contextlib.redirect_stdout(io.StringIO()), \
                mock.patch("schedule.read_timings", lambda: timings or {}), \
                mock.patch("os.sched_getaffinity", lambda _: range(cores)):
            schedule.run(tests, self.scratch / "run", slowdown)

    def results(self, strict):
        return report.read(self.scratch / "run" / "results.xml", strict)

    def test_only_a_strict_run_fails_for_a_missing_tool(self):
        self.run_tests([
            shell_test("whole", "echo 'SKIP: no tool'; exit 77"),
            shell_test("silent", "exit 77"),
            shell_test("part", "seq 2000; echo '  Test: a ...SKIP: no tool'"),
            shell_test("cached", "echo 'NOT RUN: passed before'; exit 77"),
            shell_test("omitted", "echo 'NOT RUN: too light'"),
            shell_test("reused", "echo 'CACHED: 1 of 2 files'"),
            shell_test("good", "true")])
        lenient, strict = self.results(False), self.results(True)
        self.assertEqual(report.closing_lines(lenient),
                         "2 passed, 0 failed, 5 skipped")
        self.assertEqual(set(strict.failed), {"whole", "silent", "part"})
        self.assertIn("SKIP: no tool", strict.failed["part"])
        self.assertEqual(strict.notes["cached"], ["NOT RUN: passed before"])
        self.assertCountEqual(strict.skipped, ["cached", "omitted"])

    def test_every_kind_of_failure_is_counted(self):
        self.run_tests([
            shell_test("status", "printf '\\377\\1\\nFAIL: why\\n'; exit 1"),
            shell_test("signal", "kill -KILL $$"),
            shell_test("hang", "exec sleep 1000", TIMEOUT=1),
            shell_test("after-skip", "echo 'SKIP: a part'; exit 1"),
            catalog.Test("absent", "test", ["/nonexistent"], {})])
        results = self.results(False)
        self.assertEqual(report.closing_lines(results), "0 passed, 5 failed")
        self.assertEqual(results.failed["status"], ["FAIL: why"])

    def test_a_sanitizer_report_shows_our_frames(self):
        ours = "    #1 0x55b9 in vec_grow lib/vec.c:23"
        self.assertEqual(report.failure_reasons(
            "ERROR: leak\n    #0 0x7f3e in malloc ../asan.cpp:92\n" + ours),
            ["ERROR: leak", ours])

    def test_a_common_reason_is_printed_once(self) -> None:
        with contextlib.redirect_stdout(io.StringIO()) as output:
            report.print_section("why", {"c": ["x"], "b": ["y"], "a": ["x"]})
        self.assertEqual(output.getvalue(), "\n== why\na c\n\tx\nb\n\ty\n")

    def test_a_failure_of_several_lines_is_reported(self):
        library = catalog.SOURCE / "tests" / "process" / "lib" / "library.sh"
        command = ["bash", "-c", f". {library} /; fail 'a\nb'"]
        self.run_tests([catalog.Test("table", "test", command, {})])
        self.assertEqual(self.results(False).failed["table"],
                         ["FAIL: a", "FAIL: b"])

    def test_only_the_named_check_may_fail_as_expected(self) -> None:
        library = catalog.SOURCE / "tests" / "process" / "lib"
        start = f". {library}/library.sh /; . {library}/trial.sh; "
        scripts = {
            "limit": "known_limit a false; known_limit b ! true",
            "fixed": "known_limit a true",
            "negated": "known_limit a ! false",
            "lucky": "timing_limit a true; timing_limit b ! false",
            "earlier": "expect b false; known_limit a false",
            "later": "known_limit a false; expect b false",
            "typo": "known_limit a no-such-command",
            "skip": "known_limit a false; skip 'no tool'"}
        self.run_tests([
            catalog.Test(name, "test", ["bash", "-c", start + script], {})
            for name, script in scripts.items()])
        results = self.results(True)
        self.assertEqual(results.expected_failures, {"limit": ["a", "b"]})
        self.assertEqual(results.unexpected_passes, {"lucky": ["a", "b"]})
        self.assertEqual(results.failed["later"], ["FAIL: expected b"])
        self.assertEqual(report.closing_lines(results),
                         "Expected failures: 1\nUnexpected passes: 1\n"
                         "1 passed, 6 failed")

    def test_a_killed_job_does_not_clean_up(self) -> None:
        library = catalog.SOURCE / "tests" / "process" / "lib" / "library.sh"
        # A job has the test's traps for only a moment after it has started.
        script = (f". {library} /; (trap cleanup EXIT; kill $BASHPID) & "
                  "wait; test -d $work")
        self.run_tests([
            catalog.Test("job", "test", ["bash", "-c", script], {})])
        self.assertEqual(self.results(True).passed, ["job"])

    def test_a_seed_draws_every_possible_variant(self) -> None:
        library = catalog.SOURCE / "tests" / "process" / "lib" / "variant.sh"

        def draw(words: str, excluded: str) -> set[str]:
            script = (f"for DROVER_TEST_SEED in {{1..12}}; do . {library}; "
                      f"exclude_variants {excluded}; draw_variant; "
                      "echo $variant; done")
            return set(subprocess.check_output(
                ["bash", "-c", script], text=True,
                env={"DROVER_TRIAL_VARIANT": words}).splitlines())

        self.assertEqual(draw("", "late"), {"routed written early"})
        self.assertEqual(len(draw("drawn", "")), 12)
        self.assertEqual(draw("drawn late", "log streamed whole"),
                         {"capture written late", "intercepted written late"})

    def test_a_negative_check_fails_if_it_cannot_run(self) -> None:
        library = catalog.SOURCE / "tests" / "process" / "lib"
        start = f". {library}/library.sh /; . {library}/trial.sh; "
        valid = ["reject a false", "reject a jq -ne empty",
                 "reject a within 0 false", "output_lacks a echo b",
                 "no_match a /dev/null"]
        invalid = ["reject a true", "reject a no-such-command",
                   "reject a grep -s b /nonexistent", "reject a jq -ne '('",
                   "reject a eval 'cat /nonexistent | finds b'",
                   "reject a within 0 no-such-command",
                   "output_lacks a echo a", "output_lacks a false",
                   "output_lacks a no-such-command", "output_lacks '[' true",
                   "no_match a <<<a", "no_match a /dev/null /nonexistent",
                   "no_match -r a /nonexistent"]
        self.run_tests([
            catalog.Test(script, "test", ["bash", "-c", start + script], {})
            for script in valid + invalid])
        results = self.results(True)
        self.assertCountEqual(results.passed, valid)
        self.assertCountEqual(results.failed, invalid)

    def test_a_crash_in_a_log_fails_the_test(self) -> None:
        library = catalog.SOURCE / "tests" / "process" / "lib" / "library.sh"
        stamp = "Jan 03 02:07:38 n1"
        lines = {
            "core (HANG)": "2026-01-03T02:07:38.000 droverd[7]: warning: "
            "core: hung: no heartbeat for 30 s, killed",
            "router (SEGV)": f"{stamp} droverd[7]: droverd: router: killed "
            "by signal 11 (SIGSEGV), core dumped; starting it again in 0.0 s",
            "droverd (ABRT)": f"{stamp} systemd[1]: droverd.service: Main "
            "process exited, code=dumped, status=6/ABRT",
            "intercept (KILL)": f"{stamp} systemd[1]: drover-intercept@a."
            "service: Main process exited, code=killed, status=9/KILL",
            "exporter (SEGV)": "recorder[8]: warning: the exporter was killed "
            "by signal 11; starting it again in 5 s",
            "rrd (BUS)": "recorder[8]: drover-rrd was killed by signal 7",
            "effector (ABRT)": "drover-effector: lib/str.c:120: expect_fit: "
            "Assertion `name_fits' failed.",
            "model server": f"{stamp} systemd[1]: drover-backend-a.service: "
            "Main process exited, code=killed, status=9/KILL",
            "early stop": "droverd[7]: warning: gpu: killed by signal 15 "
            "(SIGTERM); starting it again in 0.2 s"}
        script = f'. {library} /; echo "$0" >"$work/a.log"'
        self.run_tests([
            catalog.Test(name, "test", ["bash", "-c", script, line], {})
            for name, line in lines.items()])
        results = self.results(True)
        self.assertCountEqual(results.passed, ["model server", "early stop"])
        for name, reasons in results.failed.items():
            self.assertEqual(reasons[0], "FAIL: undeclared crash of "
                             f"{name}: {lines[name]}")

    def test_a_resumed_run_repeats_only_what_has_not_passed(self):
        log = self.scratch / "log"
        scripts = {"good": "true", "limit": "echo 'XFAIL: a'", "bad": "false",
                   "foreign": "echo 'NOT RUN: no GPU'; exit 77",
                   "partial": "echo 'SKIP: no tool'", "silent": "exit 77",
                   "killed": "exec sleep 1000"}

        def run(resume):
            log.write_text("")
            tests = [shell_test(name, f"echo {name} >>{log}; {script}",
                                TIMEOUT=5 if name == "killed" else 60)
                     for name, script in scripts.items()]
            journal.attach(tests, self.scratch / "journals" / "a", resume)
            self.run_tests(tests)
            return set(log.read_text().split())

        run(resume=True)
        self.assertEqual(report.closing_lines(self.results(True)),
                         "Expected failures: 1\n1 passed, 4 failed, 1 skipped")
        scripts["killed"] = "true"
        self.assertEqual(run(resume=True),
                         {"bad", "partial", "silent", "killed"})
        self.assertEqual(report.closing_lines(self.results(True)),
                         "Expected failures: 1\n2 passed, 3 failed, 1 skipped")
        self.assertNotIn("good", schedule.measured(self.scratch / "run"))
        self.assertEqual(run(resume=False), set(scripts))

    def test_a_journal_belongs_to_its_sources_seed_and_settings(self):
        lister = self.scratch / "tests" / "lint" / "files"
        lister.parent.mkdir(parents=True)
        lister.write_text("#!/bin/sh\necho main.c\n")
        lister.chmod(0o755)
        (self.scratch / "main.c").write_text("old")
        first = journal.locate("1", self.scratch)
        self.assertEqual(journal.locate("1", self.scratch), first)
        self.assertNotEqual(journal.locate("2", self.scratch), first)
        with mock.patch.dict(os.environ, DROVER_TRIALS="many"):
            self.assertNotEqual(journal.locate("1", self.scratch), first)
        (self.scratch / "main.c").write_text("new")
        self.assertNotEqual(journal.locate("1", self.scratch), first)

    def test_waiting_tests_share_a_core(self):
        # Each test ends only when all of them have started.
        count = SHARES // schedule.MINIMUM_SHARES
        meet = self.scratch / "meet"
        meet.mkdir()
        tests = [shell_test(f"wait{i}", f"touch {meet}/{i}; until [ $(ls "
                            f"{meet} | wc -l) = {count} ]; do sleep 0.1; done",
                            TIMEOUT=60) for i in range(count)]
        self.run_tests(tests, {test.name: Timing(60, 1) for test in tests})
        self.assertEqual(len(self.results(True).passed), count)

    def test_cpu_tests_run_one_per_core_and_longest_first(self):
        log = self.scratch / "log"
        seconds = {"short": 2, "longest": 90, "middle": 30}
        self.run_tests(
            [shell_test(name, f"echo {name} >>{log}; sleep 0.2; "
                        f"echo end >>{log}", "cpu") for name in seconds],
            {name: Timing(time, 0) for name, time in seconds.items()})
        self.assertEqual(log.read_text().split(),
                         ["longest", "end", "middle", "end", "short", "end"])

    def test_a_background_test_yields_to_the_others(self):
        # Each test ends only when the other has started.
        def meet(own, other):
            return (f"cd {self.scratch}; nice >{own}; "
                    f"until [ -s {other} ]; do sleep 0.1; done")

        # The sleep makes the background test outlast its own time limit.
        tests = [shell_test("lint", meet("lint", "busy") + "; sleep 2",
                            "background", TIMEOUT=1),
                 shell_test("busy", meet("busy", "lint"), TIMEOUT=60)]
        with mock.patch("schedule.BACKGROUND_DELAY_S", 60):
            self.run_tests(tests, {"lint": Timing(10, 10),
                                   "busy": Timing(10, 9)})
        self.assertCountEqual(self.results(True).passed, ["lint", "busy"])
        self.assertEqual(int((self.scratch / "lint").read_text()), 19)
        self.assertEqual(int((self.scratch / "busy").read_text()), os.nice(0))

    def test_a_quick_nightly_test_keeps_its_line(self):
        table = self.scratch / "timings"
        table.write_text("")
        measured = dict.fromkeys(("daily", "night"), Timing(0.2, 0.1))
        with mock.patch("schedule.TIMINGS", table):
            schedule.record_timings(measured, set(measured), {"night"})
            self.assertEqual(set(schedule.read_timings()), {"night"})

    def test_a_slower_machine_runs_fewer_tests_at_once(self):
        log = self.scratch / "log"
        script = f"echo start >>{log}; sleep 0.2; echo end >>{log}"
        self.run_tests([shell_test(name, script) for name in "ab"],
                       {name: Timing(10, 4) for name in "ab"}, slowdown=2)
        self.assertEqual(log.read_text().split(), ["start", "end"] * 2)

    def test_the_slowdown_is_the_median_of_enough_tests(self):
        def times(cpu, count=speed.MINIMUM_TESTS):
            return {f"t{i}": Timing(10, cpu) for i in range(count)}

        def after(measured):
            speed.record_slowdown(measured, times(2))
            return speed.read_slowdown()

        with mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.scratch)):
            self.assertEqual(speed.read_slowdown(), speed.UNKNOWN_SLOWDOWN)
            self.assertEqual(after(times(3) | times(90, count=1)), 1.5)
            self.assertEqual(after(times(6, count=3)), 1.5)
            self.assertEqual(after(times(6)), 2)
            self.assertEqual(after(times(1)), 1)
            speed.cache_file().write_text("")
            self.assertEqual(speed.read_slowdown(), speed.UNKNOWN_SLOWDOWN)


class SelectionTest(unittest.TestCase):
    TESTS = [
        shell_test("jwt", "", "unit"),
        shell_test("jwt-slow", "", "unit", "long"),
        shell_test("jwt-night", "", "unit", "nightly"),
        shell_test("join", "", "cluster"),
        shell_test("avahi", "", "cluster", "root"),
        catalog.Test("asan-jwt", "asan", [], {}, {"unit"})]

    def select(self, mode, names=(), labels=()):
        return [test.name for test in
                selection.by_name(self.TESTS, mode, names, labels)]

    def test_names_and_labels_narrow_the_mode(self):
        self.assertEqual(self.select("quick", labels=["unit"]),
                         ["jwt", "asan-jwt"])
        self.assertEqual(self.select("nightly", ["jwt*"]), ["jwt-night"])
        self.assertEqual(self.select("default", ["j*"], ["cluster"]), ["join"])
        self.assertEqual(self.select("default", labels=["cluster"]), ["join"])

    def test_a_wildcard_includes_long_but_not_nightly_tests(self):
        self.assertEqual(self.select("default", ["jwt-*"]), ["jwt-slow"])

    def test_a_full_name_or_its_own_label_reaches_any_test(self):
        self.assertEqual(self.select("default", ["jwt-night"]), ["jwt-night"])
        self.assertEqual(self.select("default", labels=["root"]), ["avahi"])
        self.assertEqual(self.select("default", ["jwt"]), ["jwt", "asan-jwt"])

    def test_a_selection_of_nothing_is_refused(self):
        with self.assertRaisesRegex(selection.UsageError, "names: jwt"):
            self.select("default", ["jwtt"])
        with self.assertRaisesRegex(selection.UsageError, "of --quick"):
            self.select("quick", labels=["cluster"])


class SampleTest(unittest.TestCase):
    def setUp(self) -> None:
        self.timings = {f"night{i}": Timing(60, i) for i in range(1, 60)}
        self.tests = [shell_test(name, "", "nightly") for name in self.timings]

    def draw(self, turn: int) -> set[str]:
        for test in self.tests:
            test.labels.discard("sample")
        sample.apply_turn(self.tests, self.timings, turn)
        return {test.name for test in self.tests if "sample" in test.labels}

    def test_the_turn_alone_decides(self) -> None:
        first = self.draw(1)
        self.tests.reverse()
        self.assertEqual(self.draw(1), first)
        self.assertNotEqual(self.draw(2), first)

    def test_a_rotation_runs_every_test_once_within_the_budget(self) -> None:
        turns = len(sample.divide(self.tests, self.timings))
        samples = [self.draw(turn) for turn in range(26, 26 + turns)]
        self.assertCountEqual([name for names in samples for name in names],
                              self.timings)
        costs = [sum(self.timings[name].cpu for name in names)
                 for names in samples]
        self.assertLessEqual(max(costs), sample.BUDGET_S)
        self.assertGreater(sum(costs), (turns - 2) * sample.BUDGET_S)

    def test_exactly_the_eligible_tests_are_drawn(self) -> None:
        eligible = set(self.timings)
        self.tests += [
            shell_test("daily", ""),
            shell_test("download", "", "nightly", "heavy"),
            shell_test("serial", "", "nightly", RUN_SERIAL=True),
            shell_test("campaign", "", "nightly", "slow"),
            *(shell_test(name, "", "nightly")
              for name in ("slow", "costly", "unmeasured"))]
        self.timings.update(
            dict.fromkeys(("daily", "download", "serial"), Timing(1, 1)),
            slow=Timing(600, 1), costly=Timing(100, 200))
        self.assertEqual(set().union(*map(self.draw, range(100))), eligible)
        self.assertEqual([test.name for test in self.tests
                          if "unmeasured" in test.labels], ["unmeasured"])
        self.assertRegex(sample.describe(self.tests, self.timings, 1),
                         r"of the 59 nightly .*\n"
                         r".*: 1 heavy, 1 serial, 3 too slow, 1 unmeasured")

    def test_only_a_test_that_could_be_sampled_needs_a_time(self) -> None:
        self.tests += [shell_test("daily", ""),
                       shell_test("download", "", "nightly", "heavy"),
                       shell_test("new", "", "nightly")]
        self.assertEqual(sample.find_unmeasured(self.tests, self.timings),
                         ["new"])

    def test_every_nightly_test_has_a_time(self) -> None:
        self.assertEqual(
            sample.find_unmeasured(catalog.load("test"),
                                   schedule.read_timings()),
            [], "measure these with tests/run --record NAME")

    def test_ci_runs_the_sample_and_shorter_modes_do_not(self) -> None:
        for mode, names in (("all", self.draw(1)), ("sample", self.draw(1)),
                            ("long", set()), ("default", set())):
            self.assertEqual({test.name for test in self.tests
                              if catalog.in_mode(test, mode)}, names)

    def test_a_fuzzer_gets_a_repeatable_seed(self) -> None:
        def environment(seed: str) -> list[str]:
            test = shell_test("fuzz-jwt", "", "fuzz")
            sample.apply_seed([test], seed)
            return test.properties["ENVIRONMENT"]

        self.assertEqual(environment("1"), environment("1"))
        self.assertNotEqual(environment("1"), environment("2"))


class ChangedTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tests = catalog.load("test")

    def affected(self, *files):
        return {test.name for test in changed.affected(self.tests, files)}

    def test_a_module_selects_its_own_tests_and_its_users(self):
        names = self.affected("lib/schedule/outlier.c")
        self.assertLessEqual({"schedule-outlier", "router-forward",
                              "process-router-forward", "lint-style"}, names)
        self.assertFalse(names & {"segment-stress", "process-cluster-tls"})

    def test_a_public_header_selects_everything(self):
        self.assertEqual(len(self.affected("include/drover/segment.h")),
                         len(self.tests))

    def test_a_script_selects_itself_and_no_other_script(self):
        names = self.affected("tests/process/cluster/join.sh")
        self.assertEqual({name for name in names if "process-" in name},
                         {"process-join"})

    def test_a_deleted_folder_is_no_error(self):
        self.assertIn("lint-tree", self.affected("gone/away/file.c"))

    def test_every_pattern_of_the_table_matches_a_test(self):
        for row in changed.read_rows():
            for pattern in row[1:]:
                self.assertTrue(
                    any(changed.matches(test, pattern) for test in self.tests),
                    f"tests/modules: no test matches {pattern}")

    def test_every_test_package_names_its_tests(self) -> None:
        table = (catalog.SOURCE / "tools" / "packages").read_text()
        for row in re.findall(r"^test\t.*", table, re.MULTILINE):
            self.assertIn("for:", row)
            # The fuzzers are in another build.
            for pattern in set(re.findall(r"for:(\S+)", row)) - {"fuzz"}:
                self.assertTrue(
                    any(changed.matches(test, pattern) for test in self.tests),
                    f"tools/packages: no test matches {pattern}")

    def test_any_change_to_the_product_rebuilds_the_tarball(self) -> None:
        tarball, = (test for test in self.tests if test.name == "bare-tarball")
        folders = re.findall(r"subdirectory\((\w+)",
                             (catalog.SOURCE / "CMakeLists.txt").read_text())
        for path in {*folders, "CMakeLists.txt", "include"} - {"tests"}:
            self.assertIn(f"-c{path}", tarball.command)

    def test_every_product_module_has_a_row(self):
        rows = changed.read_rows()[:-1]
        for top in ("daemon", "console"):
            for name in os.listdir(catalog.SOURCE / top):
                file = f"{top}/{name}/file.c"
                self.assertTrue(any(fnmatch(file, row[0]) for row in rows),
                                f"tests/modules: no row for {top}/{name}")


if __name__ == "__main__":
    unittest.main()
