/*
 * Test the reading of a server's log and options, and the GPU's part in a
 * diagnosis.  The lines have the formats of the servers' source code.
 */
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "effector/examine/examine_gpu.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define OLLAMA		DROVER_BACKEND_KIND_OLLAMA
#define LLAMA		DROVER_BACKEND_KIND_LLAMA_SERVER
#define VLLM		DROVER_BACKEND_KIND_VLLM
#define HAS(text, part)	expect(text, part, true, __LINE__)
#define LACKS(text, part) expect(text, part, false, __LINE__)

#define INFO(rest)	"time=2026-01-01T00:00:00Z level=INFO source=a.go:1 " \
	"msg=" rest "\n"
#define RUN		INFO("\"server config\" env=\"map[]\"")
#define ON_CPU		INFO("\"inference compute\" id=cpu library=cpu")
#define ON_CUDA		INFO("\"inference compute\" id=GPU-a library=CUDA")
#define LOAD(blob, layers)						\
	INFO("\"starting runner\" cmd=\"runner --model /sha256-" blob "\"") \
	INFO("\"loading model\" \"model layers\"=33 requested=" layers)
#define LOADED		INFO("\"llama runner started in 1.00 seconds\"") \
	"[GIN] 2026/01/01 - 00:00:01 | 200 | 1s | ::1 | POST \"/api/chat\"\n"
#define CUDA(reason)	"ggml_cuda_init: failed to initialize CUDA: " reason \
	"\n"
#define BUFFER(name, mib) "load_tensors: " name " model buffer size = " mib \
	" MiB\n"
#define LISTENS		"main: server is listening on http://127.0.0.1:8080\n"

static struct examination exam;
static const struct gpu_setup *const setup = &exam.setup;
static struct diagnosis result;

static void
expect(const char *text, const char *part, bool is_wanted, unsigned int line)
{
	if ((strstr(text, part) != NULL) == is_wanted)
		return;
	fprintf(stderr, "line %u: \"%s\" in \"%s\"\n", line, part, text);
	CU_FAIL("unexpected text");
}

static void
begin(enum drover_backend_kind kind)
{
	exam = (struct examination){
		.backend = owner_make_backend("one", "http://127.0.0.1:1"),
		.symptoms = { .class = FAULT_BACKEND_CRASH, .kind = kind,
			.error = "", .gpu = { .vendors = GPU_VENDOR_NVIDIA,
			.wants_setup = true, .model_hint = "" } },
		.owner = { .kind = DROVER_REPAIR_UNIT, .name = "s.service" },
		.subject = "s.service" };
}

/* Survey a log file, in which "polls" successful requests follow the head. */
static void
setup_file(const char *head, size_t polls, const char *tail)
{
	FILE *file = tmpfile();

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	(void)fputs(head, file);
	while (polls-- > 0)
		(void)fputs("[GIN] 2026/01/01 - 00:00:01 | 200 | 20us | ::1 | "
		    "GET      \"/api/ps\"\n", file);
	(void)fputs(tail, file);
	(void)fflush(file);
	exam.setup = (struct gpu_setup){ 0 };
	exam.log_is_from_file = true;
	exam.evidence.log_file = fileno(file);
	gpu_log_setup(&exam);
	(void)fclose(file);
}

static void
setup_log(const char *text)
{
	setup_file(text, 0, "");
}

static void
start_is_found_far_back(void)
{
	begin(OLLAMA);
	exam.symptoms.gpu.vendors = GPU_VENDOR_OTHER;
	setup_file(RUN ON_CUDA RUN INFO("\"dropping integrated GPU; to "
	    "enable, set OLLAMA_IGPU_ENABLE=1\"") ON_CPU, 100000,
	    LOAD("aa", "-1") LOADED);
	CU_ASSERT_EQUAL(setup->presence, GPU_PRESENCE_NONE);
	CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_UNSUPPORTED);
	HAS(setup->advice, "OLLAMA_IGPU_ENABLE=1");
}

