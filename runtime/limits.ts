/**
 * Limits: every bound of the system, with its unit in its name and its reason beside it.
 *
 * What happens at a bound is said where it is used; nothing grows without one (promise promise.P8: a full
 * bound answers clearly). Relations between bounds are asserted at the end.
 * @module
 */
import { invariant } from "./fault.ts";

// Store ----------------------------------------------------------------------------------------

/** Writes in one commit. 512 keeps a commit under ~15 ms, so that no write waits long for the others. */
export const BATCH_WRITES_MAX = 512;
/** Actors that one transition sets out to insert in its commit. */
export const ATOMIC_INSERTS_MAX = 100;
/** Actors that it may insert. Ordered keys add a deadline for each delayed job, and a few outbox entries. */
export const CARRIED_INSERTS_MAX = 2 * ATOMIC_INSERTS_MAX + 16;
/** Most labels of one actor. */
export const LABELS_MAX = 40;
/** Bytes of the texts of one commit, in UTF-8: large payloads make small batches. Upstash takes 10 MB a request. */
export const BATCH_BYTES_MAX = 4 * 1024 * 1024;
/** A page of a search ends with the actor that brings its heads and bodies to so many bytes. */
export const PAGE_BYTES_MAX = 4 * 1024 * 1024;
/** The reading of an actor with more characters counts towards the next collection of garbage. */
export const LARGE_ACTOR_CHARS = 512 * 1024;
/** Writes waiting for a commit. Beyond it: `overloaded`, a 503 for the client. ~1 s of full load. */
export const WRITES_PENDING_MAX = 20_000;
/** Commits handed to a near store and unanswered: one being written, one ready behind it. */
export const BATCHES_IN_FLIGHT_MAX = 2;
/**
 * Writes that justify a second commit behind one under way; fewer wait for its end. A commit costs the store about as
 * much as ten writes, so many small ones would keep it busy with overhead.
 */
export const BATCH_BEHIND_WRITES_MIN = 24;
/** How long a deferrable write waits for a commit to share, ms: longer than a short job takes at a worker. */
export const DEFERRED_WRITE_MS = 20;
/** A distant store gets a commit of any size for each such part of a round trip, ms: fewer than a near one can take. */
export const PIPELINE_STEP_MS = 2;
/** Commits of any size that are on their way at once. */
export const PIPELINE_DEPTH_MAX = 8;
/** Ids of one call of `load`. */
export const LOAD_IDS_MAX = 512;
/** Snapshots of one page of a search. */
export const FIND_LIMIT_MAX = 500;
/** Actors of one page of an adoption: as many as run on a node. */
export const ADOPTED_PAGE_MAX = 100;
/** Labels of which a search may ask for any: each has to be looked up, which takes Redis ~10 µs. */
export const FIND_ANY_MAX = 200;
/** Rows that one page of a search may visit before it hands back a cursor: ~20 ms. */
export const FIND_VISITS_MAX = 20_000;
/** Lanes or entries that a listing of lanes with keys may pass before it hands back a cursor: ~5 ms. */
export const KEYED_VISITS_MAX = 4_096;
/** Lines kept of one journal of one actor; the oldest go first. */
export const JOURNAL_LINES_MAX = 1_000;
/** Actors deleted by one run of expiry: ~10 ms of the store's time. */
export const SWEEP_ACTORS_MAX = 500;
/** How often expired actors are deleted, ms. 2,000 a second when idle; more with more writes. */
export const SWEEP_EVERY_MS = 250;

