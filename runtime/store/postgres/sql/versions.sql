-- As in write.sql, but a row may end with the number of versions to skip (store.S2).
create or replace function store_move(stale int8[], transitions text, carried json, lines_max int4) returns json
language plpgsql as $$
declare
  refused json;
  one record;
begin
  with given as materialized (
    select string_to_array(line, e'\x1f') as f from string_to_table(transitions, e'\x1e') line
  ), moved as (
    update actor a
    set version = a.version + 1 + coalesce(f[12]::int8, 0),
      wake = nullif(f[4], '')::int8, expire = nullif(f[5], '')::int8, rank = f[6]::int2,
      keyed = f[7] = 't', lane = f[8], tally = f[9], labels = f[10], head = f[11]
    from given, lateral (select ctid, tally, labels from actor where id = f[1] limit 1) was
    where a.ctid = was.ctid and a.version = f[3]::int8 and stale[f[2]::int4] = -1
    returning a.id, a.serial, a.kind, was.tally as old_tally, a.tally, was.labels as old_labels, a.labels
  ), logged as (
    insert into change (chunk, bits, kind, old_tally, new_tally, old_labels, new_labels)
    select serial >> 6, bit_or(1::int8 << (serial & 63)::int4), kind, old_tally, tally, old_labels, labels
    from moved where old_tally <> tally or old_labels <> labels
    group by serial >> 6, kind, old_tally, tally, old_labels, labels
  )
  select case when (select count(*) from moved) < (select count(*) from given)
    then to_json(array(select f[1] collate "C" from given except select id from moved)) end
  into refused;
  -- In a statement of its own, which sees the commits that the update has waited for.
  if refused is not null then
    select json_object_agg(r, (select version from actor where id = r)) into refused
    from json_array_elements_text(refused) r;
  end if;
  if carried is null then return refused; end if;
  for one in
    select * from json_to_recordset(carried) c (id text, body text, drafts text, stream text, lines json)
    where refused -> c.id is null
  loop
    if one.body is not null then update actor set body = one.body where id = one.id; end if;
    if one.drafts is not null then perform store_insert(one.drafts); end if;
    if one.stream is not null then perform add_journal_lines(one.id, one.stream, one.lines, lines_max); end if;
  end loop;
  return refused;
end $$;
