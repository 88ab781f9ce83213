using System.Globalization;
using System.Text;
using Barnabas.Connect.Data;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Builds the SQL for one write. Groups the rows, in order, into multi-row requests that each fit in <c>max_allowed_packet</c>.</summary>
internal sealed class MySqlStatements(TableWrite write, MySqlValues values, long maxPacketBytes, bool assignsVariables)
{
    // The first request is small, so that the server starts early. The next ones grow, so that a distant server needs few round trips.
    private const int FirstBatchCharacters = 32 * 1024;
    private const int BatchGrowth = 4;

    // Larger requests are no faster.
    private const int MaxBatchCharacters = 512 * 1024;
    private const int MaxBytesPerCharacter = 3;
    private const int PacketOverheadBytes = 64;

    // A longer condition can exceed the range optimizer's limits and scan the table.
    private const int MaxDeletesPerStatement = 500;

    // Each row of an upsert sets this to one character per column, which is 0 if the row lacks the column.
    private const string Flags = "@barnabas_columns";

    // The largest integer. Adding 1 to it is the only way to raise an error in an upsert, whose message then quotes it.
    private const string KeyGuard = "18446744073709551615";

    private readonly bool _hasFlags = assignsVariables && write.Mode == WriteMode.Upsert && write.Values.Any(column => column.IsSometimesAbsent);
    private readonly WriteColumn[] _columns = [.. write.Columns];
    private readonly int[] _written = [.. Enumerable.Range(0, write.Columns.Count).Where(at => !write.Columns[at].Target.IsGenerated)];
    private readonly int[] _changed = [.. Enumerable.Range(write.Keys.Count, write.Values.Count).Where(at => !write.Columns[at].Target.IsGenerated)];

    /// <summary>Whether an upsert has failed because it matched the row of another key.</summary>
    public static bool MatchedOtherKey(MySqlException error) => error.Number == 1690 && error.Message.Contains(KeyGuard + " + ", StringComparison.Ordinal);

    /// <summary>Combines small statements, in order, into requests that each fit in a packet.</summary>
    public static IEnumerable<string> Join(IEnumerable<string> statements, long maxPacketBytes)
    {
        var maxCharacters = Math.Min(FirstBatchCharacters, (maxPacketBytes - PacketOverheadBytes) / MaxBytesPerCharacter);
        var sql = new StringBuilder();
        foreach (var statement in statements)
        {
            if (sql.Length > 0 && sql.Length + statement.Length >= maxCharacters)
            {
                yield return sql.ToString();
                sql.Clear();
            }
            sql.Append(sql.Length == 0 ? "" : ";").Append(statement);
        }

        if (sql.Length > 0)
            yield return sql.ToString();
    }

    /// <exception cref="DataException">A value does not fit its column, or a row does not fit a packet.</exception>
    public IEnumerable<string> For(IReadOnlyList<object?[]> rows)
    {
        if (write.Mode == WriteMode.Update && _changed.Length == 0)
            yield break;
        var (head, separator, tail) = Frame();
        var maxCharacters = Math.Min(MaxBatchCharacters, (maxPacketBytes - PacketOverheadBytes) / MaxBytesPerCharacter) - tail.Length;
        var characters = Math.Min(FirstBatchCharacters, maxCharacters);
        var maxRows = write.Mode == WriteMode.Delete ? MaxDeletesPerStatement : int.MaxValue;
        var sql = new StringBuilder(head);
        var count = 0;
        foreach (var row in rows)
        {
            var start = sql.Length;
            AppendRow(count == 0 ? sql : sql.Append(separator), row);
            if (++count == 1 || (sql.Length <= characters && count <= maxRows))
                continue;
            var next = sql.ToString(start + separator.Length, sql.Length - start - separator.Length);
            sql.Length = start;
            yield return Checked(sql.Append(tail).ToString());
            sql.Clear().Append(head).Append(next);
            (count, characters) = (1, Math.Min(characters * BatchGrowth, maxCharacters));
        }

        if (count > 0)
            yield return Checked(sql.Append(tail).ToString());
    }

    // The server closes the connection after an oversized packet, which would look like an outage. Only a single row can be this large.
    private string Checked(string statement) =>
        ((long)statement.Length * MaxBytesPerCharacter) + PacketOverheadBytes > maxPacketBytes
        && Encoding.UTF8.GetByteCount(statement) + PacketOverheadBytes > maxPacketBytes
            ? throw new DataException(string.Create(CultureInfo.InvariantCulture, $"The row exceeds the server's max_allowed_packet of {maxPacketBytes} bytes"))
            : statement;