/** A call to Redis without an answer is given up after this long, ms: well within a session's life. */
export const REDIS_CALL_MS = 2_000;
/** Opening a Redis that can't be reached is given up after this long, ms: as long as a failover takes. */
export const REDIS_OPEN_MS = 5_000;
/** Calls to Redis under way at once, for a whole node: at a millisecond each, as many as are answered in time. */
export const REDIS_CALLS_MAX = 2_000;
/** A Sentinel without an answer is passed over after this long, ms: several may hang while a store is opened. */
export const REDIS_SENTINEL_MS = REDIS_OPEN_MS / 10;
/** How long a write waits for a replica's confirmation, ms: within its call's time. */
export const REDIS_REPLICATE_MS = REDIS_CALL_MS / 2;
/** The same when there is no replica and the write before got none, ms: as long as one on the same continent takes. */
export const REDIS_NO_REPLICA_MS = 100;
/** A primary is asked for its replicas so often, ms. */
export const REDIS_REPLICA_LOOK_MS = 500;
/** A replica is behind if it lacks a write of so long ago, ms: unasked, it confirms once a second. */
export const REDIS_REPLICA_LAG_MS = 2_000;
/** One that is gone or behind is awaited so long, ms: Sentinels name a replica that they promote within about a second. */
export const REDIS_REPLICA_GRACE_MS = 3_000;
/** Longest pause between attempts to reach a Redis that is unreachable, ms. */
export const REDIS_RECONNECT_MAX_MS = 500;
/** How often a client asks whether Redis has loaded its data. */
export const REDIS_LOADING_LOOK_MS = 200;
/** After this long, the next renewal of a session also asks Redis whether it keeps jobs, ms. */
export const REDIS_SETTINGS_CHECK_MS = 3_000;
/**
 * A script may take 5 ms, because Redis serves no other client meanwhile; this limit and the following keep to that.
 * Writes of a node's commit: up to ~18 µs each, where no two share a shard.
 */
export const REDIS_COMMIT_WRITES_MAX = 160;
/** Actors and chunks that one page of a search visits: ~5 µs each. */
export const REDIS_FIND_VISITS_MAX = 640;
/** Bytes of actors or journal lines after which a script stops reading, and the next goes on: ~5 ms. */
export const REDIS_READ_BYTES_MAX = 1024 * 1024;
/** Entries of the due index that one script reads of a lane: ~0.5 µs each. */
export const REDIS_ENTRIES_MAX = 4_096;
/** Entries of a lane and rank that are read all at once, and not shard by shard: ~3 µs each. */
export const REDIS_SHORT_LANE_MAX = 256;
/** Shards in which one script looks for them: ~2 µs each. */
export const REDIS_SHORT_LANE_SHARDS_MAX = 1_024;
/** Entries of lanes with keys that one script passes: ~1.5 µs each. */
export const REDIS_KEYED_VISITS_MAX = 2_048;
/** Ids that one script looks up: ~1 µs each. */
export const REDIS_IDS_MAX = 1_024;
/** Due actors of all lanes that one script hands out: ~4 µs each, on top of the places that it opens for them. */
export const REDIS_DUE_MAX = 256;
/** Places of the due index (one for each shard, lane and rank) that one script merges: ~10 µs each. */
export const REDIS_PLACES_MAX = 96;
/** Storage groups: each is asked in every search, and keeps a session for every node. */
export const REDIS_GROUPS_MAX = 64;
/** Actors that one script deletes: ~14 µs each. */
export const REDIS_SWEEP_MAX = 200;

// Sessions and shards -----------------------------------------------------------------------------

/** A node that has not renewed for this long, by the store's clock, may lose its shards. */
export const SESSION_TTL_MS = 3_000;
/** The size of a message that tests a link: more than one packet, also with jumbo frames of 9,001 bytes. */
export const LARGE_PROBE_BYTES = 9_216;
/** How often a session is renewed: four chances within its life. */
export const SESSION_RENEW_MS = 750;
/** A session that is about to lapse is checked this long after, ms: timers may fire this early. */
export const LAPSE_LOOK_MS = 5;
/** A node's lease ends this long before the session would by the store's clock, ms. */
export const SESSION_MARGIN_MS = 500;