static void
error_of_load_is_quoted_with_commands(void)
{
	begin(OLLAMA);
	setup_log(RUN ON_CUDA LOAD("aa", "-1") CUDA("unknown error")
	    BUFFER("CPU_Mapped", "8566.04") LOADED);
	CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_ERROR);
	CU_ASSERT_FALSE(setup->restart_may_help);
	CU_ASSERT_EQUAL(setup->gpu_bytes, 0);
	HAS(setup->advice, "\"systemctl stop s.service\", \"rmmod nvidia_uvm "
	    "&& modprobe nvidia_uvm\" and \"systemctl start s.service\"");

	exam.owner = (struct owner){ .kind = DROVER_REPAIR_CONTAINER,
		.name = "ollama" };
	setup_log(RUN ON_CUDA LOAD("aa", "-1")
	    CUDA("no CUDA-capable device is detected") LOADED);
	CU_ASSERT_TRUE(setup->restart_may_help);
	HAS(setup->text, "\"ggml_cuda_init: failed to initialize CUDA: no "
	    "CUDA-capable device is detected\"");
	HAS(setup->advice, "restart the container");
}

static void
plan_of_llama_runner_is_no_use_of_the_gpu(void)
{
#define PLAN	INFO("\"model weights\" device=CUDA0 size=\"4.1 GiB\"")
#define RUNNER	INFO("\"starting go runner\"") CUDA("unknown error")
	static const char *const logs[] = {
		RUN ON_CUDA LOAD("aa", "-1") PLAN RUNNER LOADED,
		RUN ON_CUDA LOAD("aa", "-1") RUNNER PLAN LOADED,
	};

	for (size_t i = 0; i < ARRAY_SIZE(logs); i++) {
		begin(OLLAMA);
		setup_log(logs[i]);
		CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_ERROR);
		CU_ASSERT_EQUAL(setup->gpu_bytes, 0);
	}
}

static void
irrelevant_errors_are_ignored(void)
{
	static const char *const logs[] = {
		/* An earlier run, and an earlier load. */
		RUN CUDA("unknown error") ON_CPU RUN ON_CUDA,
		RUN ON_CUDA LOAD("aa", "-1") CUDA("unknown error") LOADED
		    LOAD("aa", "-1") LOADED,
		/* The server has gone on to use the GPU. */
		RUN INFO("\"failure during GPU discovery\"") ON_CUDA,
		RUN ON_CUDA "CUDA error: an illegal memory access\n"
		    LOAD("aa", "-1") BUFFER("CUDA0", "100") LOADED,
		RUN ON_CUDA INFO("\"failure during GPU discovery\"")
		    LOAD("aa", "-1") INFO("\"model weights\" device=CUDA0 "
		    "size=\"4.3 GiB\"") LOADED,
		RUN INFO("\"experimental Vulkan support disabled\"") ON_CPU,
		/* Another make's library, a lack of memory, and a prompt. */
		RUN "ggml_cuda_init: failed to initialize ROCm: no "
		    "ROCm-capable device is detected\n" ON_CPU,
		RUN ON_CUDA "CUDA error: out of memory\n",
		RUN ON_CUDA INFO("\"chat request\" prompt=\"CUDA error?\""),
	};

	for (size_t i = 0; i < ARRAY_SIZE(logs); i++) {
		begin(OLLAMA);
		setup_log(logs[i]);
		CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_NONE);
	}
	CU_ASSERT_PTR_NULL(known_error_match_gpu(
	    "Available KV cache memory: 9 GiB"));
}

static void
radeon_gets_its_override(void)
{
	begin(OLLAMA);
	exam.symptoms.gpu.vendors = GPU_VENDOR_OTHER;
	setup_log(RUN CUDA("CUDA driver version is insufficient")
	    INFO("\"amdgpu is not supported (supported types:[gfx900 "
	    "gfx1100])\" gpu_type=gfx1031") ON_CPU);
	CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_UNSUPPORTED);
	HAS(setup->advice, "HSA_OVERRIDE_GFX_VERSION=10.3.0");
	setup_log(RUN INFO("\"no rocblas support for gfx target\" "
	    "gfx_target=gfx1103 supported=\"map[gfx1030:true]\"") ON_CPU);
	HAS(setup->advice, "HSA_OVERRIDE_GFX_VERSION=11.0.0");
	CU_ASSERT_STRING_EQUAL(setup->known_error, "rocm_unsupported_gpu");
	CU_ASSERT_STRING_EQUAL(setup->quotation,
	    "no rocblas support for gfx target");
}

