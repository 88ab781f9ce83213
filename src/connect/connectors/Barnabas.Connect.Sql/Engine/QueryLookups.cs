using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>A search of a table that a query repeats for the rows of another.</summary>
/// <param name="Table">The searched table.</param>
/// <param name="Keys">The SQL of the columns and expressions that an index for the search starts with.</param>
/// <param name="IsList">Whether the table provides the values of an <c>IN</c>.</param>
internal sealed record Lookup(string Table, List<string> Keys, bool IsList);

/// <summary>
/// Finds the lookups in SQLite's program for tables without indexes. Such a program fills a temporary index in random order, or scans the table again for each
/// row. A wrong guess here costs time, but cannot change a result.
/// </summary>
internal sealed class QueryLookups
{
    private const int NoCursor = -1;

    private readonly List<Instruction> _program;
    private readonly IReadOnlyDictionary<string, List<Column>> _tables;
    private readonly Dictionary<int, string> _cursors = [];

    public QueryLookups(Database database, string sql, IReadOnlyDictionary<string, List<Column>> tables)
    {
        (_program, _tables) = (Instruction.Explain(database, sql), tables);
        foreach (var open in _program.Where(step => step.Table is { } table && tables.ContainsKey(table)))
            _cursors[open.P1] = open.Table!;
        All =
        [
            .. _program.Where(step => step.Opcode is "Rewind" or "Last" && _cursors.ContainsKey(step.P1)).SelectMany(FindIn).Where(one => one.Keys.Count > 0),
        ];
    }

    public List<Lookup> All { get; }

    private static int? TargetOf(Instruction step) =>
        step.Opcode switch
        {
            "Column" or "VColumn" or "Function" or "PureFunc" or "Add" or "Subtract" or "Multiply" or "Divide" or "Remainder" or "Concat" => step.P3,
            "String8" or "Integer" or "Int64" or "Real" or "Null" or "Rowid" or "Copy" or "SCopy" or "Not" => step.P2,
            "Cast" => step.P1,
            _ => null,
        };

    private IEnumerable<Lookup> FindIn(Instruction scan)
    {
        var (table, body) = (_cursors[scan.P1], LoopOf(scan));
        if (IsRepeated(scan))
        {
            yield return new(table, KeysIn(body, scan.P1, []), IsList: false);
            yield break;
        }
        foreach (var insert in body.Where(step => step.Opcode == "IdxInsert"))
        {
            var probe = _program.Find(step => step.Address > body[^1].Address && step.P1 == insert.P1 && step.Opcode is "SeekGE" or "Found" or "NotFound");
            if (probe is null || !int.TryParse(probe.P4, null, out var count))
                continue;
            // With a literal's key first, SQLite would start the join at this table, and index the other one itself.
            var order = Enumerable.Range(0, count).OrderBy(index => Describe(probe.P3 + index, probe)?.Cursor == NoCursor);
            var keys = order.Select(index => DescribeCell(insert, index)).TakeWhile(key => key?.Cursor == scan.P1).Select(key => key!.Sql);
            var isList = probe.Opcode != "SeekGE";
            yield return new(table, isList ? [.. keys] : KeysIn(LoopOf(probe), scan.P1, keys), isList);
        }
    }

    // The instructions up to the one that advances the cursor.
    private List<Instruction> LoopOf(Instruction start) =>
        _program.FindIndex(start.Address, step => step.Opcode is "Next" or "Prev" && step.P1 == start.P1) is >= 0 and var end
            ? _program[(start.Address + 1)..(end + 1)]
            : [];

    // An enclosing loop ends with a jump back, and a subquery with a Return that names its start. Neither repeats what a Once guards.
    private bool IsRepeated(Instruction scan)
    {
        var once = _program.FindLast(step => step.Opcode == "Once" && step.Address < scan.Address && step.P2 > scan.Address)?.Address ?? 1;
        return _program
            .Skip(scan.Address)
            .Any(step => step.Opcode is "Next" or "Prev" or "SorterNext" or "VNext" or "Goto" or "Return" && step.P2 > once && step.P2 <= scan.Address);
    }