/** A node's clock is wrong when it is further from the store's, ms: a hundred times what NTP leaves. */
export const CLOCK_SKEW_MS_MAX = 5_000;
/** How long a node that couldn't join leaves the store to members that have gone, ms: longer than their restart. */
export const REFUSAL_KEPT_MS = 120_000;
/** A new member is ready when it has its shards, or after this long, ms: a dead owner's session has lapsed by then. */
export const FIRST_SHARDS_MS = 5_000;
/** How long the set of nodes must be unchanged before a new node is given shards, ms. */
export const VIEW_STILL_MS = 1_000;
/** How long the session of a node that gossip calls alive may be seen lapsed before its shards are claimed, ms. */
export const LAPSE_GRACE_MS = SESSION_TTL_MS;
/** Attempts sent to a node are added to its reported load for this long, ms: the period of its reports and their way. */
export const LOAD_KNOWN_MS = 1_500;
/** A node that refused an attempt because it was full is given no other for this long, ms. */
export const PEER_FULL_MS = 500;
/** Wake-ups of new actors sent to their owner in one message; more go in several. */
export const REMOTE_WAKEUPS_MAX = 512;
/** Shards claimed in one call by a node with peers: a takeover begins to work before it is complete. */
export const CLAIM_SHARDS_MAX = 32;
/** Shards released at a time: their actors pause while they move, the others go on. */
export const HANDOVER_SHARDS_MAX = 16;
/** How long actors of shards that move may take to finish, ms; then they are dropped as when a shard is lost. */
export const HANDOVER_FLUSH_MS = 1_000;
/** How long a release waits for writes under way, ms: longer than any driver waits for its store. */
export const HANDOVER_QUIET_MS = 5_000;
/** How long the shards of a slow node wait for its last writes, ms. */
export const SLOW_STOP_MS = 500;
/** How long a released shard is reserved for its next owner, ms: two renewals, in case the notice was lost, and some. */
export const RESERVATION_MS = 2_000;
/** Points of one node on the ring: a weight above 64 counts as 64. */
export const RING_POINTS_MAX = 4_096;

// Actors ----------------------------------------------------------------------------------------

/** User messages waiting in one mailbox. Beyond it: `busy`. */
export const MAILBOX_USER_MAX = 256;
/** System messages waiting in one mailbox: reports of its own attempts, never users' requests. */
export const MAILBOX_SYSTEM_MAX = 1_024;
/** Actors in memory. Beyond it no new one is activated: `busy`. ~1 KiB each without payload. */
export const ACTORS_ACTIVE_MAX = 50_000;
/** Dead letters kept for inspection; the oldest go first, the count goes on. */
export const DEAD_LETTERS_KEPT_MAX = 1_000;
/** Restarts of one actor within {@link RESTARTS_WINDOW_MS} before its supervisor stops it. */
export const RESTARTS_MAX = 5;
/** The span in which restarts are counted, ms. */
export const RESTARTS_WINDOW_MS = 60_000;
/** How long an actor that was stopped for its crashes stays stopped, ms: as long as restarts are counted. */
export const QUARANTINE_MS = RESTARTS_WINDOW_MS;
/** Stopped actors remembered; the oldest may be tried again earlier. */
export const QUARANTINED_MAX = 10_000;
/** Crashes by one message before it goes to the dead letters. */
export const MESSAGE_CRASHES_MAX = 3;
/** A rate or a schedule that has got further than this beyond the present was written by a wrong clock, ms. */
export const STORED_AHEAD_MS_MAX = 30_000;
/** How long an ask waits by default, ms. */
export const ASK_DEADLINE_MS = 5_000;

// Wake-ups --------------------------------------------------------------------------------------

/** How far ahead due actors are held in memory, ms. */
export const WINDOW_AHEAD_MS = 60_000;
/** Not yet due actors held in memory: ~10 MB. Beyond it the window looks less far ahead. */
export const WINDOW_FUTURE_MAX = 50_000;
/** Due actors held in memory per lane; the others stay in the store's index until there is room. */
export const WINDOW_LANE_READY_MAX = 4_096;
/** Due actors held in memory per queue with keys, however many keys: ~8 MB; each lane holds its share. */
export const WINDOW_QUEUE_READY_MAX = 32_768;
/** Lanes with keys held in memory: ~40 MB. Further keys come from the store in rounds. */
export const WINDOW_LANES_MAX = 32_768;
/** Keys at their limits that are remembered by name when others need their room: ~60 MB. Further ones are found late. */
export const WINDOW_PARKED_MAX = 262_144;
/** Lanes without keys that are read at once, and groups that are listed; the others wait. */
export const LANE_READS_MAX = 16;
/** Lanes with keys that one call lists or reads: a few ms of the store's time. */
export const LANES_PAGE_MAX = 256;
/** Such reads at once: one in the store, one on its way. */
export const KEYED_READS_MAX = 2;
/** Lanes with keys that a rescan compares with the store, and blocked keys that it tries. */
export const RESCAN_KEYS_MAX = 64;
/** A rescan also checks all lanes with keys for actors that became due within this time, ms: more than two rescans. */
export const WINDOW_RECENT_MS = 2_500;
/** How many actors that are being woken a read of one of many lanes may skip. */
export const LANE_AWAKE_MAX = 256;
/**
 * For a lane of large actors: the entries that are held, those of a glance, and the actors that a read may skip.
 * MongoDB reads a whole actor for each entry.
 */
