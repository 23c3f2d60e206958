-- Like store_load, but without the heads and bodies of actors that have `large_label`.
create function store_load_small(ids text, large_label text) returns text
language plpgsql stable as $$
begin
  return array_to_string(array(
    select coalesce((
      select actor_as_text(a, large_label = any (string_to_array(a.labels, e'\x1d'))) from actor a where a.id = wanted
    ), '')
    from string_to_table(ids, e'\x1e') wanted
  ), e'\x1e');
end $$;