static void
num_gpu_is_read_for_the_right_model(void)
{
	static const char two[] = RUN ON_CUDA LOAD("aa", "0") LOADED
	    LOAD("bb", "-1") LOADED;

	begin(OLLAMA);
	setup_log(INFO("offload library=cuda layers.requested=12"));
	CU_ASSERT_STRING_EQUAL(setup->option, "num_gpu 12");
	setup_log(INFO("\"starting llama-server\" cmd=\"l -ngl 0 -t 1\""));
	CU_ASSERT_EQUAL(setup->request, GPU_REQUEST_CPU);
	setup_log(LOAD("aa", "33") "load_tensors: offloaded 33/33 layers to "
	    "GPU\n" LOADED);
	CU_ASSERT_EQUAL(setup->request, GPU_REQUEST_NONE);
	setup_log(LOAD("aa", "-1") "llama_context: n_seq_max     = 64\n");
	CU_ASSERT_EQUAL(setup->slots, 64);
	setup_log(two);
	CU_ASSERT_EQUAL(setup->request, GPU_REQUEST_NONE);
	exam.symptoms.gpu.model_hint = "sha256-aa";
	setup_log(two);
	CU_ASSERT_EQUAL(setup->request, GPU_REQUEST_CPU);
}

static void
llama_server_reports_layers_and_devices(void)
{
	static const char cpu_run[] = "0.00.022.634 I device_info:\n"
	    "0.00.022.640 I   - BLAS    : MKL (0 MiB, 0 MiB free)\n"
	    "0.00.022.652 I   - CPU     : Xeon (24105 MiB, 24105 MiB free)\n"
	    "0.00.022.728 I system_info: n_threads = 1\n" LISTENS;
	static const char gpu_run[] = "ggml_cuda_init: found 1 CUDA devices:\n"
	    "device_info:\n  - CUDA0   : RTX (24000 MiB, 23000 MiB free)\n"
	    BUFFER("CPU", "0.00") "load_tensors: offloaded 20/33 layers to "
	    "GPU\n" BUFFER("CPU_Mapped", "3000") BUFFER("CUDA_Host", "1")
	    BUFFER("CUDA0", "5000") LISTENS;

	begin(LLAMA);
	setup_file(cpu_run, 0, gpu_run);
	CU_ASSERT_EQUAL(setup->presence, GPU_PRESENCE_FOUND);
	CU_ASSERT(setup->gpu_layers == 20 && setup->layers == 33);
	CU_ASSERT_EQUAL(setup->gpu_bytes, INT64_C(5000) << 20);
	CU_ASSERT_EQUAL(setup->cpu_bytes, INT64_C(3001) << 20);
	setup_file(gpu_run, 0, cpu_run);
	CU_ASSERT_EQUAL(setup->presence, GPU_PRESENCE_NONE);
	CU_ASSERT_EQUAL(setup->layers, 0);
	setup_log("llama_params_fit_impl:   - CUDA0 (RTX): 49 layers ( 7 "
	    "overflowing), 22000 MiB used\n" LISTENS);
	CU_ASSERT_TRUE(setup->overflows);
}

static void
earlier_runs_and_failed_loads_are_forgotten(void)
{
	static const char failed[] = "load_tensors: offloaded 40/65 layers to "
	    "GPU\n" BUFFER("CUDA0", "20000") "cudaMalloc failed\n";

	begin(LLAMA);
	setup_file(failed, 0, "ggml_cuda_init: found 1 CUDA devices:\n"
	    "load_tensors: offloaded 33/33 layers to GPU\n" LISTENS);
	CU_ASSERT(setup->gpu_layers == 33 && setup->layers == 33);
	setup_log(LISTENS "CUDA error: an illegal memory access\n"
	    "warning: no usable GPU found\n" LISTENS);
	CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_NONE);

	begin(OLLAMA);
	setup_file(failed, 0, LOAD("aa", "-1") CUDA("unknown error")
	    INFO("\"model weights\" device=CPU size=\"4.3 GiB\"") LOADED);
	CU_ASSERT_EQUAL(setup->problem, GPU_PROBLEM_ERROR);
	CU_ASSERT_EQUAL(setup->gpu_bytes, 0);
}

static void
general_errors_are_not_about_gpu(void)
{
	CU_ASSERT_PTR_NULL(known_error_match_gpu(
	    "the server is busy or unavailable"));
	CU_ASSERT_PTR_NOT_NULL(known_error_match_gpu(
	    "CUDA-capable device(s) is/are busy or unavailable"));
}

