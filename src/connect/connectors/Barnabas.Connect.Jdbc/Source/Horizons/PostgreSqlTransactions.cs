using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>The transactions that were open at one moment. They are read from <c>pg_locks</c>, which needs no privilege.</summary>
/// <param name="Open">The other sessions' transactions, and the prepared ones. Empty on a standby.</param>
/// <param name="Replayed">On a standby, the oldest transaction ID of the primary that is still open and the next unused one; otherwise null.</param>
internal sealed record PostgreSqlTransactions(IReadOnlyList<PostgreSqlTransactions.Transaction> Open, (long Oldest, long Next)? Replayed)
{
    // A snapshot ends at the latest completed transaction, but age() counts from the next unused ID.
    private const string StandbyQuery = """
        select txid_snapshot_xmin(s), txid_snapshot_xmax(s) + age((txid_snapshot_xmax(s) % 4294967296)::text::xid)
        from txid_current_snapshot() s where pg_is_in_recovery()
        """;

    // A transaction holds an ID if it has locked a table that this session has read, or a sequence that can belong to one.
    // It holds a time from its start, because now() returns that time, unless its user cannot change any data.
    private const string Query = """
        with recursive
          locks as (select * from pg_locks where mode <> 'SIReadLock' and virtualtransaction not like '%/0'),
          here as (select oid from pg_database where datname = current_database()),
          tables(id) as (
            select relation from locks where pid = pg_backend_pid() and relation >= 16384
            union select inhparent from pg_inherits join tables on inhrelid = id),
          written as (
            select virtualtransaction from locks
            where mode = 'RowExclusiveLock' and database = (table here) and (
              relation in (table tables)
              or exists (select from pg_sequence where seqrelid = relation) and (
                not exists (
                  select from pg_depend
                  where classid = 'pg_class'::regclass and objid = relation and deptype in ('a', 'i') and refobjid not in (table tables))
                or exists (
                  select from pg_depend d join pg_attrdef a on d.classid = 'pg_attrdef'::regclass and a.oid = d.objid
                  where d.refclassid = 'pg_class'::regclass and d.refobjid = relation and a.adrelid in (table tables))))),
          sessions as (
            select * from pg_stat_activity where datid = (table here) and pid <> pg_backend_pid() and pid in (select pid from locks)),
          writers as (
            select id from (select distinct usesysid from sessions where $1) users(id)
            where exists (
              select from pg_roles r where pg_has_role(id, r.oid, 'member') and (
                exists (select from pg_proc p where p.prosecdef and has_function_privilege(r.oid, p.oid, 'execute'))
                or exists (
                  select from pg_class c where c.oid >= 16384 and c.relkind in ('r', 'p', 'v', 'f')
                    and (has_any_column_privilege(r.oid, c.oid, 'insert, update') or has_table_privilege(r.oid, c.oid, 'delete')))))),
          open as (
            select virtualtransaction, max(pid) as pid, max(p.gid) as gid
            from locks left join pg_prepared_xacts p on pid is null and p.transaction = transactionid
            where pid is distinct from pg_backend_pid() group by 1)
        select virtualtransaction,
          virtualtransaction in (table written) or coalesce(s.usesysid in (table writers) and s.application_name <> 'pg_dump', false),
          case when open.pid is null then format('the prepared transaction %L', gid)
            else format('the transaction %s of process %s (user %s, application %L)', virtualtransaction, open.pid, s.usename, s.application_name) end,
          case when open.pid is not null then coalesce(s.xact_start, pg_postmaster_start_time()) end
        from open left join sessions s on s.pid = open.pid
        order by 4 nulls first, 1
        """;

    /// <summary>A time before which none of the possible writers has started; null if none is known.</summary>
    public DateTime? OldestStart => Open.FirstOrDefault(transaction => transaction.MayWrite)?.Start;

    /// <summary>Reads the open transactions. The connection's current transaction must have queried the source's rows.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="hasTime">Whether the source polls by time, so that a transaction matters before its first write.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public static async Task<PostgreSqlTransactions> ReadAsync(DbConnection connection, bool hasTime, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = StandbyQuery;
        await using (var standby = await command.ExecuteReaderAsync(cancellationToken))
        {
            if (await standby.ReadAsync(cancellationToken))
                return new([], (standby.GetInt64(0), standby.GetInt64(1)));
        }

        // The planner overestimates the system views, and compiling the query would take far longer than running it.
        command.CommandText = "select set_config('jit', 'off', true) where current_setting('jit', true) = 'on'";
        await command.ExecuteNonQueryAsync(cancellationToken);
        command.CommandText = Query;
        command.Parameters.Add(new Npgsql.NpgsqlParameter { Value = hasTime });
        var open = new List<Transaction>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            open.Add(new(reader.GetString(0), reader.GetBoolean(1), reader.GetString(2), reader.GetValue(3) as DateTime?));
        return new(open, null);
    }

    /// <summary>Describes a possible writer of an earlier moment that is still open; null if all have ended.</summary>
    public string? FindBlocker(PostgreSqlTransactions earlier)
    {
        // After a promotion, the transactions of the former primary have ended or are prepared.
        if (earlier.Replayed is var (_, next))
        {
            return Replayed is var (oldest, _)
                ? (oldest < next ? $"the transaction {oldest} of the primary server" : null)
                : Open.FirstOrDefault(transaction => transaction is { MayWrite: true, Start: null })?.Description;
        }

        var ids = Open.Select(transaction => transaction.Id).ToHashSet();
        var blocker = earlier.Open.FirstOrDefault(transaction => transaction.MayWrite && ids.Contains(transaction.Id));
        return Open.FirstOrDefault(transaction => transaction.Id == blocker?.Id)?.Description;
    }

    /// <summary>An open transaction.</summary>
    /// <param name="Id">The virtual transaction ID, which it keeps when it is prepared.</param>
    /// <param name="MayWrite">Whether it can commit a row below one that is already committed.</param>
    /// <param name="Description">Its description for the status.</param>
    /// <param name="Start">Its start, or the server's if the user may not see it. Null for a prepared transaction.</param>
    internal sealed record Transaction(string Id, bool MayWrite, string Description, DateTime? Start);
}
