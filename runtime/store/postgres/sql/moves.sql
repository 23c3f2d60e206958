-- Lets the store go on after its rows were moved to another server.
--
-- Logical replication leaves all sequences behind, and new actors would get the serials of old ones. After any move, the
-- last fold names transactions of the old server, and would hide the changes of those that have lower numbers here.

create function was_moved() returns boolean
language plpgsql as $$
declare
  newest_fold fold;
  -- Read after the statement's snapshot was taken, a sequence is never behind the rows that others insert meanwhile.
  has_later_serial boolean := exists (
    select from actor where serial > (select coalesce(pg_sequence_last_value('actor_serial'), 0))
  );
begin
  select * into newest_fold from fold order by n desc limit 1;
  return has_later_serial
    or newest_fold.n > coalesce(pg_sequence_last_value('fold_n_seq'), 0)
    or newest_fold.next_xid > pg_snapshot_xmax(pg_current_snapshot());
end $$;

create function advance_sequence(name regclass, used int8) returns void
language sql as $$ select setval(name, used) where used > coalesce(pg_sequence_last_value(name), 0) $$;

-- Does nothing unless the store was moved.
create function store_catch_up() returns void
language plpgsql as $$
begin
  if was_moved() is not true then return; end if;
  -- Otherwise a second node could set back a sequence that the first one has begun to use.
  perform pg_advisory_xact_lock('fold'::regclass::oid::int4, 1);
  perform advance_sequence('inbox_n_seq', (select max(n) from inbox));
  perform advance_sequence('change_n_seq', (select max(n) from change where xid >= '0'));
  perform advance_sequence('actor_serial', (select max(serial) from actor));
  perform advance_sequence('fold_n_seq', (select max(n) from fold));
  insert into fold (next_xid, open_xids) values ('0', '{}');
end $$;

-- As in write.sql, but every commit looks for a move first: a pooler can switch servers without a node noticing.
create or replace function store_begin(shards int4[], epochs int8[], fronts text, replicated boolean) returns int8[]
language plpgsql as $$
declare
  stale int8[];
begin
  perform store_catch_up();
  if replicated and (
    current_setting('synchronous_standby_names') = '' or current_setting('synchronous_commit') in ('off', 'local')
  ) then
    raise 'store.durability is replicated, but commits do not wait for a standby: set synchronous_standby_names, and '
      'synchronous_commit to on' using errcode = 'object_not_in_prerequisite_state';
  end if;
  -- A cancelled wait for the standby is reported by a warning alone.
  if current_setting('client_min_messages') = 'error' then
    perform set_config('client_min_messages', 'warning', true);
  end if;
  if shards <> '{}' then
    stale := array(
      select case when f.epoch = c.epoch then -1 else f.epoch end
      from unnest(shards, epochs) c (shard, epoch),
        lateral (select epoch from fence where shard = c.shard for share) f
    );
  end if;
  insert into front_change (lane, rank, time)
    select split_part(line, e'\x1f', 1), split_part(line, e'\x1f', 2)::int2, split_part(line, e'\x1f', 3)::int8
    from string_to_table(fronts, e'\x1e') line;
  return stale;
end $$;
