-- Adds the rows that every store has, if it is new or comes from a dump without data. The driver has set
-- `orrery.shards`.
do $$
begin
  if exists (select from store_parameter) then return; end if;
  if exists (select from pg_subscription_rel where srrelid = 'store_parameter'::regclass) then
    raise 'a subscription has yet to fill the schema %; wait until it has caught up, and then drop it', current_schema()
      using errcode = 'invalid_object_definition';
  end if;
  if exists (select from actor) then
    raise 'the schema % has jobs, but its table store_parameter is empty; restore all of its tables', current_schema()
      using errcode = 'invalid_object_definition';
  end if;
  insert into store_parameter select required, current_setting('orrery.shards')::int4 from store_format;
  insert into fence (shard) select generate_series(0, current_setting('orrery.shards')::int4 - 1);
  insert into fold (next_xid, open_xids) select '0', '{}' where not exists (select from fold);
end $$;