    // An index serves any number of equalities, and then one range or order.
    private List<string> KeysIn(List<Instruction> loop, int cursor, IEnumerable<string> known)
    {
        // A false condition jumps to the end of the loop, which in a right join is the Return before it.
        var conditions = loop.FindAll(step => step.P2 == loop[^1].Address || (loop is [.., { Opcode: "Return" } end, _] && step.P2 == end.Address));
        List<string> keys = [.. known.Union(conditions.Where(step => step.Opcode == "Ne").SelectMany(step => Compared(step, orWithLiteral: true)))];
        var ranged = conditions.Where(step => step.Opcode is "Lt" or "Le" or "Gt" or "Ge").SelectMany(step => Compared(step, orWithLiteral: false));
        var ordered = loop.Select(step =>
                step.Opcode == "AggStep" && step.P4 is "min(1)" or "max(1)" ? Describe(step.P2, step)
                : step.Opcode is "IdxInsert" or "SorterInsert" ? DescribeCell(step, 0)
                : null
            )
            .Where(value => value?.Cursor == cursor && keys.Count > 0)
            .Select(value => value!.Sql);
        return [.. keys, .. ranged.Concat(ordered).Except(keys).Take(1)];

        IEnumerable<string> Compared(Instruction step, bool orWithLiteral)
        {
            var (left, right) = (Describe(step.P1, step), Describe(step.P3, step));
            var (own, other) = left?.Cursor == cursor ? (left, right) : (right, left);
            return own?.Cursor == cursor && other?.Cursor != cursor && (orWithLiteral || other?.Cursor != NoCursor) ? [own.Sql] : [];
        }
    }

    private Value? DescribeCell(Instruction insert, int index) =>
        _program.FindLastIndex(insert.Address, step => step.Opcode == "MakeRecord" && step.P3 == insert.P2) is >= 0 and var at
            ? Describe(_program[at].P1 + index, _program[at])
            : null;

    // Returns what a register holds at an instruction, or null if no index can hold it. SQLite places most literals at the end of the program.
    private Value? Describe(int register, Instruction reader)
    {
        var at = _program.FindLastIndex(reader.Address - 1, step => TargetOf(step) == register);
        var writer = at >= 0 ? _program[at] : _program.FindLast(step => TargetOf(step) == register);
        return writer switch
        {
            { Opcode: "String8" } => new(NoCursor, $"'{writer.P4.Replace("'", "''", StringComparison.Ordinal)}'"),
            { Opcode: "Integer" } => new(NoCursor, FormattableString.Invariant($"{writer.P1}")),
            { Opcode: "Int64" or "Real" } => new(NoCursor, writer.P4),
            _ when at < 0 => null,
            { Opcode: "Copy" or "SCopy" } => Describe(writer.P1, writer),
            { Opcode: "Column" } => DescribeColumn(writer),
            { Opcode: "Function" or "PureFunc" } => DescribeCall(writer),
            _ => null,
        };
    }

    private Value? DescribeColumn(Instruction read)
    {
        if (_cursors.TryGetValue(read.P1, out var table) && _tables[table].ElementAtOrDefault(read.P2) is { } column)
            return new(read.P1, Database.Quote(column.Name), column.HoldsOnlyJson);
        return _program.Take(read.Address).LastOrDefault(step => step.Opcode == "IdxInsert" && step.P1 == read.P1) is { } insert
            ? DescribeCell(insert, read.P2)
            : null;
    }

    // An index evaluates its expression for all rows, so it takes only calls that no value can make fail.
    private Value? DescribeCall(Instruction call)
    {
        var name = call.P4.Split('(')[0];
        if (name is not ("lower" or "upper" or "->" or "->>" or "json_extract") || Describe(call.P2, call) is not { Cursor: not NoCursor } input)
            return null;
        if (name is "lower" or "upper")
            return new(input.Cursor, $"{name}({input.Sql})");
        return input.IsJson && Describe(call.P2 + 1, call) is { Cursor: NoCursor } path
            ? new(input.Cursor, name == "json_extract" ? $"{name}({input.Sql}, {path.Sql})" : $"{input.Sql} {name} {path.Sql}", IsJson: name == "->")
            : null;
    }

    /// <summary>An expression on the current row of a cursor, or a literal.</summary>
    private sealed record Value(int Cursor, string Sql, bool IsJson = false);
}