export const LARGE_LANE_READY_MAX = 32;
export const LARGE_LANE_GLANCE_MAX = 2;
export const LARGE_LANE_AWAKE_MAX = 16;
/** How often the store is asked for due actors that no wake-up announced, ms. */
export const WINDOW_RESCAN_MS = 1_000;
/** Starts are committed this long ahead of their due time, ms: somewhat more than a commit's usual latency. */
export const ARM_AHEAD_MS = 40;
/** Due actors of one read of a lane, or of the time ahead. */
export const WINDOW_READ_MAX = WINDOW_LANE_READY_MAX;
/** How often actors that are due without room are told so, ms, and how many at a time. */
export const OVERDUE_EVERY_MS = 250;
export const OVERDUE_BATCH_MAX = 250;
/** Of these, the actors of large lanes: each is read for it. */
export const OVERDUE_LARGE_MAX = 8;
/** An actor is overdue when it has waited for room this long, ms. */
export const OVERDUE_AFTER_MS = 500;
/** Snapshots of just inserted, soon due actors kept to spare their load; characters in all. */
export const FRESH_CHARS_MAX = 16 * 1024 * 1024;
/** Characters of idle actors whose state is kept: some forty flows of 2,000 small jobs. Others are read again. */
export const IDLE_CHARS_MAX = 8 * 1024 * 1024;

// Limiters --------------------------------------------------------------------------------------

/** Limiters that a queue's keys are spread over: enough to share their work, few enough to gather many keys' claims. */
export const LIMITER_PARTS_MAX = 32;
/** Each commit of a limiter writes all keys that it knows: with more, ~100 kB, the log says that this slows starts. */
export const LIMITER_KEYS_FAST_MAX = 1_024;
/** A permit that cannot be divided among nodes moves on after this long, ms: the time of many claims. */
export const PERMIT_SLICE_MS = 250;
/** A silent holder without a session loses its permits after this long, ms: a new session is seen earlier. */
export const HOLDER_QUIET_MS = 2_000;
/** A holder that sent nothing for this long is asked what it holds when others want it, ms. */
export const HOLDER_SILENT_MS = 15_000;
/** A node's request for permits counts for this long, ms: it repeats what it still wants. */
export const WANT_KEPT_MS = 5_000;
/**
 * Starts of a rate that may come at once after a pause: this many; or, if that is more, what is due in so many ms, or
 * in a fifth of the span. As much is made up for after a stall.
 */
export const RATE_BURST_MIN = 10;
export const RATE_BURST_MS = 500;
/** A rate's span is remembered in so many parts: 0.5 % of it each. */
export const RATE_QUANTA_MAX = 200;
/**
 * Starts are granted this long ahead, ms, and claimed when less than half of it is left: a late start is lost to the
 * rate, and on a busy machine claims take their time.
 */
