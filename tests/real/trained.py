"""trained.py DIRECTORY

Download small trained models into DIRECTORY.  Each model gets a folder in the
format of Hugging Face, for vLLM.  The text models also get a GGUF file, for
Ollama and llama-server.  llama.cpp's own converter is not used because it
needs PyTorch, which is several gigabytes.
"""
import json
import pathlib
import sys

import gguf
import huggingface_hub
import numpy

MODELS = {
    "smol": ("HuggingFaceTB/SmolLM2-135M-Instruct",
             "12fd25f77366fa6b3b4b768ec3050bf629380bac"),
    "embed": ("sentence-transformers/all-MiniLM-L6-v2",
              "1110a243fdf4706b3f48f1d95db1a4f5529b4d41"),
    "rerank": ("cross-encoder/ms-marco-MiniLM-L6-v2",
               "233902d25c440f23af6f7d6e94d2946bac0bee0a"),
    "whisper": ("openai/whisper-tiny",
                "169d4a4341b33bc18d8881c4b69c2e104e1cc0af"),
}

# Ollama does not run the Jinja template in a GGUF file.  This template renders
# the same prompt, and leaves a final assistant message open for continuation.
MODELFILE = '''FROM ./smol.gguf
TEMPLATE """{{- if not .System }}<|im_start|>system
You are a helpful AI assistant named SmolLM, trained by Hugging Face<|im_end|>
{{ end }}
{{- range $i, $_ := .Messages }}
{{- $last := eq (len (slice $.Messages $i)) 1 }}<|im_start|>{{ .Role }}
{{ .Content }}
{{- if not (and $last (eq .Role "assistant")) }}<|im_end|>
{{ if $last }}<|im_start|>assistant
{{ end }}{{ end }}{{ end }}"""
PARAMETER stop <|im_end|>
'''


def read_json(path):
    return json.loads(path.read_bytes())


def read_tensors(folder):
    """Yield the name and the float32 values of each weight tensor."""
    with open(folder / "model.safetensors", "rb") as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
        data = memoryview(file.read())
    for name, tensor in header.items():
        if not name.endswith((".weight", ".bias")):
            continue
        raw = data[slice(*tensor["data_offsets"])]
        if tensor["dtype"] == "BF16":
            raw = numpy.frombuffer(raw, "<u2").astype("<u4") << 16
        yield name, numpy.frombuffer(raw, "<f4").reshape(tensor["shape"])


def create_writer(folder, architecture, config):
    writer = gguf.GGUFWriter(folder.with_suffix(".gguf"), architecture)
    writer.add_name(folder.name)
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])
    return writer


def add_vocabulary(writer, tokenizer, respell=str):
    ids = tokenizer["model"]["vocab"]
    special = {token["content"] for token in tokenizer["added_tokens"]}
    tokens = sorted(ids, key=ids.get)
    writer.add_token_list([token if token in special else respell(token)
                           for token in tokens])
    writer.add_token_types([gguf.TokenType.CONTROL if token in special
                            else gguf.TokenType.NORMAL for token in tokens])


def write_file(writer):
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def interleave_halves(matrix, head_size):
    """Reorder rows for GGUF, whose rotary embedding pairs adjacent rows."""
    rows = numpy.arange(len(matrix)).reshape(-1, 2, head_size // 2)
    return matrix[rows.transpose(0, 2, 1).ravel()]


def convert_llama(folder):
    config = read_json(folder / "config.json")
    tokenizer = read_json(folder / "tokenizer.json")
    head_size = config["hidden_size"] // config["num_attention_heads"]
    writer = create_writer(folder, "llama", config)
    writer.add_file_type(gguf.LlamaFileType.MOSTLY_Q8_0)
    writer.add_quantization_version(gguf.GGML_QUANT_VERSION)
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_rope_freq_base(config["rope_theta"])
    writer.add_rope_dimension_count(head_size)
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("smollm")
    add_vocabulary(writer, tokenizer)
    writer.add_token_merges(tokenizer["model"]["merges"])
    writer.add_bos_token_id(config["bos_token_id"])
    writer.add_eos_token_id(config["eos_token_id"])
    writer.add_add_bos_token(False)
    writer.add_chat_template(
        read_json(folder / "tokenizer_config.json")["chat_template"])

    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA,
                                     config["num_hidden_layers"])
    for name, values in read_tensors(folder):
        if name.endswith(("q_proj.weight", "k_proj.weight")):
            values = interleave_halves(values, head_size)
        kind = gguf.GGMLQuantizationType["Q8_0" if values.ndim > 1 else "F32"]
        writer.add_tensor(names.get_name(name, (".weight",)),
                          gguf.quantize(values, kind), raw_dtype=kind)
    write_file(writer)


def respell_word_piece(token):
    """GGUF marks the start of a word, and WordPiece its continuation."""
    return token[2:] if token.startswith("##") else "\u2581" + token


def convert_bert(folder, pooling):
    config = read_json(folder / "config.json")
    tokenizer = read_json(folder / "tokenizer.json")
    ids = tokenizer["model"]["vocab"]
    writer = create_writer(folder, "bert", config)
    writer.add_file_type(gguf.LlamaFileType.ALL_F32)
    writer.add_layer_norm_eps(config["layer_norm_eps"])
    writer.add_causal_attention(False)
    writer.add_pooling_type(pooling)
    writer.add_tokenizer_model("bert")
    writer.add_token_type_count(config["type_vocab_size"])
    add_vocabulary(writer, tokenizer, respell_word_piece)
    writer.add_bos_token_id(ids["[CLS]"])
    writer.add_eos_token_id(ids["[SEP]"])
    writer.add_sep_token_id(ids["[SEP]"])
    writer.add_unk_token_id(ids["[UNK]"])
    writer.add_pad_token_id(ids["[PAD]"])

    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.BERT,
                                     config["num_hidden_layers"])
    ranking_head = {"pooler.dense": "cls", "classifier": "cls.output"}
    for name, values in read_tensors(folder):
        layer, suffix = name.removeprefix("bert.").rsplit(".", 1)
        if layer not in ranking_head:
            writer.add_tensor(f"{names.get_name(layer)}.{suffix}", values)
        elif pooling == gguf.PoolingType.RANK:
            writer.add_tensor(f"{ranking_head[layer]}.{suffix}", values)
    write_file(writer)


def main():
    directory = pathlib.Path(sys.argv[1])
    for name, (repository, revision) in MODELS.items():
        huggingface_hub.snapshot_download(
            repository, revision=revision, local_dir=directory / name,
            allow_patterns=["*.json", "*.txt", "model.safetensors"])
    convert_llama(directory / "smol")
    convert_bert(directory / "embed", gguf.PoolingType.MEAN)
    convert_bert(directory / "rerank", gguf.PoolingType.RANK)
    (directory / "smol.Modelfile").write_text(MODELFILE)


if __name__ == "__main__":
    main()