static void
container_has_only_its_own_gpus(void)
{
	static const char words[] = "NVIDIA_VISIBLE_DEVICES=all\0"
	    "NVIDIA_VISIBLE_DEVICES=1,2,3\0CUDA_VISIBLE_DEVICES=2,0";

	for (int is_contained = 0; is_contained <= 1; is_contained++) {
		begin(OLLAMA);
		exam.symptoms.gpu.is_contained = is_contained;
		gpu_options_add_variables(&exam.setup, &exam, words,
		    sizeof(words));
		CU_ASSERT_STRING_EQUAL(setup->visible,
		    is_contained ? "3,1" : "2,0");
	}
}

/* The echo shows that the child runs.  It exits when its input is closed. */
static void
swapped_model_has_its_own_variables(void)
{
	char *arguments[] = { (char[]){ "cat" }, NULL };
	char *variables[] = { (char[]){ "CUDA_VISIBLE_DEVICES=" }, NULL };
	char byte = 0;
	int ends[2];
	pid_t child;

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0,
	    ends) == 0);
	child = fork();
	if (child == 0) {
		(void)dup2(ends[1], STDIN_FILENO);
		(void)dup2(ends[1], STDOUT_FILENO);
		(void)execve("/bin/cat", arguments, variables);
		_exit(1);
	}
	close(ends[1]);
	CU_ASSERT(write(ends[0], &byte, 1) == 1 &&
	    read(ends[0], &byte, 1) == 1);
	begin(DROVER_BACKEND_KIND_LLAMA_SWAP);
	exam.server = getpid();
	exam.processes[exam.process_count++] = child;
	gpu_options_setup(&exam);
	CU_ASSERT_EQUAL(setup->request, GPU_REQUEST_CPU);
	close(ends[0]);
	(void)waitpid(child, NULL, 0);
}

/* The quoting of a line that may be a prompt must keep each phrase whole. */
static void
every_phrase_survives_quoting(void)
{
	const struct error_pattern *pattern;
	const struct known_error *error;
	char quote[QUOTE_BYTES];

	begin(OLLAMA);
	for (size_t i = 0; (error = known_error_at(i)) != NULL; i++)
		for (pattern = error->patterns; pattern->text != NULL;
		    pattern++) {
			if (pattern->form != ERROR_FORM_PHRASE ||
			    error->sources == ERROR_IN_RESPONSE)
				continue;
			message_quote_line(quote, pattern->text, &exam);
			HAS(quote, pattern->text);
		}
	message_quote_line(quote, "libcublas.so.12: cannot open", &exam);
	HAS(quote, "libcublas.so.12: cannot open");
	message_quote_line(quote, "CUDA error: Annabel is pregnant", &exam);
	LACKS(quote, "Annabel");
	message_quote_line(quote, "level=INFO msg=\"\" text=memory", &exam);
	LACKS(quote, "memory");
}

static void
options_and_variables_are_requests(void)
{
	static const struct {
		enum drover_backend_kind kind;
		const char		*words;	/* arguments, or variables */
		enum gpu_request	 request;
		const char		*option;
	} cases[] = {
		{ LLAMA, "s -ngl 0", GPU_REQUEST_CPU, "-ngl 0" },
		{ LLAMA, "s --n-gpu-layers=20", GPU_REQUEST_LAYERS,
		    "--n-gpu-layers 20" },
		{ LLAMA, "s -ngl 0 --gpu-layers 99", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s -ngl auto", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s -ngl -1", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s -ngl", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s -ngl 99 --cpu-moe", GPU_REQUEST_TENSORS,
		    "--cpu-moe" },
		{ LLAMA, "s --n-cpu-moe 0", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s -ot exps=CPU -ot attn=CUDA0", GPU_REQUEST_TENSORS,
		    "-ot" },
		{ LLAMA, "s -ot exps=CUDA1", GPU_REQUEST_NONE, "" },
		{ LLAMA, "s --device none", GPU_REQUEST_CPU, "--device none" },
		{ VLLM, "s --cpu-offload-gb 8", GPU_REQUEST_TENSORS,
		    "--cpu-offload-gb 8" },
		{ OLLAMA, "s -ngl 5", GPU_REQUEST_LAYERS, "num_gpu 5" },
		{ OLLAMA, "s --n-gpu-layers 5", GPU_REQUEST_NONE, "" },
		{ OLLAMA, "CUDA_VISIBLE_DEVICES=", GPU_REQUEST_CPU,
		    "CUDA_VISIBLE_DEVICES=" },
		{ OLLAMA, "A=1 CUDA_VISIBLE_DEVICES=-1", GPU_REQUEST_CPU,
		    "CUDA_VISIBLE_DEVICES=-1" },
		{ OLLAMA, "CUDA_VISIBLE_DEVICES=0,1", GPU_REQUEST_NONE, "" },
		{ OLLAMA, "HIP_VISIBLE_DEVICES=-1", GPU_REQUEST_NONE, "" },
		{ OLLAMA, "OLLAMA_LLM_LIBRARY=cpu_avx2", GPU_REQUEST_CPU,
		    "OLLAMA_LLM_LIBRARY=cpu_avx2" },
		{ LLAMA, "LLAMA_ARG_N_CPU_MOE=8", GPU_REQUEST_TENSORS,
		    "LLAMA_ARG_N_CPU_MOE=8" },
	};
	struct program_line line;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin(cases[i].kind);
		str_set(line.bytes, sizeof(line.bytes), cases[i].words);
		line.length = strlen(line.bytes) + 1;
		for (size_t j = 0; j < line.length; j++)
			if (line.bytes[j] == ' ')
				line.bytes[j] = '\0';
		if (cases[i].words[0] == 's')
			gpu_options_add_arguments(&exam.setup, &exam, &line);
		else
			gpu_options_add_variables(&exam.setup, &exam,
			    line.bytes, line.length);
		CU_ASSERT_EQUAL(setup->request, cases[i].request);
		CU_ASSERT_STRING_EQUAL(setup->option, cases[i].option);
	}
}