export const RATE_AHEAD_MS = 1_000;
/** The same for a node that claims a single start when it has a slot, ms. */
export const RATE_LEAD_MS = 100;
/** What one claim is granted lasts for this long, ms, shared among the nodes that claim. */
export const RATE_PORTION_MS = 500;
/** A start that was granted can be used for this long, ms. */
export const RATE_START_KEPT_MS = 1_000;
/** How often a node checks whether it has permits that it does not need, ms. */
export const PERMIT_REVIEW_MS = 100;
/** A permit not used for this long is returned, ms; or as soon as another node wants it. */
export const PERMIT_IDLE_MS = 2_000;
export const PERMIT_IDLE_WANTED_MS = 150;
/** A permit or start that a job has waited for is used within this time if there is a free slot, ms. */
export const PERMIT_UNUSED_MS = 60;
/** Starts that no job waited for in this long are returned, ms. */
export const RATE_IDLE_MS = 200;
/** A node wants permits that some job was refused within this time, ms. */
export const PERMIT_DEMAND_MS = 1_500;
/** How often a node claims permits again after it got none, ms; it is notified when some become free. */
export const PERMIT_POLL_MS = 1_000;
/** How often a node that has permits confirms them, ms: well before it is asked. */
export const PERMIT_RENEW_MS = 10_000;
/** A node whose lease was invalid for this long claims its permits again, ms: less than others wait for it. */
export const PERMIT_TRUST_MS = 2_000;
/** Limits of one claim; more wait for the next. */
export const CLAIM_GATES_MAX = 256;
/** How often a limiter that has not answered a claim is asked whether it has lost it, ms. */
export const CLAIM_PROBE_MS = 2_000;
/** A store whose commits take this long is slow, ms: a claim then outlasts `PERMIT_UNUSED_MS`. */
export const SLOW_COMMIT_MS = 25;
/** A shorter lag doesn't lower rates, ms: a store that is merely busy has it, too. */
export const RATE_LAG_MS_MIN = 300;
/** The most that a slow store adds to the times above, ms: with slower commits, nodes lose their sessions. */
export const LAG_MS_MAX = 10_000;
/** A claim without an answer is given up after this long, ms. */
export const CLAIM_DEADLINE_MS = LAG_MS_MAX + CLAIM_PROBE_MS;
/** A job keeps its slot for this long while its permit is claimed, ms: a limiter that takes longer is probably moving. */
export const CLAIM_WAIT_MS = 250;
/** A node with permits or requests of so many keys adds no request that would have to wait for a slow limiter. */
export const PERMIT_GATES_MAX = 8_192;

// Membership ------------------------------------------------------------------------------------

/** One other node is probed each time, ms. Three nodes find a dead one within two rounds and this. */
export const PROBE_EVERY_MS = 500;
/** A probe without an answer for this long asks others to try, ms: a LAN's round trip a hundred times over. */
export const PROBE_TIMEOUT_MS = 250;
/** A helper reports after this long that it got no answer either, ms: in time for the probe. */
export const NACK_AFTER_MS = 200;
/** Helpers of one probe. */
export const PROBE_HELPERS_MAX = 3;
/** Probes that a node makes for others at a time; beyond it their requests are dropped. */
export const PROBE_RELAYS_MAX = 512;
/** A suspect has at least this long to refute, ms: a pause of 1.5 s and the way back. */
export const SUSPICION_MIN_MS = 2_000;
/** A suspicion that no other node confirms lasts up to so many times longer. */
export const SUSPICION_FACTOR_MAX = 6;
/** Independent confirmations that bring a suspicion down to its shortest. */
export const SUSPICION_CONFIRMATIONS_MAX = 2;
/** The worst value of a node's local health; its probes are slower by up to 1 + this. */
export const LOCAL_HEALTH_MAX = 8;
/** How often a node asks a suspect itself, out of turn, within the shortest suspicion. */
export const SUSPECT_ASKS_MAX = 3;
/** Failed probes in a row that application traffic can excuse: a node that sends but never answers is found. */
export const HEARD_EXCUSES_MAX = 3;
/** A timer that fires later than this means that the node itself was suspended, ms. */
export const STALL_MIN_MS = 200;

/** How often updates are gossiped, ms, while there are any. */
export const GOSSIP_EVERY_MS = 200;
/** A new update of a member is gossiped this soon, ms: it crosses a hundred nodes in under half a second. */
export const GOSSIP_SOON_MS = 50;
/** Nodes that one round sends to. */
export const GOSSIP_FANOUT_MAX = 3;
/** Updates of members in one message. */
export const PIGGYBACK_UPDATES_MAX = 16;
/** The same in characters of JSON: a few packets. */
export const PIGGYBACK_CHARS_MAX = 12_288;
/** Loads in one message, each ~60 characters. */
export const PIGGYBACK_LOADS_MAX = 8;
/** How often a change of a node's own load is gossiped, ms. */
export const LOAD_EVERY_MS = 1_000;
/** How often the whole view is exchanged with a random node, ms: it repairs what gossip lost. */
export const SYNC_EVERY_MS = 30_000;
/** The first pause between them, ms, doubled each time: a node that started with many others misses some at first. */
export const SYNC_FIRST_MS = 1_000;
/** Members in one message of such an exchange: below 100 KB. */
export const SYNC_MEMBERS_MAX = 64;
/** How often a dead member is contacted, ms: so both sides notice that a partition healed. */
export const RECONNECT_EVERY_MS = 10_000;
/** Members known, dead ones included. Beyond it the oldest dead one is forgotten, or the new one is refused. */
export const MEMBERS_MAX = 1_024;
/** How long dead and departed members are remembered, ms: old updates must not bring them back. */
export const DEAD_KEPT_MS = 600_000;
/** Between a node's intent to leave and its leaving, ms: a crash in between still counts as leaving. */
export const LEAVE_INTENT_MS = 100;
/** How long a node that left goes on to announce it, ms. */
export const LEAVE_LINGER_MS = 800;