    private (string Head, string Separator, string Tail) Frame()
    {
        if (write.Mode == WriteMode.Delete)
            return ($"DELETE FROM {write.Table.Name} WHERE ", " OR ", "");
        if (write.Mode == WriteMode.Update)
            return ("", ";", "");
        var insert = $"INSERT INTO {write.Table.Name} ({string.Join(',', _written.Select(Name))}) VALUES ";
        if (write.Mode == WriteMode.Insert)
            return (insert, ",", "");
        return (insert, ",", " ON DUPLICATE KEY UPDATE " + string.Join(',', _changed.Select(UpsertAssignment).Prepend(KeyCheck()).OfType<string>()));
    }

    // ON DUPLICATE KEY UPDATE matches any unique index. This assignment changes nothing, and fails if the matched row has another key.
    private string? KeyCheck()
    {
        var keys = _written.Where(at => at < write.Keys.Count).ToList();
        if (keys.Count == 0)
            return _changed.Length > 0 ? null : string.Join(',', _written.Select(at => $"{Name(at)}={Name(at)}"));
        var first = Name(keys[0]);
        return $"{first}=IF({KeyGuard}+(NOT({string.Join(" AND ", keys.Select(IsSame))})),{first},{first})";

        string IsSame(int at) =>
            write.Table.HasExactKeys && _columns[at].Target.TypeName is "char" or "varchar"
                ? $"CAST({Name(at)} AS BINARY)<=>CAST(VALUES({Name(at)}) AS BINARY)"
                : $"{Name(at)}<=>VALUES({Name(at)})";
    }

    private string UpsertAssignment(int at) =>
        !_columns[at].IsSometimesAbsent ? $"{Name(at)}=VALUES({Name(at)})"
        : _hasFlags ? string.Create(CultureInfo.InvariantCulture, $"{Name(at)}=IF(SUBSTR({Flags},{at + 1},1)='1',VALUES({Name(at)}),{Name(at)})")
        : $"{Name(at)}=IFNULL(VALUES({Name(at)}),{Name(at)})";

    private void AppendValue(StringBuilder sql, object?[] row, int at)
    {
        if (row[at] is Absent)
            sql.Append(_columns[at].Target.DefaultSql);
        else if (_hasFlags && at == 0)
            AppendWithFlags(sql, row, at);
        else
            values.Append(sql, row[at], _columns[at]);
    }

    private void AppendWithFlags(StringBuilder sql, object?[] row, int at)
    {
        sql.Append("IF((").Append(Flags).Append(":='");
        foreach (var value in row)
            sql.Append(value is Absent ? '0' : '1');
        values.Append(sql.Append("')='',NULL,"), row[at], _columns[at]);
        sql.Append(')');
    }

    private void AppendRow(StringBuilder sql, object?[] row)
    {
        if (write.Mode is WriteMode.Insert or WriteMode.Upsert)
        {
            sql.Append('(');
            foreach (var at in _written)
                AppendValue(at == _written[0] ? sql : sql.Append(','), row, at);
            sql.Append(')');
            return;
        }

        if (write.Mode == WriteMode.Update)
        {
            sql.Append("UPDATE ").Append(write.Table.Name).Append(" SET ");
            var start = sql.Length;
            foreach (var at in _changed)
                if (row[at] is not Absent)
                    AppendValue(sql.Append(sql.Length == start ? "" : ",").Append(Name(at)).Append('='), row, at);
            if (sql.Length == start)
                sql.Append(Name(0)).Append('=').Append(Name(0));
            sql.Append(" WHERE ");
        }

        for (var at = 0; at < write.Keys.Count; at++)
        {
            // The cast rounds a key as the column did when it was stored.
            var cast = write.Keys[at].Target.Cast;
            sql.Append(at == 0 ? "" : " AND ").Append(Name(at)).Append(cast.Length > 0 ? "=CAST(" : "=");
            values.Append(sql, row[at], write.Keys[at]);
            if (cast.Length > 0)
                sql.Append(" AS ").Append(cast).Append(')');
        }
    }

    private string Name(int at) => MySqlText.Identifier(write.Columns[at].Target.Name);
}
