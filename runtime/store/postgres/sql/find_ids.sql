-- A search for a text also looks at ids. The rest is as in find.sql.

create or replace function store_find(
  of_kind text, all_of text[], any_of text[], from_ms int8, to_ms int8, needle text, index_only boolean,
  first_serial int8, step int4, most int4, bytes_max int4, visits_max int4
) returns text
language plpgsql stable as $$
declare
  first_chunk int8 := first_serial >> 6;
  required text[] := case when all_of = '{}' and any_of is null then '{""}' else all_of end;
  listed record := chunks_to_search(of_kind, required, any_of, first_chunk, step);
  candidate record;
  wanted int8;
  a actor;
  line text;
  lines text[] := '{}';
  bytes int8 := 0;
  visits int8 := 0;
begin
  for candidate in
    select chunk, bit_or(bits) as recent_bits from (
      select unnest(listed.chunks) as chunk, 0::int8 as bits
      union all
      select chunk, bits from recent_change, string_to_array(new_labels, e'\x1d') labels
      where kind = of_kind and chunk * step >= first_chunk * step
        and (listed.last_chunk is null or chunk * step <= listed.last_chunk * step)
        and labels @> all_of and (any_of is null or labels && any_of)
    ) c group by chunk order by chunk * step
  loop
    select bit_and(coalesce(bits, 0)) | candidate.recent_bits into wanted from (
      select (select bits from posting where kind = of_kind and label = l and chunk = candidate.chunk)
      from unnest(all_of) l
      union all
      select (
        select bit_or((select bits from posting where kind = of_kind and label = l and chunk = candidate.chunk))
        from unnest(any_of) l
      ) where any_of is not null
      union all
      select (
        select bits from posting
        where kind = of_kind and label = '' and chunk = candidate.chunk and created_max >= from_ms and created_min < to_ms
      )
    ) conditions (bits);
    continue when wanted = 0;
    for a in
      select r.* from generate_series((1 - step) / 2 * 63, (1 + step) / 2 * 63, step) place,
        lateral (select * from actor where serial = candidate.chunk * 64 + place limit 1) r
      where (wanted >> place) & 1 = 1 and (candidate.chunk * 64 + place) * step >= first_serial * step
    loop
      if visits >= visits_max then return array_to_string((a.serial - step)::text || lines, e'\x1e'); end if;
      visits := visits + 1;
      continue when a.created < from_ms or a.created >= to_ms or not string_to_array(a.labels, e'\x1d') @> all_of
        or (any_of is not null and not string_to_array(a.labels, e'\x1d') && any_of);
      if needle is not null then
        visits := visits + (octet_length(a.head) + octet_length(a.body)) / 512;
        continue when strpos(lower((a.id || a.head || a.body) collate "C"), needle) = 0;
      end if;
      if cardinality(lines) = most or bytes >= bytes_max then
        return array_to_string((a.serial - step)::text || lines, e'\x1e');
      end if;
      line := actor_as_text(a, index_only);
      lines := lines || line;
      if not index_only then bytes := bytes + octet_length(a.head) + octet_length(a.body); end if;
    end loop;
  end loop;
  return array_to_string(coalesce((listed.last_chunk * 64 + (1 + step) / 2 * 63)::text, '') || lines, e'\x1e');
end $$;