/** First and longest pause between attempts to join, ms. */
export const JOIN_RETRY_MIN_MS = 200;
export const JOIN_RETRY_MAX_MS = 5_000;
/** How often a node that has joined checks whether a seed is missing from its view, ms. */
export const SEEDS_RECHECK_MS = 15_000;
/** Addresses that all seeds together may resolve to. */
export const SEED_ADDRESSES_MAX = 256;
/** Characters of an address `host:port`: a DNS name of 253 and a port. */
export const ADDRESS_CHARS_MAX = 262;
/** Characters of a node's name, an instance id, a role and a version in others' messages. */
export const NODE_WORD_MAX = 128;
/** Roles of one node. */
export const ROLES_MAX = 16;

// Transport ---------------------------------------------------------------------------------------

/**
 * One packed body. Beyond it nothing is sent. The largest is a stored job of a flow: 2 MiB each of payload, parents'
 * results and result, and escaping can double the last two. A step with its submissions is smaller.
 */
export const TRANSPORT_BODY_BYTES_MAX = 12 * 1024 * 1024;
/** A batch of envelopes is closed at this size: large enough for few system calls, short enough to share a connection. */
export const TRANSPORT_BATCH_BYTES = 64 * 1024;
/** One message on the wire: a header and the largest body, or a batch. Larger ones end the connection. */
export const TRANSPORT_MESSAGE_BYTES_MAX = TRANSPORT_BODY_BYTES_MAX + 4 * 1024;
/** Envelopes of one message: more than fit into a batch without bodies. */
export const TRANSPORT_ENVELOPES_MAX = 8_192;
/** Characters of a channel's name. */
export const TRANSPORT_CHANNEL_CHARS_MAX = 64;
/** Characters of a node's name, an instance id, an address, a traceparent. */
export const TRANSPORT_TEXT_CHARS_MAX = 200;
/** Waiting for one peer, in bytes and in envelopes. Beyond it: false, `overloaded`. Four of the largest bodies. */
export const TRANSPORT_QUEUE_BYTES_MAX = 4 * TRANSPORT_MESSAGE_BYTES_MAX;
export const TRANSPORT_QUEUE_ENVELOPES_MAX = 32_768;
/** What a peer did not take for this long is dropped, ms: its sender has given up by then. */
export const TRANSPORT_HELD_MS = 5_000;
/** Asks without an answer, of all peers. Beyond it: `overloaded`. */
export const TRANSPORT_ASKS_PENDING_MAX = 65_536;
/** Asks of others being handled. Beyond it they are answered `overloaded`. */
export const TRANSPORT_ASKS_HANDLED_MAX = 32_768;
/** Deadlines are checked in steps of this length, ms; an ask ends this late at most. */
export const TRANSPORT_DEADLINE_STEP_MS = 5;
/** Longest deadline, ms; longer ones are cut. */
export const TRANSPORT_DEADLINE_MS_MAX = 600_000;
/** Connections to peers, and connections of others that can be answered. The longest idle one is closed first. */
export const TRANSPORT_LINKS_MAX = 2_048;
/** An idle connection is closed after this long, ms. */
export const TRANSPORT_IDLE_MS = 60_000;
/** How often connections are checked for what is too old, ms. */
export const TRANSPORT_SWEEP_MS = 1_000;
/** Messages taken from one socket in one turn of the event loop: as many full batches are ~5 ms of work. */
export const TRANSPORT_TURN_MESSAGES_MAX = 8;
/** A node's name is pinned to the key that last used it for this long, ms. */
export const TRANSPORT_KEY_HELD_MS = 60_000;
/** Names whose keys are remembered; the oldest go first. */
export const TRANSPORT_KEYS_HELD_MAX = 4_096;