static void
add_lines(const char *text)
{
	size_t length;

	for (; *text != '\0'; text += length + (text[length] != '\0')) {
		length = strcspn(text, "\n");
		history_add_line(&exam, 0, text, length, false);
	}
}

static void
add_traceback(const char *prefix, size_t frames, const char *exception)
{
	char line[512];

	while (frames-- > 0) {
		str_setf(line, sizeof(line), "%s  File \"/v/a.py\", line 1, in "
		    "step\n%s    raise ValueError(", prefix, prefix);
		add_lines(line);
	}
	str_setf(line, sizeof(line), "%s%s", prefix, exception);
	add_lines(line);
}

static void
conclude(void)
{
	exam.symptoms.gpu.wants_setup = false;
	message_choose(&exam);
	(void)check_failure(&exam);
	(void)check_gpu(&exam);
	clue_conclude(&exam, &result);
	history_release(&exam);
}

static void
begin_crash(enum drover_backend_kind kind)
{
	begin(kind);
	exam.symptoms.state = DROVER_BACKEND_STATE_DOWN;
	exam.has_log = true;
}

#define ENGINE		"(EngineCore pid=71) "
#define API		"(APIServer pid=70) "
#define WRAPPER		"RuntimeError: Engine core initialization failed. " \
	"See root cause above."
#define NOT_FREE	"ValueError: Free memory on device cuda:0 (3.6/24.0 " \
	"GiB) on startup is less than desired GPU memory utilization (0.92, " \
	"22.08 GiB)."

static void
first_cause_of_last_chain_is_quoted(void)
{
	begin_crash(VLLM);
	add_traceback(ENGINE, 5, "OSError: no such file");
	add_traceback(API, 20, WRAPPER);
	add_traceback(ENGINE "ERROR 01-01 00:00:00 [core.py:1] ", 8, NOT_FREE);
	add_traceback(ENGINE, 10, NOT_FREE);
	add_traceback(API, 40, WRAPPER);
	conclude();
	CU_ASSERT_EQUAL(result.cause, DIAGNOSIS_MEMORY);
	HAS(result.explanation, NOT_FREE);
	CU_ASSERT_FALSE(result.restart_is_useless);

	/* The exception that was being handled explains nothing. */
	begin_crash(VLLM);
	add_traceback("", 2, "KeyError: 'cache'");
	add_lines("During handling of the above exception, another exception "
	    "occurred:");
	add_traceback("", 2, "torch.OutOfMemoryError: CUDA out of memory.");
	conclude();
	HAS(result.explanation, "CUDA out of memory");

	/* The engine repeats its error after the API server's. */
	begin_crash(VLLM);
	add_traceback(ENGINE, 2, "torch.OutOfMemoryError: CUDA out of memory.");
	add_traceback(API, 2, WRAPPER);
	add_traceback(ENGINE, 2, "torch.OutOfMemoryError: CUDA out of memory.");
	conclude();
	HAS(result.explanation, "\"torch.OutOfMemoryError: CUDA out of");

	/* Two runs, each with one traceback. */
	begin_crash(VLLM);
	add_traceback("", 2, "ValueError: invalid dtype");
	add_traceback("", 2, "TypeError: unexpected keyword");
	conclude();
	HAS(result.explanation, "TypeError");
}

