-- Reads of the lanes with keys, by their group: the part before the second slash. "0" follows "/", so a group's lanes
-- are one range of the index. `shards` is null for all shards.

-- The first `most` groups behind `after_group`, which is empty for the first.
create function store_lane_groups(after_group text, most int4) returns json
language plpgsql stable as $$
declare
  groups text[] := '{}';
  from_lane text := case when after_group = '' then '' else after_group || '0' end;
begin
  while cardinality(groups) < most loop
    after_group := (
      select substring(lane from '^[^/]*/[^/]*') from actor
      where keyed and lane >= from_lane and wake is not null order by lane limit 1
    );
    exit when after_group is null;
    groups := groups || after_group;
    from_lane := after_group || '0';
  end loop;
  return to_json(groups);
end $$;

-- About `most` lanes of a group that have something due, and the last lane that was passed, null at the end. It reads
-- many entries at once while lanes are short, and skips the rest of a long one.
create function store_lanes_of_group(
  of_group text, after_lane text, until_ms int8, most int4, shards int4[], visits int4
) returns json
language plpgsql stable as $$
declare
  lanes text[] := '{}';
  -- As a parameter, it keeps every plan from taking the index by time.
  has_key boolean := true;
  size int4 := most + 1;
  part record;
begin
  while cardinality(lanes) < most and visits > 0 loop
    select coalesce(sum(n), 0) as entries, count(*) as seen, max(lane) as last,
      coalesce(array_agg(lane) filter (where is_due), '{}') as due
    into part from (
      select lane, count(*) as n, bool_or(wake <= until_ms and (shards is null or shard = any (shards))) as is_due from (
        select lane, wake, shard from actor
        where keyed and lane >= coalesce(after_lane || chr(1), of_group || '/') and lane < of_group || '0'
          and wake is not null
        order by lane limit size
      ) entries group by lane
    ) passed;
    if part.entries < size then return json_build_object('lanes', lanes || part.due, 'next', null); end if;
    lanes := lanes || part.due;
    after_lane := part.last;
    if after_lane <> all (part.due) then
      lanes := lanes || array(
        select after_lane from generate_series(0, 9) r, lateral (
          select from actor where keyed = has_key and lane = after_lane and rank = r and wake <= until_ms
          order by wake limit 1
        ) due limit 1
      );
    end if;
    visits := visits - size - 16;
    size := case when 16 * part.seen > size then least(2 * size, most + 1) else greatest(16, part.seen) end;
  end loop;
  return json_build_object('lanes', lanes, 'next', after_lane);
end $$;

-- `asked`: rows of lane, the rank and time from which on, and limit. Returns rows of id, wake, rank, and the place of the
-- lane, from 0.
create function store_due_in_lanes(asked text, until_ms int8, shards int4[]) returns text
language plpgsql stable as $$
declare
  has_key boolean := true;
  front_ms int8 := (select time from current_front where lane = '' and rank = -1);
begin
  return (
    with recursive given as materialized (
      select place - 1 as place, f[1] as lane, f[2]::int2 as from_rank, f[3]::int8 as from_ms, f[4]::int4 as most
      from string_to_table(asked, e'\x1e') with ordinality l (line, place), string_to_array(line, e'\x1f') f
    ), ranks as (
      select *, (from_rank + 1)::int2 as rank, null::text as lines from given
      union all
      select r.place, r.lane, r.from_rank, r.from_ms, r.most - part.size, next.rank, part.lines
      from ranks r, lateral (
        select rank from actor where keyed and lane = r.lane and rank < r.rank and wake is not null
        order by rank desc limit 1
      ) next, lateral (
        select count(*)::int4 as size,
          string_agg(concat(id, e'\x1f', wake, e'\x1f', rank, e'\x1f', r.place), e'\x1e') collate "default" as lines
        from (
          select id, wake, rank from actor
          where keyed = has_key and lane = r.lane and rank = next.rank
            and wake between greatest(front_ms, case when next.rank = r.from_rank then r.from_ms end) and until_ms
            and (shards is null or shard = any (shards))
          order by wake, serial limit r.most
        ) due
      ) part
      where r.rank > 0 and r.most > 0
    )
    select coalesce(string_agg(lines, e'\x1e' order by rank desc), '') from ranks
  );
end $$;