// Faults ----------------------------------------------------------------------------------------

/** Pause before a failed store is asked again for work under way, ms. */
export const STORE_RETRY_MIN_MS = 50;
/** The same for what is not urgent: adoption, a store that cannot be opened. */
export const STORE_RETRY_MAX_MS = 1_000;
/** A failed write makes the node unready for up to this long, ms: longer than load balancers take between two checks. */
export const WRITE_FAULT_SHOWN_MS = 5_000;

invariant(SESSION_RENEW_MS * 3 < SESSION_TTL_MS, "a session must survive two lost renewals");
invariant(
  SESSION_MARGIN_MS < SESSION_TTL_MS - 2 * SESSION_RENEW_MS,
  "trust must outlast a slow renewal",
);
invariant(
  WRITES_PENDING_MAX >= 2 * BATCH_WRITES_MAX,
  "a full batch must be able to wait behind another",
);
invariant(REDIS_CALL_MS < HANDOVER_QUIET_MS, "a write must have ended before nobody waits for it");
invariant(2 * SESSION_RENEW_MS < RESERVATION_MS, "an heir whom nobody told must come in time");
invariant(2 * WINDOW_RESCAN_MS < WINDOW_RECENT_MS, "what a rescan misses the next one must find");
invariant(ARM_AHEAD_MS < WINDOW_RESCAN_MS, "arming looks ahead less far than the rescan");
invariant(
  PERMIT_TRUST_MS < SESSION_TTL_MS && HOLDER_QUIET_MS < SESSION_TTL_MS,
  "who loses its permits must have stopped using them",
);
invariant(
  PERMIT_REVIEW_MS < PERMIT_DEMAND_MS && PERMIT_POLL_MS * 2 < WANT_KEPT_MS &&
    PERMIT_RENEW_MS < HOLDER_SILENT_MS,
  "what a node says must count until it says it again",
);
invariant(
  RATE_AHEAD_MS + LAG_MS_MAX + CLOCK_SKEW_MS_MAX < STORED_AHEAD_MS_MAX,
  "starts that are granted ahead must not look like those of a wrong clock",
);
invariant(NACK_AFTER_MS < PROBE_TIMEOUT_MS, "a helper's answer must come within the probe");
invariant(
  2 * PROBE_TIMEOUT_MS <= PROBE_EVERY_MS,
  "helpers must have as long as the direct probe had",
);
invariant(
  // Two others: each is probed every second period; then the probe itself; then the suspicion.
  3 * PROBE_EVERY_MS + SUSPICION_MIN_MS <= 4_000,
  "three nodes must find a crash within 4 s",
);
invariant(
  3 * PROBE_EVERY_MS + SUSPICION_MIN_MS >= SESSION_TTL_MS,
  "when a node is found dead in the worst case its session has lapsed, so its shards can be taken at once",
);
invariant(
  SUSPICION_MIN_MS >= 2 * PROBE_EVERY_MS + 3 * GOSSIP_EVERY_MS,
  "a suspect must have the time to hear of it and to be heard",
);
invariant(
  SUSPICION_MIN_MS / (SUSPECT_ASKS_MAX + 1) > PROBE_TIMEOUT_MS,
  "a suspect that is asked must have the time to answer before it is asked again",
);
invariant(SYNC_FIRST_MS < SYNC_EVERY_MS, "exchanges of views become rarer");
invariant(LEAVE_INTENT_MS + LEAVE_LINGER_MS < 1_000, "a leave must be through within a second");
invariant(DEAD_KEPT_MS > 10 * SYNC_EVERY_MS, "the dead must be remembered longer than news lives");
invariant(SYNC_MEMBERS_MAX >= PIGGYBACK_UPDATES_MAX, "one bound decodes both");

invariant(
  TRANSPORT_BATCH_BYTES < TRANSPORT_MESSAGE_BYTES_MAX &&
    TRANSPORT_BODY_BYTES_MAX < TRANSPORT_MESSAGE_BYTES_MAX,
  "a message holds a batch, and the largest body with its header",
);
invariant(TRANSPORT_HELD_MS < TRANSPORT_IDLE_MS, "what is held is older than no idle link");

/** Answers to workers whose loss shows that only small ones pass. Each costs a worker some seconds. */
export const LOST_ANSWERS_MIN = 2;
