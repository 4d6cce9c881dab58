/*
 * A spin(1) model of the segment protocol, with one writer that may die at any
 * store, one reader, and blocks that are reused.
 *
 * Spin is sequentially consistent, so the weaker ordering of real CPUs is
 * modelled explicitly.  The writer's stores between two fences happen in every
 * order, and so do the reader's loads, except where a load provides an
 * address.  A mutant that omits a fence therefore mixes the accesses on both
 * sides of it, whether or not the current CPU would.
 *
 * A version is a root block that points to leaf A (words 0 and 1) and to a
 * second root block, which points to leaf B (word 0).  Every transaction
 * replaces all four blocks and writes its version into every word.
 *
 * The values of MUTANT are:
 *
 *	0  the real protocol
 *	1  reader: takes the version from the root block, not the root word
 *	2  writer: no fence after storing the horizon
 *	3  reader: no fence before loading the horizon
 *	4  writer: stores the root without release ordering
 *	5  reader: ignores the horizon
 *	6  writer: tags replaced blocks with the previous version
 *	7  writer: queues replaced blocks before storing the root
 *	8  writer: updates the second root block in place
 */
#ifndef MUTANT
#define MUTANT	0
#endif

#define LEAVES		5
#define ROOTS		4
#define VERSIONS	4	/* the last version to publish */
#define IN_USE		255

/* The segment. */
byte root_version = 1;		/* root_version and root_unit are */
byte root_unit;			/* one word: always stored together */
byte horizon;
byte block_version[ROOTS];
byte block_a[ROOTS];
byte block_next[ROOTS];
byte block_b[ROOTS];
byte word0[LEAVES];
byte word1[LEAVES];

/* The writer's private state. */
byte version = 1;
byte last_leaf[LEAVES];		/* last version to use it, or IN_USE */
byte last_root[ROOTS];

#if MUTANT == 6
#define TAG	(version - 1)
#else
#define TAG	version
#endif

#if MUTANT == 2
#define AFTER(raised)	true
#else
#define AFTER(raised)	raised
#endif

inline take_leaf(taken, needed)
{
	atomic {
		taken = 0;
		do
		:: last_leaf[taken] != IN_USE -> break
		:: last_leaf[taken] == IN_USE -> taken++
		od;
		needed = last_leaf[taken] + 1;
		last_leaf[taken] = IN_USE
	}
}

inline take_root(taken, needed)
{
	atomic {
		taken = 0;
		do
		:: last_root[taken] != IN_USE -> break
		:: last_root[taken] == IN_USE -> taken++
		od;
		needed = last_root[taken] + 1;
		last_root[taken] = IN_USE
	}
}

inline raise(needed)
{
	if
	:: needed > horizon -> horizon = needed
	:: else
	fi
}

/*
 * The guards model the fences.  A store into a block waits until the horizon
 * has been raised for that block, and the store of the root waits for all
 * others.
 */
