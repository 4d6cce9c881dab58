/* A part of generate.c: the entries about the weights of embedding models. */
static void
make_embedding(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	entry_add_text(entry, ARGUMENT_DEVICE, name_of(log, texts, 0, "m", 2));
	entry_add_text(entry, ARGUMENT_HASH, name_of(log, texts, 1, "w", 3));
	if (entry->kind == ENTRY_MODEL_ACCEPT)
		entry_add_target(entry, "n1/ollama");
	else
		entry_add_number(entry, ARGUMENT_ID,
		    (int64_t)random_below(&log->random, 3));
}