static void
holder_is_blamed_only_for_lack_of_memory(void)
{
	static const struct {
		const char	*line;
		double		 share;
		int		 gpus;
		bool		 is_blamed;
	} cases[] = {
		{ NOT_FREE, 0.1, 2, true },
		{ "E alloc: cudaMalloc failed: out of memory", 0.8, 2, true },
		{ "E alloc: cudaMalloc failed: out of memory", 0.3, 2, false },
		{ "E alloc: cudaMalloc failed: out of memory", 0.3, 1, true },
		{ "E alloc: cudaMalloc failed: out of memory", 0.1, 1, false },
		{ "E main: unknown model architecture", 0.8, 1, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin_crash(LLAMA);
		exam.symptoms.gpu.holder = "painter (pid 9) holds it";
		exam.symptoms.gpu.holder_share = cases[i].share;
		exam.symptoms.gpu.has_several = cases[i].gpus > 1;
		add_lines(cases[i].line);
		conclude();
		expect(result.explanation, "painter", cases[i].is_blamed,
		    __LINE__);
		CU_ASSERT_EQUAL(result.restart_is_useless, cases[i].is_blamed);
	}
}

static void
small_holder_does_not_clear_a_setting(void)
{
	for (int is_large = 0; is_large <= 1; is_large++) {
		begin_crash(LLAMA);
		exam.symptoms.gpu.holder = "painter (pid 9) holds it";
		exam.symptoms.gpu.holder_share = is_large ? 0.8 : 0.3;
		exam.changes[exam.change_count++] = (struct server_change){
			.topic = CHANGE_SIZE, .name = "--parallel",
			.text = "--parallel changed from 8 to 64" };
		add_lines("E alloc: cudaMalloc failed: out of memory");
		conclude();
		expect(result.summary, "painter", is_large, __LINE__);
		expect(result.summary, "--parallel", !is_large, __LINE__);
	}
}

static void
start_that_lacks_memory_is_repeated_only_after_holder(void)
{
	for (int had_holder = 0; had_holder <= 1; had_holder++) {
		begin_crash(LLAMA);
		exam.symptoms.gpu.former_holder_share = had_holder * 0.8;
		add_lines("alloc: cudaMalloc failed: out of memory\n"
		    "main: exiting due to model loading error");
		conclude();
		CU_ASSERT_EQUAL(result.restart_is_useless, !had_holder);
	}
}

static void
failed_load_is_traced_to_earlier_error(void)
{
	begin(OLLAMA);
	exam.symptoms.class = FAULT_MODEL_FAILING;
	exam.symptoms.error = "model requires more system memory (20 GiB)";
	add_lines(RUN CUDA("forward compatibility was attempted on non "
	    "supported HW") ON_CPU LOADED);
	conclude();
	CU_ASSERT_EQUAL(result.cause, DIAGNOSIS_GPU);
	HAS(result.explanation, "does not use the GPU");
	HAS(result.advice, "reboot");
}

static void
error_explains_exit_unless_server_went_on(void)
{
	for (int went_on = 0; went_on <= 1; went_on++) {
		begin_crash(LLAMA);
		exam.symptoms.gpu.vendors = GPU_VENDOR_OTHER;
		add_lines("rocBLAS error: Cannot read /r/TensileLibrary.dat "
		    "for GPU arch : gfx1032");
		for (int i = 0; i < 30; i++)
			add_lines("\"/r/TensileLibrary_lazy_gfx900.dat\"");
		add_lines(went_on ? LISTENS : "");
		conclude();
		expect(result.advice, "VERSION=10.3.0", !went_on, __LINE__);
		CU_ASSERT_EQUAL(result.restart_is_useless, !went_on);
	}
}

static void
vendor_is_that_of_the_error(void)
{
	begin_crash(LLAMA);
	add_lines("/opt/amd64/llama-server: error while loading shared "
	    "libraries: libcudart.so.12: cannot open shared object file");
	conclude();
	HAS(result.advice, "CUDA or ROCm libraries");
	CU_ASSERT_TRUE(result.restart_is_useless);

	begin_crash(LLAMA);
	exam.symptoms.gpu.vendors = GPU_VENDOR_OTHER;
	add_lines("E alloc: cudaMalloc failed: out of memory");
	conclude();
	HAS(result.explanation, "the GPU is out of memory");
}

static void
drivers_error_explains_silent_hang(void)
{
	begin(LLAMA);
	exam.symptoms.class = FAULT_BACKEND_STUCK;
	exam.symptoms.gpu.error = "gpu/0 was reset";
	conclude();
	CU_ASSERT_STRING_EQUAL(result.explanation, "gpu/0 was reset");
	CU_ASSERT_FALSE(result.restart_is_useless);
}

static void
hang_in_nccl_is_named(void)
{
	begin(VLLM);
	setup_log("vLLM is using nccl==2.27\nStarting to load model\n");
	CU_ASSERT_FALSE(setup->ends_in_nccl);

	begin_crash(VLLM);
	exam.symptoms.gpu.hangs_in_nccl = true;
	add_lines("INFO 01-01 00:00:00 [nccl.py:7] vLLM is using nccl==2.27");
	conclude();
	CU_ASSERT_TRUE(result.restart_is_useless);
	HAS(result.advice, "NCCL_P2P_DISABLE=1");
}

static void
low_clock_explains_only_slowness(void)
{
	static const enum fault_class classes[] = { FAULT_BACKEND_SLOW,
		FAULT_BACKEND_BADOUTPUT };

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		begin(OLLAMA);
		exam.symptoms.class = classes[i];
		exam.symptoms.gpu.speed = (struct diagnosis){
			.cause = DIAGNOSIS_CLOCK, .explanation = "700 MHz",
			.restart_is_useless = true };
		conclude();
		CU_ASSERT_EQUAL(result.cause == DIAGNOSIS_CLOCK, i == 0);
		CU_ASSERT_EQUAL(result.restart_is_useless, i == 0);
	}
}