proctype writer()
{
	byte a, b, r, n, need_a, need_b, need_r, need_n;
	byte old_a, old_b, old_r, old_n;
	bool ha, hb, hr, hn;		/* horizon raised for the block */
	bool a0, a1, b0, rv, ra, rn, rb;	/* stored */
	bool published;

	do
	:: version < VERSIONS ->
		atomic {
			old_r = root_unit;
			old_a = block_a[old_r];
			old_n = block_next[old_r];
			old_b = block_b[old_n];
			ha = false; hb = false; hr = false; hn = false;
			a0 = false; a1 = false; b0 = false;
			rv = false; ra = false; rn = false; rb = false;
			published = false
		}
		take_leaf(a, need_a);
#if MUTANT == 7
		last_leaf[old_a] = TAG;
#endif
		take_leaf(b, need_b);
		take_root(r, need_r);
#if MUTANT == 8
		n = old_n;
#else
		take_root(n, need_n);
#endif
		do
		:: !ha -> atomic { raise(need_a); ha = true }
		:: !hb -> atomic { raise(need_b); hb = true }
		:: !hr -> atomic { raise(need_r); hr = true }
		:: !hn -> atomic { raise(need_n); hn = true }
		:: AFTER(ha) && !a0 ->
			atomic { word0[a] = version + 1; a0 = true }
		:: AFTER(ha) && !a1 ->
			atomic { word1[a] = version + 1; a1 = true }
		:: AFTER(hb) && !b0 ->
			atomic { word0[b] = version + 1; b0 = true }
		:: AFTER(hr) && !rv ->
			atomic { block_version[r] = version + 1; rv = true }
		:: AFTER(hr) && !ra -> atomic { block_a[r] = a; ra = true }
		:: AFTER(hr) && !rn -> atomic { block_next[r] = n; rn = true }
		:: AFTER(hn) && !rb -> atomic { block_b[n] = b; rb = true }
#if MUTANT == 4
		:: ha && hb && hr && hn && !published ->
#else
		:: ha && hb && hr && a0 && a1 && b0 && rv && ra && rb &&
		    hn && rn && !published ->
#endif
			atomic {
				root_version = version + 1;
				root_unit = r;
				published = true
			}
		:: published && a0 && a1 && b0 && rv && ra && rn && rb -> break
		od;
		atomic {
#if MUTANT != 7
			last_leaf[old_a] = TAG;
#endif
			last_leaf[old_b] = TAG;
			last_root[old_r] = TAG;
			last_root[old_n] = TAG;
			version++
		}
	:: version < VERSIONS -> break	/* killed between transactions */
	:: version == VERSIONS -> break
	od
}

/*
 * At any point of the writer, and so wherever it is killed, the root must
 * refer to a complete version that a reader accepts.
 */
proctype survivor()
{
	atomic {
		assert(horizon <= root_version);
		assert(block_version[root_unit] == root_version);
		assert(word0[block_a[root_unit]] == root_version);
		assert(word1[block_a[root_unit]] == root_version);
		assert(word0[block_b[block_next[root_unit]]] == root_version)
	}
}

proctype reader()
{
	byte v, r, n, a, b, x0, x1, y0, h, bv;
	bool ka, kn, kb, l0, l1, m0, lh, lv;	/* loaded */

	do
	:: true ->
		atomic { v = root_version; r = root_unit };
		atomic {
			ka = false; kb = false; lh = false; lv = false;
			l0 = false; l1 = false; m0 = false; kn = false
		}
		do
		:: !ka -> atomic { a = block_a[r]; ka = true }
		:: !kn -> atomic { n = block_next[r]; kn = true }
		:: kn && !kb -> atomic { b = block_b[n]; kb = true }
		:: ka && !l0 -> atomic { x0 = word0[a]; l0 = true }
		:: ka && !l1 -> atomic { x1 = word1[a]; l1 = true }
		:: kb && !m0 -> atomic { y0 = word0[b]; m0 = true }
#if MUTANT == 1
		:: !lv -> atomic { bv = block_version[r]; lv = true }
		:: l0 && l1 && m0 && lv && !lh ->
#elif MUTANT == 3
		:: !lh ->
#else
		:: l0 && l1 && m0 && !lh ->
#endif
			atomic { h = horizon; lh = true }
		:: l0 && l1 && m0 && lh -> break
		od;
		atomic {
#if MUTANT == 1
			/* Only require that the words come from one version. */
			assert(h > bv || (x0 == x1 && x1 == y0));
#elif MUTANT == 5
			assert(x0 == v && x1 == v && y0 == v);
#else
			assert(h > v || (x0 == v && x1 == v && y0 == v));
#endif
			/* Forget the values, which would multiply states. */
			v = 0; r = 0; n = 0; a = 0; b = 0;
			x0 = 0; x1 = 0; y0 = 0; h = 0; bv = 0
		}
	od
}

/* Start with version 1 in roots 0 and 1, and leaves 0 and 1. */
init
{
	atomic {
		block_version[0] = 1;
		block_next[0] = 1;
		block_b[1] = 1;
		word0[0] = 1;
		word1[0] = 1;
		word0[1] = 1;
		last_leaf[0] = IN_USE;
		last_leaf[1] = IN_USE;
		last_root[0] = IN_USE;
		last_root[1] = IN_USE;
		run writer();
		run survivor();
		run reader()
	}
}