static const struct suite_test tests[] = {
	{ "the start is found far back in the log", start_is_found_far_back },
	{ "the error of a load is quoted, with the commands that cure it",
	    error_of_load_is_quoted_with_commands },
	{ "the plan for a llama.cpp runner is no use of the GPU",
	    plan_of_llama_runner_is_no_use_of_the_gpu },
	{ "irrelevant errors are ignored", irrelevant_errors_are_ignored },
	{ "an unsupported Radeon gets its override", radeon_gets_its_override },
	{ "num_gpu is read for the right model",
	    num_gpu_is_read_for_the_right_model },
	{ "llama-server reports its layers and devices",
	    llama_server_reports_layers_and_devices },
	{ "earlier runs and failed loads are forgotten",
	    earlier_runs_and_failed_loads_are_forgotten },
	{ "general errors are not about the GPU",
	    general_errors_are_not_about_gpu },
	{ "a container has only its own GPUs",
	    container_has_only_its_own_gpus },
	{ "a swapped model has its own variables",
	    swapped_model_has_its_own_variables },
	{ "every phrase survives the quoting", every_phrase_survives_quoting },
	{ "options and variables are requests",
	    options_and_variables_are_requests },
	{ "the first cause of the last chain of tracebacks is quoted",
	    first_cause_of_last_chain_is_quoted },
	{ "a holder is blamed only for a lack of memory",
	    holder_is_blamed_only_for_lack_of_memory },
	{ "a small holder does not clear a changed setting",
	    small_holder_does_not_clear_a_setting },
	{ "a start that lacked memory is repeated only if a holder has gone",
	    start_that_lacks_memory_is_repeated_only_after_holder },
	{ "a failed load is traced to an earlier error",
	    failed_load_is_traced_to_earlier_error },
	{ "an error explains an exit, unless the server went on",
	    error_explains_exit_unless_server_went_on },
	{ "the driver's error explains a silent hang",
	    drivers_error_explains_silent_hang },
	{ "the error decides the vendor, whatever else its line has",
	    vendor_is_that_of_the_error },
	{ "a hang in NCCL is named", hang_in_nccl_is_named },
	{ "a low clock explains only slowness",
	    low_clock_explains_only_slowness },
};

SUITE_MAIN("effector-gpu", tests)
